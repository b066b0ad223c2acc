/** The `drain` command: has a worker on this computer refuse jobs and hand over, until `--end`. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { isPeerId, type PeerId } from "../base/id.ts";
import { msBetween, SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { haveOneKey } from "../protocol/name/identity.ts";
import { cleanText, jsonText } from "../protocol/name/terminal_text.ts";
import type { PeerIdentity } from "../settings/credentials.ts";
import type { HandoverReport } from "../worker/handover_report.ts";
import { defineCommand } from "./command/command.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";

/** How long to wait for a worker's first report. Workers of earlier releases write none. */
const ANSWER_MS = 10 * SECOND_MS;
/** How long to wait for its copies. The worker continues afterwards. */
const COPYING_MS = 30 * SECOND_MS;
const POLL_MS = 100;

const parser = object("Drain", {
  name: optional(option("--name", string({ metavar: "NAME" }), {
    description:
      message`The --name that the worker was started with (default: this computer's name)`,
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
    const { installationFolder, loadConfig } = await import("../settings/config.ts");
    const { loadIdentity } = await import("../settings/credentials.ts");
    const { MAINTENANCE_REASON_MAX, MaintenanceNote } = await import(
      "../worker/maintenance_note.ts"
    );
    const { name, folder, reason } = flags;
    if (reason.trim() === "" || reason.length > MAINTENANCE_REASON_MAX) {
      throw new UsageError(
        `--reason must have 1 to ${MAINTENANCE_REASON_MAX} characters, but it has ` +
          `${reason.length}.`,
      );
    }
    const config = await loadConfig({
      ...(name === undefined ? {} : { "worker.name": { value: name, from: "--name" } }),
      ...(folder === undefined ? {} : { "worker.folder": { value: folder, from: "--folder" } }),
    }, io.env);
    const identity = await loadIdentity(installationFolder(io.env));
    const { findPlace } = await import("./option/worker_place.ts");
    const { folder: workerFolder } = await findPlace({
      gpus: flags.gpus,
      config,
      home: installationFolder(io.env),
      identity: { peerIdOf: (one) => workerOf(one, identity) },
    });
    const note = new MaintenanceNote(workerFolder);
    try {
      await Deno.stat(workerFolder);
    } catch (cause) {
      if (!(cause instanceof Deno.errors.NotFound)) throw cause;
      throw new UsageError(
        `No worker folder found at ${workerFolder}. ` +
          "Use the same --name, --gpu or --folder that the worker was started with.",
        { cause },
      );
    }
    if (flags.end) await note.remove();
    else await note.write(reason);
    const handover = flags.end ? undefined : await awaitHandover(workerFolder, io.interruption());
    if (flags.json) {
      io.out(
        jsonText({
          folder: workerFolder,
          takes_jobs: flags.end,
          reason: flags.end ? null : reason,
          ...(handover && { handover }),
        }),
      );
    } else {
      io.out(
        flags.end
          ? `The worker in ${workerFolder} is accepting jobs again`
          : `The worker in ${workerFolder} no longer accepts jobs. Running jobs will finish. ` +
            "To undo this, add --end.",
      );
      if (!flags.end) io.out(cleanText(await handoverText(handover)));
    }
    return EXIT.ok;
  },
});

/** Waits for the worker to copy what it keeps. Returns `undefined` if it does not report. */
async function awaitHandover(
  folder: string,
  ended: AbortSignal,
): Promise<HandoverReport | undefined> {
  const { systemClock } = await import("../os/clock.ts");
  const { pause } = await import("../os/pause.ts");
  const { HandoverFile } = await import("../worker/handover_report.ts");
  const { isWorkerRunning } = await import("../worker/worker_folder.ts");
  const file = new HandoverFile(folder);
  await file.remove();
  if (!await isWorkerRunning(folder)) return undefined;
  for (const startedAt = systemClock.now();; await pause(POLL_MS, ended)) {
    const report = await file.read();
    const isLate = msBetween(startedAt, systemClock.now()) >= (report ? COPYING_MS : ANSWER_MS);
    if (report?.is_copying === false || isLate || ended.aborted) return report;
  }
}

async function handoverText(report: HandoverReport | undefined): Promise<string> {
  const { HANDED_OVER, lossWarning } = await import("../worker/handover_report.ts");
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

/** Returns the peer ID of this installation's worker with the given name or ID. */
function workerOf(name: string, identity: Pick<PeerIdentity, "peerIdOf">): PeerId {
  const isOwnId = isPeerId(name) && haveOneKey(name, identity.peerIdOf("self"));
  return isOwnId ? name : identity.peerIdOf(name);
}
