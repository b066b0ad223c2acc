/** Defines why a recording has no current table. */

import { isPoseFile } from "../../study/core/file_names.ts";
import type { Unreadable } from "../../study/core/scan.ts";
import type { Loss, Version } from "../../study/core/verdict.ts";

export type TableProblem =
  | { readonly type: "conflict"; readonly versions: readonly Version[] }
  | { readonly type: "unreadable"; readonly fault: Unreadable }
  | Loss
  /** It has no predictions. `job` is absent if another computer has submitted it. */
  | {
    readonly type: "failed" | "unfinished" | "stopped" | "undelivered";
    readonly job: string | undefined;
  }
  /** The video that has its name is not the one that was tracked. */
  | { readonly type: "video_replaced"; readonly video: string; readonly file: string }
  /** Its video was renamed, and a worker would read the one that now has the old name. */
  | { readonly type: "video_renamed"; readonly video: string; readonly file: string }
  /** Another recording has to keep the name that this one should get. */
  | { readonly type: "name_taken" }
  /** A file of the user's is in the way. */
  | { readonly type: "edited"; readonly path: string }
  | { readonly type: "export_failed"; readonly reason: string }
  | { readonly type: "old_worker" }
  | { readonly type: "not_written" };

const KINDS = {
  conflict: "conflict",
  unreadable: "unreadable",
  lost: "lost",
  undelivered: "lost",
  failed: "failed",
  unfinished: "unfinished",
  stopped: "unfinished",
  video_replaced: "other_video",
  video_renamed: "other_video",
  name_taken: "unfinished",
  edited: "edited",
  export_failed: "export_failed",
  old_worker: "export_failed",
  not_written: "unfinished",
} as const satisfies Record<TableProblem["type"], string>;

/** The word for a problem in the index and in JSON. */
export type ProblemKind = typeof KINDS[keyof typeof KINDS];

export function problemKind(problem: TableProblem): ProblemKind {
  if (problem.type === "unreadable" && problem.fault.cause === "unsupported") {
    return "export_failed";
  }
  // Damage has one kind and one exit code, whether it shows before the export or during it.
  const isDamage = problem.type === "unreadable" && problem.fault.cause === "damaged" &&
    isPoseFile(problem.fault.path);
  return isDamage ? "export_failed" : KINDS[problem.type];
}
