/** The rules of SLEAP's format for the columns of its four tables of poses. */

/** The values of `instance_type`. Format 3 lets a reader skip the rows of any other type. */
export const USER_INSTANCE = 0;
export const PREDICTED_INSTANCE = 1;

/** Returns whether a row of this `instance_type` is a pose. */
export function isPose(type: number | undefined): boolean {
  return type === USER_INSTANCE || type === PREDICTED_INSTANCE;
}

/** The value of a column that a file leaves out: a constant, or the number of the row. */
export type ImpliedValue = number | "row";

const POINT = { visible: 0, verified: 0, labeled: 1 };

/** The columns that format 3 has dropped or made optional, by table. */
export const IMPLIED_COLUMNS: ReadonlyMap<string, Readonly<Record<string, ImpliedValue>>> = new Map<
  string,
  Record<string, ImpliedValue>
>([
  ["frames", { frame_id: "row", is_negative: 0 }],
  [
    "instances",
    { instance_id: "row", track: -1, from_predicted: -1, score: NaN, tracking_score: NaN },
  ],
  ["points", POINT],
  ["pred_points", { ...POINT, score: NaN }],
]);
