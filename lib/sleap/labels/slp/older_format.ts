/**
 * Converts labels in format 3 for sleap-io 0.9. Only the tables of poses are written again. Embedded
 * frames and the other entries are links to the original, so a package of any size converts quickly.
 */

import { File } from "h5wasm/node";
import { z } from "zod";
import { asciiJson } from "../core/ascii_json.ts";
import { isPose } from "../core/pose_columns.ts";
import { requireOrderedRanges } from "./frame_ranges.ts";
import { damaged } from "./hdf5_number.ts";
import { negativeFrames } from "./label_count.ts";
import { LabelTable, rowsOf } from "./label_table.ts";
import { withLabelsFile } from "./labels_file.ts";
import { skeletonMetadata, storedMetadata } from "./skeleton_list.ts";
import { relinkedEntries } from "./video_list.ts";

/** The last version of format 2. */
const FORMAT_ID = 2.8;
/** Rows per chunk of a new table. */
const CHUNK_ROWS = 16_384;

const INTEGER = "<q";
/** Scores keep their 64 bits, so that exports from the copy equal those from the original. */
const FLOAT = "<d";
const FLAG = "<B";

const POINT = { x: FLOAT, y: FLOAT, visible: FLAG, complete: FLAG };
/** sleap-io 0.9 reads the columns of frames and instances by their position. */
const LAYOUTS = {
  frames: {
    frame_id: INTEGER,
    video: INTEGER,
    frame_idx: INTEGER,
    instance_id_start: INTEGER,
    instance_id_end: INTEGER,
  },
  instances: {
    instance_id: INTEGER,
    instance_type: INTEGER,
    frame_id: INTEGER,
    skeleton: INTEGER,
    track: INTEGER,
    from_predicted: INTEGER,
    score: FLOAT,
    point_id_start: INTEGER,
    point_id_end: INTEGER,
    tracking_score: FLOAT,
  },
  points: POINT,
  pred_points: { ...POINT, score: FLOAT },
};
type PoseTable = keyof typeof LAYOUTS;
type Layout = Readonly<Record<string, string>>;
/** Some rows of a table, by column. */
type Slice = readonly (readonly number[])[];

export const POSE_TABLES: readonly PoseTable[] = ["frames", "instances", "points", "pred_points"];

const SAME_LAYOUT =
  /^((videos|tracks|suggestions|provenance)_json|video_crops|event(s|_types)|video\d+)$/;

/**
 * Returns whether the copy keeps an entry of the original as it is.
 *
 * @param isRenumbered Whether instances change their rows, to which boxes and centroids refer.
 */
export function isLinked(name: string, isRenumbered: boolean): boolean {
  return SAME_LAYOUT.test(name) || !isRenumbered && ["bboxes", "centroids"].includes(name);
}

/**
 * Writes `target`, with other files for the videos at the given positions. `source` must be absolute.
 * Ask `surveyFormat` first, because this leaves out whatever the older format cannot hold.
 *
 * @throws {LabelsRefused} If `source` cannot be read.
 */
export async function writeOlderFormat(
  { source, target }: { readonly source: string; readonly target: string },
  replacements: ReadonlyMap<number, readonly string[]>,
): Promise<void> {
  await withLabelsFile(source, "r", (original) => {
    requireOrderedRanges(original);
    const videos = relinkedEntries(original, source, replacements);
    const rows = new InstanceRows(original);
    const file = new File(target, "w");
    try {
      writeMetadata(file, original);
      file.create_dataset({ name: "videos_json", data: videos, dtype: "S" });
      for (const name of original.keys().filter((name) => name !== "videos_json")) {
        if (isLinked(name, rows.isRenumbered)) file.create_external_link(source, `/${name}`, name);
      }
      for (const name of POSE_TABLES) {
        writeTable(file, name, LAYOUTS[name], convertedSlices(original, name, rows));
      }
      const negative = [...negativeFrames(original)];
      writeTable(file, "negative_frames", { video_id: INTEGER, frame_idx: INTEGER }, [
        [negative.map(({ id }) => id), negative.map(({ frame }) => frame)],
      ]);
    } finally {
      file.close();
    }
  });
}

/** The rows of the instances in the copy. Format 3 may skip a row, but an older one cannot. */
class InstanceRows {
  /** The number of poses before each row of the original, and before its end. */
  readonly #before: Uint32Array;

  constructor(original: File) {
    const table = LabelTable.open(original, "instances");
    this.#before = new Uint32Array((table?.rows ?? 0) + 1);
    let row = 0;
    let poses = 0;
    for (const [type] of rowsOf(table, ["instance_type"])) {
      poses += Number(isPose(type));
      this.#before[++row] = poses;
    }
  }

  get isRenumbered(): boolean {
    return this.#before.at(-1) !== this.#before.length - 1;
  }

  /** Converts one end of a range of rows. */
  boundary(row: number): number {
    const poses = this.#before[row];
    if (poses === undefined) throw damaged("its frames do not fit its poses");
    return poses;
  }

  /** Converts a reference to a row. Returns -1 if that is not a pose. */
  reference(row: number): number {
    const poses = this.#before[row];
    return poses !== undefined && this.#before[row + 1] === poses + 1 ? poses : -1;
  }
}

function* convertedSlices(original: File, name: PoseTable, rows: InstanceRows): Generator<Slice> {
  const table = LabelTable.open(original, name, Infinity);
  if (table === undefined || table.rows === 0) return;
  const layout = Object.entries(LAYOUTS[name]);
  const convert = (column: string, type: string, value: number) => {
    if (column === "instance_id" || column === "from_predicted") return rows.reference(value);
    if (column.startsWith("instance_id_")) return rows.boundary(value);
    return type === FLAG ? Number(value !== 0) : value;
  };
  const stored = layout.map(([column]) => column === "complete" ? "verified" : column);
  for (const slice of table.slices(...stored)) {
    const columns = layout.map(([column, type], at) =>
      Array.from(slice[at] ?? [], (value) => convert(column, type, value))
    );
    const [ids = []] = columns;
    const hasSkipped = name === "instances" && rows.isRenumbered;
    yield hasSkipped ? columns.map((values) => values.filter((_, at) => ids[at] !== -1)) : columns;
  }
}

function writeTable(file: File, name: string, layout: Layout, slices: Iterable<Slice>): void {
  const dtype = Object.entries(layout);
  const byName = (slice: Slice) => new Map(dtype.map(([column], at) => [column, slice[at] ?? []]));
  const growth = { shape: [0], maxshape: [null], chunks: [CHUNK_ROWS] };
  const table = file.create_dataset({ name, data: byName([]), dtype, ...growth });
  let end = 0;
  for (const slice of slices) {
    const start = end;
    end += slice[0]?.length ?? 0;
    if (end === start) continue;
    table.resize([end]);
    table.write_slice([[start, end]], byName(slice));
  }
}

function writeMetadata(file: File, original: File): void {
  const skeletons = skeletonMetadata(original);
  if (skeletons === undefined) throw damaged("its skeletons are invalid");
  const stored = z.looseObject({}).safeParse(storedMetadata(original)).data;
  const group = file.create_group("metadata");
  group.create_attribute("format_id", FORMAT_ID);
  group.create_attribute("json", asciiJson({ ...stored, ...skeletons }));
}
