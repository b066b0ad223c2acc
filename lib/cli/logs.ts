/** The `logs` command: prints a job's output without downloading its results. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import type { LogLine } from "../client/tasks/job_log.ts";
import { ProgressBars } from "../client/view/progress_bars.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { lastJobArgument, resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, eventOptions } from "./option/client_option.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";

const parser = merge(
  object("Job", {
    job: lastJobArgument,
    follow: toggle(["-f", "--follow"], message`Print new lines until the job has finished`),
    ...eventOptions,
  }),
  clientOptions,
);

export const logsCommand = defineCommand({
  examples: [
    "sleap-rtc logs",
    "sleap-rtc logs job-abcdefghijkl -f",
    "sleap-rtc logs job-abcdefghijklt7 --json",
  ],
  exits: ["jobFailed", ...WORKER_EXITS],
  parser,
  async run(flags, io) {
    const { follow, json } = flags;
    const jobId = await resolveJobId(flags, io);
    return await withRoom(flags, io, async (room) => {
      const tell = (note: string) => io.err(cleanText(note));
      const bars = new ProgressBars();
      try {
        for await (const line of room.jobWithId(jobId).log({ follow, tell })) {
          const text = logText(line, json);
          for (const shown of follow || json ? [text] : bars.push(text)) io.out(shown);
        }
      } finally {
        for (const bar of bars.open) io.out(bar);
      }
      return EXIT.ok;
    });
  },
});

function logText({ jobId, video, worker, stream, text }: LogLine, isJson: boolean): string {
  if (isJson) return jsonText({ event: "output", job_id: jobId, video, worker, stream, text });
  return cleanText(video === undefined ? text : `${video}: ${text}`);
}
