/** The `jobs` command: lists a room's jobs, or a batch's tasks. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { map, multiple, optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import type { JobRow } from "../client/view/job_row.ts";
import { VIEW_STATES } from "../client/view/task_view.ts";
import { DAY_MS, SECOND_MS } from "../base/time.ts";
import { resumeBackground } from "../downloader/launch.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import { durationValue } from "./option/duration_value.ts";
import { nameValue } from "./option/name_value.ts";
import { wordValue } from "./option/typed_value.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";
import { jobJson, jobLines } from "./view/job_table.ts";
import { openAndRecent, RECENT_JOBS_MAX } from "./view/recent_jobs.ts";
import { watchJobs } from "./watch/jobs_watch.ts";

const AGE_MAX_MS = 3_650 * DAY_MS;

const parser = merge(
  object({
    job: optional(argument(nameValue("JOB"), {
      description: message`List the tasks of this job`,
    })),
    watch: toggle("--watch", message`Keep the list up to date until Ctrl-C`),
    ...reportOptions,
  }),
  object("Filters", {
    mine: toggle("--mine", message`Only your jobs, from any of your computers`),
    states: multiple(map(
      option("--state", wordValue([...VIEW_STATES, "waiting", "done"], { metavar: "STATE" }), {
        description:
          message`Only jobs in this state; may be repeated. waiting means queued, and done means succeeded`,
      }),
      (word) => word === "waiting" ? "queued" : word === "done" ? "succeeded" : word,
    )),
    name: optional(option("--name", string({ metavar: "TEXT" }), {
      description: message`Only jobs with this text in their run name or input file name`,
    })),
    ageMs: optional(option("--since", durationValue(SECOND_MS, AGE_MAX_MS), {
      description: message`Only jobs queued or started within this time, such as 12h or 7d`,
    })),
    limit: optional(option("--limit", integer({ min: 1, metavar: "N" }), {
      description:
        message`Show at most this many jobs (default: all, but on a terminal the open and recent ones)`,
    })),
  }),
  clientOptions,
);

export const jobsCommand = defineCommand({
  examples: [
    "sleap-rtc jobs",
    "sleap-rtc jobs --mine --state failed --since 7d",
    "sleap-rtc jobs job-abcdefghijkl",
    "sleap-rtc jobs --watch",
    "sleap-rtc jobs --json",
  ],
  exits: ["serverUnreachable", "refused", "noWorker", "protocol", "terminated"],
  parser,
  async run(flags, io) {
    await resumeBackground(io.env);
    const { mine, states, name, ageMs, limit, json } = flags;
    const job = flags.job === undefined ? undefined : await resolveJobId(flags, io);
    const sinceMs = ageMs === undefined ? undefined : Date.now() - ageMs;
    const isSearch = states.length > 0 || (job ?? name ?? sinceMs ?? limit) !== undefined;
    const isShort = io.isTerminal && !json && !isSearch;
    // One more than is shown tells whether there are older jobs.
    const depth = isShort && { ownFinishedMin: RECENT_JOBS_MAX + 1 };
    const query = { job, mine, states, name, sinceMs, limit, ...depth };
    const lines = (jobs: readonly JobRow[], now = Date.now()) => {
      if (json) return [jsonText({ jobs: jobs.map((job) => jobJson(job, now)) })];
      if (!isShort) return jobLines(jobs, now, io, job === undefined ? "job" : "task");
      const { shown, footer } = openAndRecent(jobs);
      return [...jobLines(shown, now, io), ...footer];
    };
    return await withRoom(flags, io, async (room) => {
      if (flags.watch) return await watchJobs({ json, query, lines }, room, io);
      const unread = (reason: string) => io.err(`Skipped one job: ${cleanText(reason)}`);
      for (const line of lines(await room.rows({ ...query, unread }))) io.out(line);
      return EXIT.ok;
    });
  },
});
