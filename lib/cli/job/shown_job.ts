/** Shows a followed job and prints its outcome, for every command that downloads results. */

import type { FollowOptions } from "../../client/follow/following.ts";
import type { Job } from "../../api/job.ts";
import { requireBatchExports } from "../../client/view/export_failure.ts";
import type { FollowResult } from "../../client/view/follow_result.ts";
import type { JobId } from "../../base/id.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { borrowResultReader } from "../../sleap/labels/result_reader.ts";
import {
  batchFailure,
  batchNotice,
  batchReport,
  batchStartError,
  printBatchQuality,
  printBatchSummary,
} from "../batch/batch_summary.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { pathStyle } from "../terminal/output_style.ts";
import type { Detachment } from "./detachment.ts";
import { localJobsOf } from "./job_option.ts";
import { type DisplayFlags, JobScreens } from "./job_screens.ts";
import { doneReporter, printResults, type ResultsReport } from "./result_summary.ts";

/** How a job is followed and reported. */
export interface ShowOptions extends Omit<FollowOptions, "watch"> {
  /** Receives the notes that are about no single video. */
  readonly onNote?: (note: string) => void;
  readonly detachment?: Detachment;
  /** Formats the last line. The default suits a job that has just finished. */
  readonly report?: ResultsReport;
  /** Set for a prediction, so that the reader of its results starts while it runs. */
  readonly isPrediction?: boolean;
}

/**
 * Follows a job to its end and returns the exit code.
 *
 * @throws {Failure} If the job, or one of its videos, has no results.
 */
export async function showJob(
  job: Job,
  { detachment, report, isPrediction, onNote, ...options }: ShowOptions,
  flags: DisplayFlags,
  io: Io,
): Promise<number> {
  const screens = new JobScreens([io], flags, detachment);
  // One reader checks the results, and then counts their animals.
  await using reader = borrowResultReader();
  const watch: typeof screens.watch = (given) => {
    const { task, event } = given;
    if (!task && event.type === "note") return onNote?.(event.note);
    if (!task && event.type === "started" && isPrediction) reader.labels.begin();
    screens.watch(given);
  };
  const end = await job.follow({ ...options, watch }).finally(() => screens.close())
    .catch((error: unknown) => {
      screens.printError(error, io);
      throw error;
    });
  return await printJobEnd(job.id, end, { ...flags, report }, io).catch(async (error: unknown) => {
    throw await job.withJobState(error);
  });
}

/**
 * Prints how a job ended. Returns the exit code.
 *
 * @throws {Failure} If some videos of a batch have no predictions, or an export has failed.
 */
export async function printJobEnd(
  id: JobId,
  end: FollowResult,
  { json, verbose, report }: DisplayFlags & { readonly report?: ResultsReport | undefined },
  io: Io,
): Promise<number> {
  const showPath = pathStyle(io);
  switch (end.type) {
    case "results": {
      const jobs = await localJobsOf(io);
      await printResults(
        {
          ...end.result,
          missing: end.missing,
          description: await jobs.description(id),
          state: await jobs.resultState(end.result),
        },
        report ?? doneReporter(json, io),
        { json, verbose },
        io,
      );
      return EXIT.ok;
    }
    case "videos": {
      const { videos, jobId, quality } = end;
      const reason = batchStartError(videos);
      if (reason !== undefined) throw reason;
      if (!json) printBatchSummary(videos, io, quality?.rows);
      if (quality !== undefined) {
        printBatchQuality({ ...quality, videos, jobId: jobId ?? end.earlierJobId }, json, io);
      }
      if (videos.some(({ state }) => state !== "succeeded")) throw batchFailure(videos, jobId);
      requireBatchExports(videos);
      io.reached?.({
        standing: "done",
        summary: batchNotice(videos, quality?.rows),
        ...(jobId && { jobId }),
      });
      io.out(batchReport(videos, json, { ...end, showPath }));
      return EXIT.ok;
    }
    case "downloaded": {
      const { folder, isStoppedEarly: stopped_early } = end;
      const summary = (path: string | undefined) =>
        `${stopped_early ? "Stopped early" : "Done"}: the results of ${id} ${
          path === undefined ? "were downloaded elsewhere" : `are in ${path}`
        }`;
      io.reached?.({
        standing: "done",
        jobId: id,
        summary: summary(folder),
        ...(folder && { folder }),
      });
      const fetched = { event: "fetched", job_id: id, folder: folder ?? null, stopped_early };
      io.out(json ? jsonText(fetched) : summary(folder && showPath(folder)));
      return EXIT.ok;
    }
    default:
      return end satisfies never;
  }
}
