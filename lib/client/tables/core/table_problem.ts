/** Defines why a recording has no current table. */

import type { Unreadable } from "../../study/core/inventory.ts";
import { isPoseFile } from "../../study/core/pose_files.ts";

export type TableProblem =
  | { readonly type: "conflict" }
  /** A file may be a correction or not. */
  | { readonly type: "doubt" }
  | { readonly type: "unreadable"; readonly fault: Unreadable }
  /** `left` is a folder with other predictions of its video. */
  | { readonly type: "lost_predictions"; readonly predictions: string; readonly left?: string }
  /** `left` is the version that would count instead. */
  | { readonly type: "lost_version"; readonly file: string; readonly left: string }
  /** It has no predictions. `job` is absent if another computer has submitted it. */
  | {
    readonly type: "failed" | "unfinished" | "stopped" | "lost";
    readonly job: string | undefined;
  }
  /** The video that has its name is not the one that was tracked. */
  | { readonly type: "video_replaced"; readonly video: string; readonly file: string }
  /** Its file was replaced by one that comes from another tracking. */
  | { readonly type: "other_video"; readonly video: string; readonly file: string }
  /** Its poses were tracked without their video, so they may be those of another recording. */
  | { readonly type: "no_video" }
  /** Its video was renamed, and a worker would read the one that now has the old name. */
  | { readonly type: "video_renamed"; readonly video: string; readonly file: string }
  /** Another recording has to keep the name that this one should get. */
  | { readonly type: "name_taken"; readonly name: string }
  /** A file of the user's is in the way. */
  | { readonly type: "edited"; readonly path: string }
  | { readonly type: "export_failed"; readonly reason: string }
  | { readonly type: "old_worker" }
  | { readonly type: "not_written" };

/** The word for a problem in the index and in JSON. */
export type ProblemKind =
  | "conflict"
  | "lost"
  | "failed"
  | "unfinished"
  | "edited"
  | "export_failed"
  | "unreadable"
  | "other_video";

const KINDS: Readonly<Record<TableProblem["type"], ProblemKind>> = {
  conflict: "conflict",
  doubt: "conflict",
  unreadable: "unreadable",
  lost_predictions: "lost",
  lost_version: "lost",
  lost: "lost",
  failed: "failed",
  unfinished: "unfinished",
  stopped: "unfinished",
  video_replaced: "other_video",
  other_video: "other_video",
  no_video: "other_video",
  video_renamed: "other_video",
  name_taken: "unfinished",
  edited: "edited",
  export_failed: "export_failed",
  old_worker: "export_failed",
  not_written: "unfinished",
};

export function problemKind(problem: TableProblem): ProblemKind {
  // Damage has one kind and one exit code, whether it shows before the export or during it.
  const isDamage = problem.type === "unreadable" && problem.fault.isDamaged &&
    isPoseFile(problem.fault.path);
  return isDamage ? "export_failed" : KINDS[problem.type];
}
