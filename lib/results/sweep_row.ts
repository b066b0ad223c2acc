/** One row of a sweep's table, with the names of the JSON output. */

import type { Overlap } from "../sleap/labels/core/validation_overlap.ts";

/** A run of a sweep, and its quality on all its validation frames. Null if unknown. */
export interface SweepRow {
  /** Among the runs of its model type, from 1. Repeats share one. Null if it has failed. */
  readonly rank: number | null;
  /** The swept values, as `KEY=VALUE` with spaces between. */
  readonly setting: string;
  readonly type: string | null;
  readonly map: number | null;
  readonly precision: number | null;
  readonly recall: number | null;
  readonly error_median_px: number | null;
  readonly error_p95_px: number | null;
  /** The frames that the error was measured on, and their files, separated by `; `. */
  readonly validation_frames: number | null;
  readonly validation_file: string | null;
  readonly validation_overlap: Overlap | null;
  /** The lowest of all epochs. */
  readonly val_loss: number | null;
  readonly folder: string | null;
  /** The ID of its task. */
  readonly job_id: string;
  /** Why it has no model. */
  readonly failure: string | null;
  /** On the test labels of its configuration. They do not affect the rank. */
  readonly test_map: number | null;
  readonly test_error_median_px: number | null;
  /** Why its rank or its figures are uncertain. */
  readonly warning: string | null;
}
