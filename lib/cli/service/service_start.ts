/** Handles the options that a service file puts before its command. */

import { errorMessage } from "../../base/error_message.ts";
import { SECOND_MS } from "../../base/time.ts";
import { isMountPoint } from "../../os/mount_point.ts";
import { journalPrefix } from "../../os/journal.ts";
import { cleanText } from "../../text/terminal_text.ts";
import {
  readServiceStatus,
  type StatusChange,
  writeServiceStatus,
} from "../../service/service_status.ts";
import type { Io } from "../terminal/io.ts";

const MOUNT_POLL_MS = SECOND_MS;

/**
 * Waits for the service's disks, and returns its command with an `Io` that reports its status. Only a
 * system unit can leave the waiting to its manager, and only for the disks that systemd mounts.
 *
 * @param args `--status-file FILE`, any number of `--await-mount FOLDER`, and the command.
 */
export async function startService(
  [, statusFile = "", ...rest]: readonly string[],
  io: Io,
): Promise<{ readonly command: readonly string[]; readonly io: Io }> {
  const warn = (text: string) => io.err(`${journalPrefix("warning", io.env)}${cleanText(text)}`);
  while (rest[0] === "--await-mount") {
    const [, mount = ""] = rest.splice(0, 2);
    for (let polls = 0; !await isMountPoint(mount); polls++) {
      if (polls === 0) {
        warn(
          `Waiting for ${mount} to be mounted. If that disk is gone, install the service again.`,
        );
      }
      await new Promise((resolve) => setTimeout(resolve, MOUNT_POLL_MS));
    }
  }
  // A full disk or a damaged file must not stop the service.
  const warnOfError = (error: unknown) =>
    void warn(`Cannot update the service's status: ${errorMessage(error)}`);
  let worker = (await readServiceStatus(statusFile).catch(warnOfError))?.worker;
  const reportService = ({ phase, ...change }: StatusChange) => {
    worker = change.worker ?? worker;
    try {
      writeServiceStatus(statusFile, { started_at_ms: performance.timeOrigin, phase, worker });
    } catch (error) {
      warnOfError(error);
    }
  };
  const reportServiceWorker = async (next: NonNullable<StatusChange["worker"]>): Promise<void> => {
    // The status keeps the earlier folder until then, in case this process is ended first.
    if (worker !== undefined && worker.folder !== next.folder) {
      await leaveFolder(worker.folder, next.folder, warn);
    }
    reportService({ phase: { type: "starting" }, worker: next });
  };
  return { command: rest, io: { ...io, reportService, reportServiceWorker } };
}

/** A worker does not reattach to the trainers in another folder, and `service install` may have exited. */
async function leaveFolder(from: string, to: string, warn: (text: string) => void): Promise<void> {
  const { endTrainersAfterMove } = await import("../../service/left_trainers.ts");
  const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
  try {
    await endTrainersAfterMove({ from, to }, { tell: warn, warn, pause });
  } catch (error) {
    warn(
      `Cannot check ${from} for running trainers: ${errorMessage(error)}. End any that are left.`,
    );
  }
}
