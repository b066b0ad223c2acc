/** Turns an export that failed into the error of a job whose predictions have arrived. */

import { Failure } from "../../base/failure.ts";
import { count } from "../../text/amount.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { failedExports, type ReportedOutcomes } from "../../sleap/runner/warning_outcome.ts";
import type { BatchVideoView } from "./job_event.ts";

/** Maximum number of failures that an error quotes. */
const QUOTED_MAX = 5;

/** @throws {Failure} If the warnings of the results in `folder` report a failed export. */
export function requireExports(
  folder: string,
  warnings: readonly string[],
  outcomes?: ReportedOutcomes,
): void {
  refuse(`The predictions are in ${folder}`, failedExports(warnings, outcomes));
}

/** @throws {Failure} If the warnings of a video report a failed export. */
export function requireBatchExports(videos: readonly BatchVideoView[]): void {
  const failures = videos.filter(({ isOfOtherJob }) => !isOfOtherJob).flatMap((
    { name, warnings = [], outcomes },
  ) => failedExports(warnings, outcomes).map((warning) => `${cleanText(name)}: ${warning}`));
  refuse(
    videos[0]?.exports ? "The input files are unchanged" : "All predictions are saved",
    failures,
  );
}

function refuse(saved: string, failures: readonly string[]): void {
  if (failures.length === 0) return;
  const more = failures.length > QUOTED_MAX ? " …" : "";
  throw new Failure(
    "job_failed",
    `${saved}, but ${count(failures.length, "export")} failed. ` +
      `${failures.slice(0, QUOTED_MAX).join(" ")}${more}`,
  );
}
