/** The `why` command: explains why a job is queued or has failed. */

import { merge, object } from "@optique/core/constructs";
import { jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { lastJobArgument, resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { logOptions } from "./option/log_option.ts";
import { roomOptions } from "./option/room_option.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { jsonOption } from "./terminal/toggle.ts";
import { whyJson, whyLines } from "./view/why_text.ts";

const parser = merge(
  object("Job", {
    job: lastJobArgument,
    rtc: rtcOption,
    json: jsonOption,
  }),
  roomOptions,
  logOptions,
);

export const whyCommand = defineCommand({
  examples: [
    "sleap-rtc why",
    "sleap-rtc why job-abcdefghijkl",
    "sleap-rtc why job-abcdefghijkl --json",
  ],
  exits: ["serverUnreachable", "refused", "noWorker", "protocol", "terminated"],
  parser,
  async run(flags, io) {
    const jobId = await resolveJobId(flags, io);
    return await withRoom(flags, io, async (room) => {
      const explanation = await room.jobWithId(jobId).explain();
      const lines = flags.json ? [jsonText(whyJson(explanation))] : whyLines(explanation);
      for (const line of lines) io.out(line);
      return EXIT.ok;
    });
  },
});
