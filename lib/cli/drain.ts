/** The `drain` command: has a worker on this computer refuse jobs and hand over, until `--end`. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { msBetween, SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { systemClock } from "../os/clock.ts";
import { asOwnerOf } from "../os/folder_owner.ts";
import { pause } from "../os/pause.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import {
  HANDED_OVER,
  HandoverFile,
  type HandoverReport,
  lossWarning,
} from "../worker/handover_report.ts";
import { MAINTENANCE_REASON_MAX, MaintenanceNote } from "../worker/maintenance_note.ts";
import { isWorkerRunning } from "../worker/worker_folder.ts";
import { defineCommand } from "./command/command.ts";
import { findDrainedFolder } from "./service/drained_folder.ts";
import { serviceFolders } from "./service/this_host.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";

/** How long to wait for a worker's first report. */
const ANSWER_MS = 10 * SECOND_MS;
/** How long to wait for its copies. The worker continues afterwards. */
const COPYING_MS = 30 * SECOND_MS;
const POLL_MS = 100;

/** The output of `drain --json`. */
export interface DrainJson {
  readonly folder: string;
  readonly takes_jobs: boolean;
  readonly reason: string | null;
  readonly handover?: HandoverReport;
}

const parser = object("Drain", {
  name: optional(option("--name", string({ metavar: "NAME" }), {
    description:
      message`The --name that the worker was started with (default: this computer's worker, or its service's)`,
  })),
  folder: optional(option("--folder", path({ metavar: "FOLDER", type: "directory" }), {
    description: message`The --folder that the worker was started with`,
  })),
  gpus: multiple(option("--gpu", integer({ min: 0, max: 63, metavar: "N" }), {
    description: message`The --gpu that the worker was started with; may be repeated`,
  })),
  reason: withDefault(
    option("--reason", string({ metavar: "TEXT" }), {
      description: message`Reason to show to people whose jobs are rejected`,
    }),
    "The worker is under maintenance",
  ),
  end: toggle("--end", message`End maintenance and accept jobs again`),
  json: jsonOption,
});

export const drainCommand = defineCommand({
  examples: [
    "sleap-rtc drain --reason 'A new driver on Friday'",
    "sleap-rtc drain --end",
    "sleap-rtc drain --gpu 1 --json",
  ],
  exits: [],
  parser,
  async run(flags, io) {
    const { reason } = flags;
    if (reason.trim() === "" || reason.length > MAINTENANCE_REASON_MAX) {
      throw new UsageError(
        `--reason must have 1 to ${MAINTENANCE_REASON_MAX} characters, but it has ` +
          `${reason.length}.`,
      );
    }
    const workerFolder = await findDrainedFolder(flags, serviceFolders(io));
    using _owner = await asOwnerOf(workerFolder);
    const note = new MaintenanceNote(workerFolder);
    if (flags.end) await note.remove();
    else await note.write(reason);
    const handover = flags.end ? undefined : await awaitHandover(workerFolder, io.interruption());
    if (flags.json) {
      io.out(
        jsonText(
          {
            folder: workerFolder,
            takes_jobs: flags.end,
            reason: flags.end ? null : reason,
            ...(handover && { handover }),
          } satisfies DrainJson,
        ),
      );
    } else {
      io.out(
        flags.end
          ? `The worker in ${workerFolder} is accepting jobs again`
          : `The worker in ${workerFolder} no longer accepts jobs. Running jobs will finish. ` +
            "To undo this, add --end.",
      );
      if (!flags.end) io.out(cleanText(handoverText(handover)));
    }
    return EXIT.ok;
  },
});

/** Waits for the worker to copy what it keeps. Returns `undefined` if it does not report. */
async function awaitHandover(
  folder: string,
  ended: AbortSignal,
): Promise<HandoverReport | undefined> {
  const file = new HandoverFile(folder);
  await file.remove();
  if (!await isWorkerRunning(folder)) return undefined;
  for (const startedAt = systemClock.now();; await pause(POLL_MS, ended)) {
    const report = await file.read();
    const isLate = msBetween(startedAt, systemClock.now()) >= (report ? COPYING_MS : ANSWER_MS);
    if (report?.is_copying === false || isLate || ended.aborted) return report;
  }
}

function handoverText(report: HandoverReport | undefined): string {
  if (report === undefined) {
    return "It has handed nothing over, because it is not running or has not answered. " +
      "Start or update it, and run this again before you delete its folder.";
  }
  const warning = lossWarning(report);
  if (!report.is_copying) return warning ? `Warning: ${warning}` : `${HANDED_OVER}.`;
  return `It is still copying its data to other workers. ${
    warning ?? "Each item has one copy there."
  }`;
}
