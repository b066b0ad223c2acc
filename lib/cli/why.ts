/** The `why` command: explains why a job is queued or has failed, or how a table was made. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument } from "@optique/core/primitives";
import { pathKind } from "../os/folder_content.ts";
import { jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { localJobsOf, resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import { nameValue } from "./option/name_value.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { originLines } from "./view/origin_text.ts";
import { whyJson, whyLines } from "./view/why_text.ts";

const TABLE_ENDING = /\.(csv|h5|nwb|mp4)$/i;

const parser = merge(
  object("Job", {
    job: optional(argument(nameValue("JOB"), {
      description:
        message`Job ID, ID prefix or run name (default: your last job), or a table of a study`,
    })),
    ...reportOptions,
  }),
  clientOptions,
);

export const whyCommand = defineCommand({
  examples: [
    "sleap-rtc why",
    "sleap-rtc why job-abcdefghijkl",
    "sleap-rtc why job-abcdefghijkl --json",
    "sleap-rtc why tables/day1/cage1.csv",
  ],
  exits: ["badInput", "serverUnreachable", "refused", "noWorker", "protocol", "terminated"],
  parser,
  async run(flags, io) {
    if (
      flags.job !== undefined && TABLE_ENDING.test(flags.job) &&
      await pathKind(flags.job) === "file"
    ) {
      const origin = await (await localJobsOf(io)).tableOrigin(flags.job);
      for (const line of flags.json ? [jsonText(origin)] : originLines(origin)) io.out(line);
      return EXIT.ok;
    }
    const jobId = await resolveJobId(flags, io);
    return await withRoom(flags, io, async (room) => {
      const explanation = await room.jobWithId(jobId).explain();
      const lines = flags.json ? [jsonText(whyJson(explanation))] : whyLines(explanation);
      for (const line of lines) io.out(line);
      return EXIT.ok;
    });
  },
});
