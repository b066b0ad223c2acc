/** Implements `track --watch`: prints a line for each video that is submitted, saved or has failed. */

import type { FolderWatchEvent } from "../client/watch/folder_watch.ts";
import { errorMessage } from "../base/error_message.ts";
import { count } from "../text/amount.ts";
import { formatDuration, SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { systemClock } from "../os/clock.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import type { JobDescription } from "../planning/job_description.ts";
import { ConfigError } from "../settings/setting.ts";
import { foundText, foundWarnings } from "../sleap/labels/prediction_summary.ts";
import { batchEventJson, predictedJson } from "./batch/batch_json.ts";
import { printBatchQuality } from "./batch/batch_summary.ts";
import { RepeatedNotes } from "./batch/repeated_notes.ts";
import { openPlanner } from "./job/job_planning.ts";
import { withRoom } from "./job/job_session.ts";
import type { SubmissionFlags } from "./job/job_submission.ts";
import { SETTLE_DEFAULT_S, type WatchFlags } from "./option/watch_option.ts";
import type { Io } from "./terminal/io.ts";
import { pathStyle } from "./terminal/output_style.ts";
import { ProgressEvents } from "./view/display_pulse.ts";
import { PhaseScreen } from "./view/phase_screen.ts";

/**
 * Watches until it is interrupted.
 *
 * @throws {UsageError} If a folder, model or option cannot be used.
 * @throws {Failure} If the room refuses this member.
 */
export async function trackArrivals(
  description: JobDescription,
  flags: SubmissionFlags & WatchFlags,
  io: Io,
): Promise<never> {
  try {
    return await watchFolders(description, flags, io);
  } catch (error) {
    if (!(error instanceof UsageError && error.kind === "bad_input")) throw error;
    const folders = description.kind === "track" ? description.files : [];
    throw await withRoom(flags, io, (room) => room.withUnsavedJobs(error, folders))
      // Nothing was submitted without a room.
      .catch((other: unknown) => other instanceof ConfigError ? error : other);
  }
}

async function watchFolders(
  description: JobDescription,
  flags: SubmissionFlags & WatchFlags,
  io: Io,
): Promise<never> {
  const planner = await openPlanner(flags, io);
  await using plan = await planner.watch(description, { ...flags, waits: true });
  const settleMs = (flags.settle ?? SETTLE_DEFAULT_S) * SECOND_MS;
  return await withRoom(flags, io, async (room) => {
    const folders = cleanText(plan.files.map(pathStyle(io)).join(", "));
    const rule = `A video is tracked once it has not changed for ${formatDuration(settleMs)}.`;
    io.err(`Watching ${folders}. ${rule}`);
    io.reportService?.({ phase: { type: "ready" } });
    const repeats = new RepeatedNotes();
    using screen = new PhaseScreen(io, systemClock, flags);
    const events = new ProgressEvents();
    const report = (event: FolderWatchEvent) => {
      if (event.type !== "progress") return printEvent(event, repeats, flags, io);
      const { video, progress } = event;
      if (!flags.json) screen.show(pathStyle(io)(video.name), progress);
      else if (progress === undefined) events.forget(video.name);
      else if (events.isDue(video.name, progress, systemClock.now())) {
        io.out(jsonText(batchEventJson({ type: "progress", progress }, video)));
      }
    };
    return await room.watchFolders(plan, { settleMs, report });
  });
}

function printEvent(
  event: Exclude<FolderWatchEvent, { type: "progress" }>,
  repeats: RepeatedNotes,
  { json: isJson, verbose }: SubmissionFlags,
  io: Io,
): void {
  const showPath = pathStyle(io);
  const print = (info: object, text: string) => io.out(isJson ? jsonText(info) : cleanText(text));
  switch (event.type) {
    case "note":
      return io.err(cleanText(event.note));
    case "submitted": {
      const { jobId, videos } = event;
      const what = videos.length === 1
        ? videos.map(showPath).join()
        : count(videos.length, "video");
      return print({ event: "submitted", job_id: jobId, videos }, `Submitting ${what} as ${jobId}`);
    }
    case "predicted": {
      const { name, predictions, found, warnings = [] } = event.video;
      print(
        predictedJson(event.video),
        `Saved ${showPath(predictions)}${found ? `: ${foundText(found)}` : ""}`,
      );
      for (const warning of isJson ? [] : [...warnings, ...found ? foundWarnings(found) : []]) {
        if (verbose || !repeats.isRepeat(showPath(name), warning)) {
          io.err(`Warning: ${cleanText(warning)}`);
        }
      }
      return;
    }
    case "quality":
      for (const line of repeats.takeLines()) io.err(cleanText(line));
      return printBatchQuality(event.quality, isJson, io);
    case "failed": {
      const { video } = event;
      const info = batchEventJson({ type: "failed", error: video.error }, video);
      const end = video.state === "cancelled" ? "Not finished" : "Failed";
      return print(info, `${end}: ${showPath(video.name)}: ${errorMessage(video.error)}`);
    }
    default:
      return event satisfies never;
  }
}
