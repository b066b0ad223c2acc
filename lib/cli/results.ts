/** The `results` command: downloads a job's results. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument } from "@optique/core/primitives";
import { inForeground } from "../downloader/launch.ts";
import { count } from "../text/amount.ts";
import { shownPath } from "../os/shown_path.ts";
import { workerName } from "../protocol/name/peer_name.ts";
import { cleanText } from "../text/terminal_text.ts";
import { foundText, type PredictionCount } from "../sleap/labels/prediction_summary.ts";
import { listedFiles } from "../sleap/runner/result_files.ts";
import { defineCommand } from "./command/command.ts";
import { outputOption, resolveStudyJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { fetchAndOpen } from "./job/opened_results.ts";
import type { ResultsReport } from "./job/result_summary.ts";
import { printJobEnd, showJob } from "./job/shown_job.ts";
import { clientOptions, eventOptions } from "./option/client_option.ts";
import { nameValue } from "./option/name_value.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";
import { doneJson } from "./view/job_report.ts";

const parser = merge(
  object("Job", {
    job: optional(argument(nameValue("JOB"), {
      description:
        message`Job ID, ID prefix or run name (default: your last job, of this study if you are in one)`,
    })),
    output: outputOption,
    open: toggle("--open", message`Open the predictions in SLEAP`),
    ...eventOptions,
  }),
  clientOptions,
);

export const resultsCommand = defineCommand({
  examples: [
    "sleap-rtc results",
    "sleap-rtc results job-abcdefghijkl",
    "sleap-rtc results job-abcdefghijkl --open",
    "sleap-rtc results job-abcdefghijkl --output copy --json",
  ],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    if (flags.open) return await fetchAndOpen(flags, io);
    const jobId = await resolveStudyJobId(flags, io);
    using _foreground = await inForeground([jobId], io.env);
    return await withRoom(flags, io, async (room) => {
      const { output, json } = flags;
      const job = room.jobWithId(jobId);
      const downloaded = await job.downloaded(output, false);
      const report: ResultsReport = (result, found) =>
        fetchedReport(result, json, { found, isHomeAlready: downloaded !== undefined });
      if (downloaded !== undefined) {
        return await printJobEnd(jobId, downloaded, { ...flags, report }, io);
      }
      await job.requireFreeFolder(output, io.err);
      return await showJob(job, { output, isFetchOnly: true, report }, flags, io);
    });
  },
});

/** Describes results that were downloaded, now or earlier, and their folder. */
export function fetchedReport(
  result: Parameters<typeof doneJson>[0],
  isJson: boolean,
  { found, isHomeAlready = false }: {
    readonly found: PredictionCount | undefined;
    readonly isHomeAlready?: boolean;
  },
): string {
  if (isJson) return doneJson(result, found);
  const { jobId, worker, folder, files } = result;
  const what = `${count(listedFiles(files).length, "file")} of ${jobId}`;
  const animals = found === undefined ? "" : `, ${foundText(found)}`;
  return `${isHomeAlready ? "Already downloaded" : "Downloaded"} ${what} from ${
    cleanText(workerName(worker))
  }${animals}, results in ${shownPath(folder)}`;
}
