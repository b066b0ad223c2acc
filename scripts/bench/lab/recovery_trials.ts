/** The trials of `bench recovery`. Each causes one fault of the network, and times the recovery. */

import { setTimeout as delay } from "node:timers/promises";
import { MINUTE_MS, SECOND_MS } from "../../../lib/base/time.ts";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { SERVER_PLACE } from "../../../lib/demo/lab/site.ts";
import { HANG_MS } from "../../../tests/suites/system/harness/condition.ts";
import { isRegistration } from "../../../tests/suites/system/harness/network/registration.ts";
import { endsWith } from "../../../tests/suites/system/harness/stage.ts";
import { FILE_BYTES, LAPTOP, printedAtMs, type RecoveryLab } from "./recovery_lab.ts";

/** A recovery that takes longer has failed. */
const RECOVERY_MS_MAX = 2 * MINUTE_MS;
/** The server is off for each of these in turn, so that it returns at different points of a backoff. */
const REBOOT_SECONDS = [3, 10, 20, 40, 80];
/** Each round waits this much longer before its fault, to strike at another point between two pings. */
const PHASE_MS = 900;
/** For a job to get its backup, which is the worker that could take it over. */
const BACKUP_MS = 5 * SECOND_MS;
/** Longer than the room takes to move a job off a missing worker. */
const MOVE_MS = 45 * SECOND_MS;

/** The time of a recovery, with the number of runs if there was a job, or why there was none. */
export type Outcome = { readonly ms: number; readonly runs?: number } | {
  readonly failure: string;
};

/** One round of one measurement. */
export interface Trial {
  readonly workers: number;
  /** About how long it takes. */
  readonly expectedMs: number;
  /** Does the work that needs the CPU, and returns the rest, which mostly waits. */
  prepare(lab: RecoveryLab): Promise<() => Promise<Outcome>>;
}

/** Times from the server's ready line until both idle workers have registered. */
export function rebootTrial(round: number): Trial {
  const offMs = SECOND_MS * (REBOOT_SECONDS[(round - 1) % REBOOT_SECONDS.length] ?? 0);
  const measure = async (lab: RecoveryLab): Promise<Outcome> => {
    const room = lab.stage.lab;
    await lab.net.cutPower(SERVER_PLACE, () => room.killServer());
    await delay(offMs);
    await lab.net.plugIn(SERVER_PLACE);
    await room.restartServer();
    const outcome = await timeUntil(() => room.workers.every((one) => hasRegistered(one, lab, 0)));
    if ("failure" in outcome) return outcome;
    const { stdout } = await endsWith(lab.run("discover"), 0);
    const isListed = room.workers.every(({ peerId }) => stdout.includes(peerId));
    return isListed ? outcome : { failure: "discover lacks a worker" };
  };
  return {
    workers: 2,
    expectedMs: offMs + 20 * SECOND_MS,
    prepare: (lab) => Promise.resolve(() => measure(lab)),
  };
}

/** Times from the change until the worker has registered, and its command shows new output. */
export function addressTrial(round: number): Trial {
  return {
    workers: 2,
    expectedMs: BACKUP_MS + MOVE_MS,
    async prepare(lab) {
      const { command, worker } = await lab.trainUntilOutput();
      return async () => {
        await delay(BACKUP_MS + round * PHASE_MS);
        const from = lab.stage.lab.server.lines.length;
        lab.net.move(worker.name);
        const movedAtMs = Date.now();
        const isBack = () => hasRegistered(worker, lab, from) && hasOutput(command, movedAtMs);
        const [outcome] = await Promise.all([timeUntil(isBack, command), delay(MOVE_MS)]);
        return await finishJob(outcome, command, lab);
      };
    },
  };
}

/** Times from the end of the laptop's gap until its command shows output from after the gap. */
export function gapTrial(seconds: number, round: number): Trial {
  return {
    workers: 1,
    expectedMs: (seconds + 10) * SECOND_MS,
    async prepare(lab) {
      const { command } = await lab.trainUntilOutput();
      return async () => {
        await delay(round * PHASE_MS);
        await lab.net.unplug(LAPTOP);
        await delay(seconds * SECOND_MS);
        await lab.net.plugIn(LAPTOP);
        const backAtMs = Date.now();
        const outcome = await timeUntil(() => hasOutput(command, backAtMs), command);
        return await finishJob(outcome, command, lab);
      };
    },
  };
}

/** Times a whole training on a slow line. It may take twice as long as its two files need, and 30 s. */
export function lineTrial(kbitPerSecond: number): Trial {
  const filesMs = 2 * FILE_BYTES * 8 / kbitPerSecond;
  return {
    workers: 1,
    expectedMs: filesMs,
    async prepare(lab) {
      await lab.release();
      await lab.net.limitRate(LAPTOP, kbitPerSecond);
      const command = await lab.train();
      return async () => {
        const isDone = () => command.lines.some(({ event }) => event === "done");
        const outcome = await timeUntil(isDone, command, 2 * filesMs + 30 * SECOND_MS);
        if ("failure" in outcome) return outcome;
        await lab.assertDelivered();
        return { ...outcome, runs: lab.starts };
      };
    },
  };
}

/** A recovery counts only if the same command then delivers the model. */
async function finishJob(outcome: Outcome, command: Program, lab: RecoveryLab): Promise<Outcome> {
  if ("failure" in outcome) return outcome;
  await lab.release();
  const { code } = await command.exited(HANG_MS);
  if (code !== 0) return { failure: `exit code ${code}` };
  await lab.assertDelivered();
  return { ...outcome, runs: lab.starts };
}

/** Fails if `command` reports an error first. */
async function timeUntil(
  holds: () => boolean,
  command?: Program,
  limitMs = RECOVERY_MS_MAX,
): Promise<Outcome> {
  const startedAt = performance.now();
  for (;; await delay(100)) {
    const ms = Math.round(performance.now() - startedAt);
    if (holds()) return { ms };
    const error = command?.lines.findLast(({ event }) => event === "error");
    if (error !== undefined) {
      return { failure: `exit code ${error["exit_code"]}: ${error["message"]}` };
    }
    if (ms > limitMs) return { failure: `over ${limitMs / SECOND_MS} s` };
  }
}

function hasRegistered({ peerId }: LabWorker, lab: RecoveryLab, fromLine: number): boolean {
  return lab.stage.lab.server.lines.slice(fromLine).some((line) => isRegistration(line, peerId));
}

function hasOutput({ lines }: Program, sinceMs: number): boolean {
  return lines.some((line) => (printedAtMs(line) ?? 0) > sinceMs);
}
