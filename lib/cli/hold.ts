/** The `hold` command: reserves a worker for your own jobs for a limited time. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { formatDuration } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { LONGEST_HOLD_MS } from "../mesh/ledger/hold_rule.ts";
import { personOf } from "../protocol/member/person.ts";
import { workerArgument, workerName } from "../protocol/name/peer_name.ts";
import { holdWorker } from "../remote/record/room_ledger.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { jobsOf } from "../protocol/worker/slots.ts";
import { defineCommand } from "./command/command.ts";
import { requireDuration } from "./option/duration_value.ts";
import { parseTime } from "./option/time_value.ts";
import { requireValue } from "./option/typed_value.ts";
import { recordOptions } from "./record/ledger_access.ts";
import { ownedRoomAccess, roomAccess } from "./room/owned_room.ts";
import { withRoomLinks } from "./room/room_links.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import { localTime } from "./terminal/local_time.ts";
import { toggle } from "./terminal/toggle.ts";

const parser = merge(
  object("Hold", {
    worker: argument(string({ metavar: "WORKER" }), {
      description: message`Worker name, as shown by sleap-rtc discover`,
    }),
    until: optional(option("--until", string({ metavar: "TIME" }), {
      description: message`When the hold ends, in your time zone: 18:00 or 2027-03-01T09:00`,
    })),
    span: optional(option("--for", string({ metavar: "DURATION" }), {
      description: message`How long the hold lasts, such as 90m or 2h`,
    })),
    end: toggle("--end", message`End the hold now`),
    force: toggle("--force", message`Override limits and other people's holds (owner only)`),
  }),
  recordOptions,
);

export const holdCommand = defineCommand({
  examples: [
    "sleap-rtc hold gpu-1 --until 18:00",
    "sleap-rtc hold gpu-1 --for 2h",
    "sleap-rtc hold gpu-1 --end",
  ],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    const hold = { untilMs: untilMsOf(flags, Date.now()), is_forced: flags.force };
    const room = await (flags.force ? ownedRoomAccess : roomAccess)(flags, io);
    const { person, worker } = await withRoomLinks(
      room,
      flags,
      io,
      (options) => holdWorker(flags.worker, hold, options),
    );
    const name = workerName(worker);
    if (flags.json) {
      const [held_for, held_until_ms] = flags.end ? [null, null] : [person, hold.untilMs];
      io.out(jsonText({ worker: worker.peer_id, held_for, held_until_ms }));
    } else if (flags.end) io.out(`${name} accepts jobs from everyone`);
    else {
      io.out(`${name} is held for ${cleanText(person)} until ${localTime(hold.untilMs, "minute")}`);
      for (const job of jobsOf(worker).filter((job) => personOf(job) !== person && job.isStarted)) {
        io.out(
          `${job.job_id} from ${cleanText(personOf(job))} is still running there and will finish`,
        );
      }
      io.out(`To end the hold early: sleap-rtc hold ${workerArgument(worker.peer_id)} --end`);
    }
    return EXIT.ok;
  },
});

/** Returns when the hold ends, or 0 for `--end`. */
function untilMsOf(
  { until, span, end }: { until: string | undefined; span: string | undefined; end: boolean },
  nowMs: number,
): number {
  const [untilMs, ...others] = [
    ...(until === undefined ? [] : [requireValue("--until", parseTime(until, nowMs, "future"))]),
    ...(span === undefined ? [] : [nowMs + requireDuration("--for", span, 1)]),
    ...(end ? [0] : []),
  ];
  if (untilMs === undefined || others.length > 0) {
    const got = untilMs === undefined ? "none" : "several";
    throw new UsageError(`Use exactly one of --until, --for and --end (${got} given).`);
  }
  if (untilMs - nowMs <= LONGEST_HOLD_MS) return untilMs;
  throw new UsageError(
    `A hold can last at most ${formatDuration(LONGEST_HOLD_MS)}, not ` +
      `${formatDuration(untilMs - nowMs)}. ` +
      "To take a worker out of service for longer, use `sleap-rtc drain`.",
  );
}
