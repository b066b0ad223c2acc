/** The options and the result of a study's export. They are part of the public API. */

import type { QualityFlagKind } from "../../sleap/quality/video_quality.ts";
import type { ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { StudyFile } from "./core/file_accounts.ts";

/** Which study to export, and how. The study remembers everything but `study` and `signal`. */
export interface ExportOptions {
  /** Any folder of the study. The default is the current one. */
  readonly study?: string | undefined;
  /** The default is those of the last export, or else `csv`. */
  readonly formats?: readonly ExportFormat[] | undefined;
  /** The number of animals, for the flags. The default is the number that each video was tracked with. */
  readonly maxTracks?: number | undefined;
  /** Whether to write one CSV table of all recordings too. */
  readonly combined?: boolean | undefined;
  /** The versions that count in a conflict: `.slp` files, or folders of results. */
  readonly use?: readonly string[] | undefined;
  /** The recordings, files or folders to leave out, as a refusal names them. */
  readonly drop?: readonly string[] | undefined;
  /** Aborts the export. A later one continues its job. */
  readonly signal?: AbortSignal | undefined;
}

/** The tables of a study. All paths are absolute. */
export interface StudyExport {
  /** The folder that has the tables. */
  readonly folder: string;
  /** The CSV file that lists `recordings`. */
  readonly index: string;
  /** The combined table, if there is one. */
  readonly combined: string | null;
  /** In the order of their names. */
  readonly recordings: readonly ExportedRecording[];
  /** The tables that this export has written. */
  readonly written: readonly string[];
  /** The tables that it has removed, without writing another in their place. */
  readonly removed: readonly string[];
  /** What the user should know about the tables. */
  readonly warnings: readonly string[];
  /** Every video and pose file in the study, and what became of it. */
  readonly files: readonly StudyFile[];
}

/** One recording of a study. */
export interface ExportedRecording {
  /** The name of its tables, such as `day1/cage1`. */
  readonly name: string;
  /** Its video, or the path that it was tracked at if this computer does not have it. */
  readonly video: string;
  /** Its table in each format. A video without animals has nothing to write in some. */
  readonly tables: Readonly<Partial<Record<ExportFormat, string>>>;
  /** The `.slp` file that they were made from. */
  readonly file: string;
  /** Whether that file differs from the predictions. */
  readonly corrected: boolean;
  /** The model's name, as `models` lists it, or its training job. Null if no job has predicted it. */
  readonly model: string | null;
  /** The task that has tracked it, if that was recorded. */
  readonly job: string | null;
  /** The video's frames per second, if they are known. */
  readonly fps: number | null;
  /** The quality flags of that file, most serious first. Null if it was not measured. */
  readonly flags: readonly QualityFlagKind[] | null;
  /** Where its tables differ from the file, such as poses that a format cannot hold. */
  readonly warnings: readonly string[];
  /** The number of frames that were tracked, and that the video has. Each is null if it is not known. */
  readonly frames: { readonly tracked: number | null; readonly total: number | null };
  /** Set if `time_s` has the video's own timestamps, and null if it is empty. */
  readonly times: "video" | null;
}
