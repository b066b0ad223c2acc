/** Describes what an export takes from its front end, and what it gives back. */

import type { PhaseProgress } from "../../protocol/job/progress.ts";
import type { QualityFlagKind } from "../../sleap/quality/video_quality.ts";
import type { ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { LocalStore } from "../local/local_store.ts";
import type { StudyExport } from "./export_types.ts";
import type { BatchVideoView } from "../view/job_event.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import type { IndexRow } from "./table_index.ts";

/** A job that exports files as they are. Each has its own subfolder of `output`. */
export interface TableJob {
  readonly files: readonly string[];
  readonly subfolders: readonly string[];
  readonly output: string;
  readonly formats: readonly ExportFormat[];
  readonly animals: number | undefined;
  /** Lead to the videos that have moved since they were tracked. */
  readonly maps: readonly PathMap[];
  /** Whether the tables exist already, and only their flags wait for the job. */
  readonly onlyMeasures: boolean;
}

/** What became of one file of that job. `predictions` is its path. */
export type TableOutcome = Pick<BatchVideoView, "predictions" | "error" | "warnings" | "outcomes">;

/** What an export needs from its front end. The functions are called only if there is work to do. */
export interface ExportContext {
  readonly jobsFolder: string;
  /** The records in `jobsFolder`, if a room has opened them already. */
  readonly store?: LocalStore;
  readonly signal: AbortSignal;
  tell(note: string): void;
  /** Shows how far a named piece of work is. There is no `progress` once it has ended. */
  show(name: string, progress: PhaseProgress | undefined): void;
  /** Returns the quality rules that the settings turn off. */
  ignoredFlags(): Promise<readonly QualityFlagKind[]>;
  /** Shows which files would be paired with which videos, and returns whether the user agrees. */
  readonly confirm?: ((pairs: readonly string[]) => Promise<boolean>) | undefined;
  /** Runs a job, and returns the outcome of each file. */
  run(job: TableJob): Promise<readonly TableOutcome[]>;
}

/** The outcome of an export, also of one that has left recordings without a table. */
export interface ExportReport extends Omit<StudyExport, "recordings"> {
  readonly recordings: readonly IndexRow[];
  /** Whether the combined table is new. */
  readonly hasCombined: boolean;
  /** Why tables are missing, and what to do. */
  readonly problems: readonly string[];
  /** Set if the job could not be run to its end. */
  readonly jobError?: unknown;
}
