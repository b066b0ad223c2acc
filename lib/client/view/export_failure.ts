/** Turns an export that failed or was stopped into the error of a job whose predictions have arrived. */

import { dirname } from "node:path";
import { Failure } from "../../base/failure.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { failedExports, type ReportedOutcomes } from "../../sleap/runner/warning_outcome.ts";
import { exportCommand } from "./export_command.ts";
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

/** @throws {Failure} If a video's export has failed, or a stop has left it unwritten. */
export function requireBatchExports(videos: readonly BatchVideoView[]): void {
  const own = videos.filter(({ isOfOtherJob }) => !isOfOtherJob);
  const failures = own.flatMap((
    { name, warnings = [], outcomes },
  ) => failedExports(warnings, outcomes).map((warning) => `${cleanText(name)}: ${warning}`));
  const saved = videos[0]?.exports ? "The input files are unchanged" : "All predictions are saved";
  refuse(saved, failures);
  const stopped = own.filter(({ unwritten }) => unwritten !== undefined);
  if (stopped.length === 0) return;
  const formats = stopped.flatMap(({ unwritten = [] }) => unwritten);
  const commands = new Set(
    stopped.map(({ predictions }) => exportCommand(dirname(predictions), formats)),
  );
  throw new Failure(
    "job_failed",
    `${saved}, but the export of ${cleanText(someNames(stopped.map(({ name }) => name)))} was ` +
      `stopped. To write the missing files, run: ${[...commands].join("; ")}`,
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
