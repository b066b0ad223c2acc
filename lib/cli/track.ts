/** The `track` command: runs trained models on workers and downloads the predictions. */

import { merge, object } from "@optique/core/constructs";
import { message, metavar, text } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { argument, option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { formatFrames, parseFrames } from "../base/frames.ts";
import { type Parsed, refuse } from "../base/parsed.ts";
import { DEPENDENCIES_MAX } from "../protocol/job/run.ts";
import type { JobDescription } from "../planning/job_description.ts";
import { QUALITY_FLAG_KINDS } from "../sleap/quality/video_quality.ts";
import { EXPORT_FORMATS, exportChoices } from "../sleap/runner/prediction_export.ts";
import { defineCommand } from "./command/command.ts";
import { resolveJobId } from "./job/job_option.ts";
import { describedJob, submissionOptions } from "./job/job_submission.ts";
import { sendJob } from "./job_dispatch.ts";
import { legacyOption, withLegacy } from "./legacy/option.ts";
import { logOptions } from "./option/log_option.ts";
import { nameValue } from "./option/name_value.ts";
import { roomOptions } from "./option/room_option.ts";
import { trackRunnerOption, trainerVersionOption } from "./option/runner_option.ts";
import { predictionFlags, trackingOptions } from "./option/tracking_option.ts";
import { batchSizeValue, requireValue, typedValue, wordValue } from "./option/typed_value.ts";
import { checkWatchFlags, watchOptions } from "./option/watch_option.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";
import { unattended, unattendedOptions } from "./detach/unattended_option.ts";

// The help lists `--video-index` further down.
const { videoIndex, ...predictionOptions } = predictionFlags();

/** The options of `track`. */
export const trackParser = merge(
  object("Predictions", {
    files: multiple(
      argument(path({ metavar: "FILE" }), {
        description:
          message`One or more videos, a folder of videos, a .txt file with one path per line, or labels (.slp, .pkg.slp, or a .zip or folder that contains one)`,
      }),
      {
        min: 1,
        errors: { tooFew: message`Missing ${metavar("FILE")}. Name the video or labels to track.` },
      },
    ),
    recursive: toggle(
      "--recursive",
      message`Also track the videos in subfolders, and keep their structure under --output`,
    ),
    models: multiple(option("--model", path({ metavar: "FOLDER|NAME" }), {
      description:
        message`A model's folder, latest, a run name, a job or a published name; repeat for the two folders of a pair (default: the study's)`,
    })),
    after: optional(option("--after", nameValue("JOB"), {
      description:
        message`Wait for this training job and use its models, in place of --model (job ID or run name)`,
    })),
    runner: trackRunnerOption,
    trainerVersion: trainerVersionOption,
    batchSize: optional(option("--batch-size", batchSizeValue, {
      description:
        message`Frames per batch (default: chosen for the video and the GPU); halved if memory runs out`,
    })),
    ...predictionOptions,
    exports: multiple(
      option("--export", wordValue(EXPORT_FORMATS, { metavar: "FORMAT" }), {
        description: [text(
          `Also export the predictions as ${exportChoices()}; may be repeated. ` +
            "Without a model or --tracking, exports .slp files as they are. " +
            "For a study's tables, use sleap-rtc export instead",
        )],
      }),
    ),
    ignoreFlags: multiple(
      option("--ignore-flag", wordValue(QUALITY_FLAG_KINDS, { metavar: "FLAG" }), {
        description: message`Turn off a quality rule, such as lost_animal; may be repeated`,
      }),
    ),
    videoIndex,
    shards: optional(option("--shards", typedValue<number | "off">("N|off", 1, parseShards), {
      description:
        message`Split one video into N ranges for several GPUs (default: when it is long and GPUs are free)`,
    })),
    resume: toggle(
      "--resume",
      message`Skip the finished videos of a batch, and complete the results of stopped ones`,
    ),
    replace: toggle(
      "--replace",
      message`Track videos again, and set their earlier predictions aside; corrections stay`,
    ),
    ...submissionOptions,
  }),
  object({ options: trackingOptions }),
  watchOptions,
  unattendedOptions,
  roomOptions,
  legacyOption("client"),
  logOptions,
);

/** The parsed {@linkcode trackParser}. */
export type TrackFlags = InferValue<typeof trackParser>;

export const trackCommand = defineCommand({
  examples: [
    "sleap-rtc track day1 --model latest",
    "sleap-rtc track day1 --model latest --tracking --max-tracks 2",
    "sleap-rtc track day2",
    "sleap-rtc track day1 --model latest --replace",
    "sleap-rtc track day1/*.mp4 day2 --model run --resume",
    "sleap-rtc track study --recursive --model run --output results",
    "sleap-rtc track recordings --model run --watch",
    "sleap-rtc track clip.mp4 --model centroid-run --model centered-run --frames 0-999",
    "sleap-rtc track day1 --after job-abcdefghijkl --detach",
    "sleap-rtc track predictions.slp --tracking",
    "sleap-rtc track labels.slp --model run --only suggested --dry-run",
  ],
  nextStep: "After tracking, run `sleap-rtc export` to write a table for each video.",
  exits: ["jobFailed", "badInput", ...WORKER_EXITS],
  parser: trackParser,
  isLongRunning: (args) => args.includes("--watch"),
  run(typed, io) {
    checkWatchFlags(typed);
    return (typed.watch ? track : withLegacy(unattended(track)))(typed, io);
  },
});

async function track(flags: TrackFlags, io: Io): Promise<number> {
  const description = await describeTracking(flags, io);
  if (!flags.watch) return await sendJob(description, flags, io);
  return await (await import("./folder_tracking.ts")).trackArrivals(description, flags, io);
}

/** @throws {UsageError} If the options contradict each other, or `--after` names no job. */
export async function describeTracking(typed: TrackFlags, io: Io): Promise<JobDescription> {
  const after = typed.after === undefined
    ? undefined
    : await resolveJobId({ ...typed, job: typed.after }, io);
  const ignoreFlags = typed.ignoreFlags.length > 0 ? typed.ignoreFlags : undefined;
  const flags = { ...typed, after, ignoreFlags, frames: selectedFrames(typed.frames) };
  return describedJob("track", flags);
}

function parseShards(typed: string): Parsed<number | "off"> {
  if (typed.trim().toLowerCase() === "off") return { ok: true, value: "off" };
  const value = /^\s*\d+\s*$/.test(typed) ? Number(typed) : 0;
  if (value >= 1 && value <= DEPENDENCIES_MAX) return { ok: true, value };
  return refuse(typed, `is not valid. Give a number from 1 to ${DEPENDENCIES_MAX}, or off.`);
}

/** Returns `--frames` in the form that workers accept. */
function selectedFrames(typed: string | undefined): string | undefined {
  if (typed === undefined) return undefined;
  return formatFrames(requireValue("--frames", parseFrames(typed)));
}
