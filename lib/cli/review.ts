/** The `review` command: writes SLEAP projects for correcting the poses or identities of a job. */

import { dirname, join, relative } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import type { Review, ReviewCopy } from "../api/contract.ts";
import { UsageError } from "../base/usage_error.ts";
import { REVIEW_FRAMES } from "../client/review/core/review_size.ts";
import { exportCommand, useFlag } from "../client/view/export_command.ts";
import { inForeground } from "../downloader/launch.ts";
import { count } from "../text/amount.ts";
import { shownPath } from "../os/shown_path.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { localJobsOf, resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import { nameValue } from "./option/name_value.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";

/** Maximum number of videos that the summary lists. */
const NAMED_MAX = 5;

const parser = merge(
  object("Review", {
    job: optional(argument(nameValue("JOB"), {
      description:
        message`Job ID, ID prefix, run name or results folder (default: this study's last prediction)`,
    })),
    output: option("--output", path({ metavar: "FILE" }), {
      description: message`New .slp project to write, or with --swaps a folder`,
    }),
    swaps: toggle(
      "--swaps",
      message`Copy each video's predictions, and suggest its likeliest identity swaps`,
    ),
    frames: withDefault(
      option("--frames", integer({ min: 1, max: REVIEW_FRAMES.max, metavar: "N" }), {
        description: message`Number of frames to suggest, per video with --swaps`,
      }),
      REVIEW_FRAMES.usual,
    ),
    ...reportOptions,
  }),
  clientOptions,
);

export const reviewCommand = defineCommand({
  examples: [
    "sleap-rtc review --output fixes.slp",
    "sleap-rtc review job-abcdefghijkl --output fixes.slp --frames 100",
    "sleap-rtc review --swaps --output proofread",
    "sleap-rtc review tracked --swaps --output proofread",
  ],
  exits: ["jobFailed", "badInput", "serverUnreachable", "refused", "noWorker", "terminated"],
  parser,
  async run(flags, io) {
    const { job, output, frames, swaps, json } = flags;
    const print = (job_id: string | null, review: Review) => {
      for (const warning of review.warnings) io.err(`Warning: ${cleanText(warning)}`);
      if (json) io.out(jsonText({ job_id, ...review }));
      else for (const line of reviewLines(review, output)) io.out(cleanText(line));
      return EXIT.ok;
    };
    const jobs = await localJobsOf(io);
    if (job !== undefined && await jobs.meansFolder(job)) {
      return print(null, await jobs.reviewFolder(job, { output, frames, swaps }));
    }
    const last = job === undefined ? await jobs.lastJob(Deno.cwd(), "prediction") : {};
    if (last.home !== undefined && last.job === undefined) {
      return print(null, await jobs.reviewFolder(last.home, { output, frames, swaps }));
    }
    if (job === undefined && last.job === undefined && (await jobs.list()).length > 0) {
      throw new UsageError(
        "This folder and this computer's jobs have no predictions to review. " +
          "Name a `track` job or a results folder.",
      );
    }
    const jobId = last.job ?? await resolveJobId(flags, io);
    using _foreground = await inForeground([jobId], io.env);
    return await withRoom(flags, io, async (room) => {
      const isLastJob = job === undefined;
      return print(jobId, await room.jobWithId(jobId).review({ output, frames, swaps, isLastJob }));
    });
  },
});

function reviewLines({ file, frames, copies, unconfirmed }: Review, output: string): string[] {
  if (copies !== undefined) {
    return copyLines(
      copies.map((one) => ({ ...one, file: join(output, relative(file, one.file)) })),
      output,
    ).concat(
      `To export the proofread tracks: ${
        exportCommand(/\.slp$/i.test(output) ? dirname(file) : file)
      }${unconfirmed ? ` ${useFlag(file)}` : ""}`,
    );
  }
  const videos = [...Map.groupBy(frames, ({ video }) => video)]
    .toSorted(([, one], [, other]) => other.length - one.length);
  return [
    `Wrote ${count(frames.length, "frame")} from ${count(videos.length, "video")} to ${output}`,
    ...videos.slice(0, NAMED_MAX).map(([video, own]) => {
      const reasons = [...new Set(own.map(({ reason }) => reason))].slice(0, 2).join("; ");
      return `  ${shownPath(video)}: ${count(own.length, "frame")} (${reasons})`;
    }),
    ...videos.length > NAMED_MAX ? [`  and ${count(videos.length - NAMED_MAX, "more video")}`] : [],
    "Open it in SLEAP. In each suggested frame, double-click every animal and correct it.",
    `Then save, and train on both projects: sleap-rtc train LABELS.slp ${output}`,
  ];
}

function copyLines(copies: readonly ReviewCopy[], output: string): string[] {
  const kept = copies.filter((copy) => copy.kept);
  const written = copies.filter((copy) => !copy.kept).sort((one, other) =>
    other.places - one.places
  );
  const suggested = written.reduce((sum, copy) => sum + Math.min(copy.suggested, copy.places), 0);
  const listed = (lines: readonly string[]) =>
    [
      ...lines.slice(0, NAMED_MAX),
      ...lines.length > NAMED_MAX ? [`and ${count(lines.length - NAMED_MAX, "more file")}`] : [],
    ].map((line) => `  ${line}`);
  return [
    written.length === 0
      ? `Wrote no new file to ${output}`
      : `Wrote ${count(written.length, "file")} with ${
        count(suggested, "place")
      } to check to ${output}`,
    ...listed(
      written.map(({ file, suggested, places }) =>
        `${file}: ${suggested < places ? `the likeliest ${suggested} of ` : ""}${
          count(places, "place")
        }${suggested > places ? `, with ${suggested} suggestions` : ""}`
      ),
    ),
    ...kept.length > 0 ? [`Kept ${count(kept.length, "existing file")} unchanged`] : [],
    ...listed(kept.map(({ file }) => file)),
    ...suggested === 0 ? [] : [
      "Open each file in SLEAP. Turn on View > Color Predicted Instances and Tracks > Propagate Track Labels.",
      "Space goes to the next place. In the first frame with swapped animals, press Ctrl+T. Then save.",
    ],
  ];
}
