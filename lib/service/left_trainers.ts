/** Ends the trainers that a service's worker has left running for a restart that will not come. */

import { join } from "node:path";
import { SECOND_MS } from "../base/time.ts";
import { JobArchive } from "../files/jobs/job_archive.ts";
import { ownEntries } from "../files/jobs/own_entries.ts";
import { within } from "../os/deadline.ts";
import { mayExistSync } from "../os/disk/existence.ts";
import { unlessMissing } from "../os/folder_content.ts";
import { asOwnerOf } from "../os/folder_owner.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { KILL_AFTER_MS } from "../worker/trainer/stop_timing.ts";
import { removeWarmProcess, WarmFolder } from "../worker/trainer/warm_process.ts";
import { isWorkerRunning } from "../worker/worker_folder.ts";

const POLL_MS = 100;
/** Task Scheduler returns before the process that it ends is gone. */
const WORKER_EXIT_MS = 5 * SECOND_MS;
/** A supervisor kills its trainer after `KILL_AFTER_MS`. The rest is for a busy machine. */
const TRAINER_EXIT_MS = KILL_AFTER_MS + 50 * SECOND_MS;
/** A share that hangs may be the reason for a move. */
const DISK_MS = 30 * SECOND_MS;

interface Caller {
  tell(sentence: string): void;
  warn(sentence: string): void;
  pause(ms: number): Promise<void>;
}

/** Ends the trainers in a worker's folder, unless another worker runs there and follows them. */
export async function endLeftTrainers(folder: string, caller: Caller): Promise<void> {
  using _owner = await asOwnerOf(folder);
  if (mayExistSync(folder)) await endTrainersIn(folder, caller);
}

/**
 * The same for a service whose own worker has moved to another folder.
 *
 * @throws {Error} If the earlier folder cannot be read.
 */
export async function endTrainersAfterMove(
  { from, to }: { readonly from: string; readonly to: string },
  caller: Caller,
): Promise<void> {
  const earlier = await within(
    unlessMissing(Deno.realPath(from)),
    DISK_MS,
    "Its disk does not respond",
  );
  if (earlier === undefined || earlier === await unlessMissing(Deno.realPath(to))) return;
  await endTrainersIn(from, caller);
}

async function endTrainersIn(folder: string, { tell, warn, pause }: Caller): Promise<void> {
  if (!await stops(() => isWorkerRunning(folder), WORKER_EXIT_MS, pause)) return;
  const live = [];
  for (const job of await new JobArchive(join(folder, "jobs"), join(folder, "parts")).all()) {
    if (!await job.run.isSupervised()) continue;
    live.push(job);
    // Replacing a cancellation would make the job run again.
    if (await job.run.stopRequest() !== "cancel") await job.run.writeStopRequest("quit");
  }
  for (const { jobId, run } of live) {
    const job = jobOfRunId(jobId);
    if (await stops(() => run.isSupervised(), TRAINER_EXIT_MS, pause)) {
      tell(`Ended the run of ${job}. To see where it continues: sleap-rtc why ${job}`);
    } else {
      const pid = (await run.trainer() ?? await run.supervisor())?.pid;
      warn(
        `The trainer of ${job} is still running as process ${pid}. End it, or restart the computer.`,
      );
    }
  }
  for (const path of await ownEntries(folder, "warm")) {
    await removeWarmProcess(new WarmFolder(path));
  }
}

async function stops(
  isRunning: () => Promise<boolean>,
  limitMs: number,
  pause: Caller["pause"],
): Promise<boolean> {
  for (let waitedMs = 0; await isRunning(); waitedMs += POLL_MS) {
    if (waitedMs >= limitMs) return false;
    await pause(POLL_MS);
  }
  return true;
}
