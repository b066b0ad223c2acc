/** Decides whether the self-test's predictions agree, and which shortcuts are to blame if not. */

import type { Shortcut, ShortcutFault } from "../../sleap/runner/shortcut.ts";

/**
 * The compared columns of a file of predictions, and how far each may differ. `trial_network.py`
 * makes a score's unit the network's largest output, of which TF32 rounds off about 0.001. It also
 * makes any other picture move a point by a whole cell.
 */
export const TOLERANCES = {
  frames: { video: 0, frame_idx: 0, instance_id_start: 0, instance_id_end: 0 },
  instances: { track: 0, point_id_start: 0, point_id_end: 0, score: 0.15 },
  pred_points: { x: 0.1, y: 0.1, visible: 0, score: 0.05 },
} as const;

/** The values of those columns, by names such as `frames.video`. */
export type TrialColumns = Readonly<Record<string, readonly number[]>>;

/** The maps of `trial_network.py` have so many cells in a row, of so many pixels each. */
const MAP_CELLS = 8;
const CELL_PIXELS = 4;
/** Those of `trial_video.py`: the frames that are grey, and the bit that the later ones set. */
const GREY_FRAMES = 40;
const BLUE = 2 ** 11;

/** Names the first frame for which the network has seen another picture, by the code in its pose. */
export function wrongPictureIn(columns: TrialColumns): string | undefined {
  const { "frames.frame_idx": frames = [], "pred_points.x": xs = [], "pred_points.y": ys = [] } =
    columns;
  if (frames.length === 0) return "it predicted no frame";
  const cell = (pixels = NaN) => Math.round(pixels / CELL_PIXELS);
  const place = (point: number) => cell(xs[point]) + MAP_CELLS * cell(ys[point]);
  for (const [row, frame] of frames.entries()) {
    const first = row * xs.length / frames.length;
    const code = place(first) + MAP_CELLS ** 2 * place(first + 1);
    if (code % BLUE !== frame) return `frame ${frame} got the picture of frame ${code % BLUE}`;
    if (code >= BLUE !== frame >= GREY_FRAMES) return `frame ${frame} got the wrong colours`;
  }
  return undefined;
}

/** Returns what the same prediction gives without tracking. */
export function withoutTracks(columns: TrialColumns): TrialColumns {
  return { ...columns, "instances.track": columns["instances.track"]?.map(() => -1) ?? [] };
}

/** Describes the first difference that rounding does not explain, if there is one. */
export function differenceFrom(plain: TrialColumns, tested: TrialColumns): string | undefined {
  const brief = (value: number) => Number(value.toFixed(3));
  for (const [table, columns] of Object.entries(TOLERANCES)) {
    for (const [column, tolerance] of Object.entries(columns)) {
      const name = `${table}.${column}`;
      const wanted = plain[name] ?? [];
      const got = tested[name] ?? [];
      if (got.length !== wanted.length) {
        return `${table} has ${got.length} rows instead of ${wanted.length}`;
      }
      for (const [row, value] of got.entries()) {
        const expected = wanted[row] ?? NaN;
        if (Object.is(value, expected) || Math.abs(value - expected) <= tolerance) continue;
        return `${name} is ${brief(value)} instead of ${brief(expected)} in row ${row}`;
      }
    }
  }
  return undefined;
}

/** How predictions with some shortcuts compare with plain sleap-nn's. */
export type Comparison =
  | { readonly type: "equal" }
  /** `failed` includes a hang. */
  | { readonly type: "differs" | "failed"; readonly reason: string }
  /** A shortcut has failed its own check. */
  | { readonly type: "reported" } & ShortcutFault;

/** The result of the search for faulty shortcuts. */
export interface ShortcutVerdict {
  readonly faults: readonly ShortcutFault[];
  /** The reasons of the crashes and hangs that did not recur. */
  readonly incidents: readonly string[];
}

/**
 * Finds the shortcuts to turn off. Yields each set to compare, and takes the result.
 *
 * 1. All are compared together, so a sound machine needs one comparison.
 * 2. After a failure they are added one by one, and the first that fails again is turned off.
 * 3. The remaining ones have passed together.
 * 4. A crash or hang that does not recur is only reported, because a job would show it. A difference
 *    that does not recur turns all off, because a job would not.
 */
export function* findFaultyShortcuts(
  shortcuts: readonly Shortcut[],
): Generator<readonly Shortcut[], ShortcutVerdict, Comparison> {
  const faults: ShortcutFault[] = [];
  const incidents: string[] = [];
  let on = shortcuts;
  // So many at the start of `on` have passed together.
  let passed = 0;
  while (passed < on.length) {
    const whole = yield on;
    if (whole.type === "equal") break;
    let fault = whole.type === "reported" && on.includes(whole.shortcut)
      ? { shortcut: whole.shortcut, reason: whole.reason }
      : undefined;
    if (fault !== undefined) passed = 0;
    let hasCrashedAgain = false;
    for (const shortcut of on.slice(passed)) {
      if (fault !== undefined) break;
      const part = yield on.slice(0, passed + 1);
      if (part.type === "equal") passed++;
      else fault = { shortcut, reason: part.reason };
      hasCrashedAgain = part.type === "failed";
    }
    if (whole.type === "failed" && !hasCrashedAgain) incidents.push(whole.reason);
    if (fault !== undefined) {
      faults.push(fault);
      on = on.toSpliced(on.indexOf(fault.shortcut), 1);
    } else if (whole.type === "differs") {
      const reason = `in one run with several shortcuts, ${whole.reason}`;
      faults.push(...on.map((shortcut) => ({ shortcut, reason })));
    }
  }
  return { faults, incidents };
}
