/** The `review` command: writes a SLEAP project with the frames of a job that most need correcting. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import type { Review } from "../api/public/contract.ts";
import { REVIEW_FRAMES } from "../api/review/review_size.ts";
import { count } from "../base/text/amount.ts";
import { cleanText, jsonText } from "../protocol/name/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { lastJobArgument, resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { logOptions } from "./option/log_option.ts";
import { roomOptions } from "./option/room_option.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { jsonOption } from "./terminal/toggle.ts";

/** Videos that the summary names. */
const NAMED_MAX = 5;

const parser = merge(
  object("Review", {
    job: lastJobArgument,
    output: option("--output", path({ metavar: "FILE" }), {
      description: message`New .slp project to write`,
    }),
    frames: withDefault(
      option("--frames", integer({ min: 1, max: REVIEW_FRAMES.max, metavar: "N" }), {
        description: message`Number of frames to suggest`,
      }),
      REVIEW_FRAMES.usual,
    ),
    rtc: rtcOption,
    json: jsonOption,
  }),
  roomOptions,
  logOptions,
);

export const reviewCommand = defineCommand({
  examples: [
    "sleap-rtc review --output fixes.slp",
    "sleap-rtc review job-abcdefghijkl --output fixes.slp --frames 100",
  ],
  exits: ["jobFailed", "badInput", "serverUnreachable", "refused", "noWorker", "terminated"],
  parser,
  async run(flags, io) {
    const { output, frames, json } = flags;
    const jobId = await resolveJobId(flags, io);
    using _foreground = await (await import("../downloader/launch.ts")).inForeground(
      [jobId],
      io.env,
    );
    return await withRoom(flags, io, async (room) => {
      const review = await room.jobWithId(jobId).review({ output, frames });
      for (const warning of review.warnings) io.err(`Warning: ${cleanText(warning)}`);
      if (json) io.out(jsonText({ job_id: jobId, ...review }));
      else for (const line of reviewLines(review, output)) io.out(cleanText(line));
      return EXIT.ok;
    });
  },
});

function reviewLines({ frames }: Review, output: string): string[] {
  const videos = [...Map.groupBy(frames, ({ video }) => video)]
    .toSorted(([, one], [, other]) => other.length - one.length);
  return [
    `Wrote ${count(frames.length, "frame")} from ${count(videos.length, "video")} to ${output}`,
    ...videos.slice(0, NAMED_MAX).map(([video, own]) => {
      const reasons = [...new Set(own.map(({ reason }) => reason))].slice(0, 2).join("; ");
      return `  ${video}: ${count(own.length, "frame")} (${reasons})`;
    }),
    ...videos.length > NAMED_MAX ? [`  and ${count(videos.length - NAMED_MAX, "more video")}`] : [],
    "Open it in SLEAP. In each suggested frame, double-click every animal and correct it.",
    `Then save, and train on both projects: sleap-rtc train LABELS.slp ${output}`,
  ];
}
