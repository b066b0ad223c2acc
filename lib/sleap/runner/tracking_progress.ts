/** Parses prediction progress from a tracker's output. */

import { z } from "zod";
import { decodeJson } from "../../protocol/decoding/decode.ts";

/** Frames predicted, and the total. */
export interface TrackingProgress {
  readonly done: number;
  readonly max: number;
}

/** sleap-nn's machine-readable progress line. */
const reportSchema = z.object({ n_processed: z.int().min(0), n_total: z.int().min(1) });

/** Returns the progress in `line`, if it has any. */
export function trackingProgressOf(line: string): TrackingProgress | undefined {
  if (line.trimStart().startsWith("{")) {
    const report = decodeJson(line, reportSchema);
    return report.ok ? bounded(report.value.n_processed, report.value.n_total) : undefined;
  }
  // sleap-nn's progress bar: `Predicting... ━━━━━╸ 45% 450/1000 ETA: 0:00:12`.
  const [, done, max] = /^\s*Predicting\b.*?(?<![\d.:])(\d{1,9})\/(\d{1,9})(?![\d.])/.exec(line) ??
    [];
  return done === undefined ? undefined : bounded(Number(done), Number(max));
}

function bounded(done: number, max: number): TrackingProgress | undefined {
  return max > 0 ? { done: Math.min(done, max), max } : undefined;
}
