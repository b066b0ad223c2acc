/** Keeps two commands on this computer from submitting the same job, videos or exports at once. */

import { join, resolve } from "node:path";
import { CACHE_FOLDER } from "../../files/stamped_cache.ts";
import { sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { delay } from "../../os/pause.ts";
import { tryLockFile } from "../../os/platform/file_lock.ts";
import type { BatchPlan } from "../../planning/job_plan.ts";
import type { RoomOptions } from "../connection/job_context.ts";

const POLL_MS = 200;

/**
 * Locks the batch's destination. A resumed batch waits for its turn, and then finds the other
 * command's tasks. A new batch does not wait, because its scan refuses work that has begun.
 *
 * @throws The signal's reason, if it is aborted.
 */
export function lockBatch(
  { files: [first = ""], description: { output, resume }, context }: BatchPlan,
  options: Pick<RoomOptions, "jobsFolder" | "signal">,
): Promise<Disposable | undefined> {
  const tell = () => context.tell("Waiting until another command has submitted the same batch");
  return waitForLock(
    [resolve(first), output && resolve(output)],
    options,
    resume ? tell : undefined,
  );
}

/**
 * Takes the lock that `names` identify. Returns `undefined` if the disk cannot hold one.
 *
 * @param onWait Called once before waiting for another command's lock. If it is `undefined`, the
 *   function does not wait, and returns `undefined`.
 * @throws The signal's reason, if it is aborted.
 */
export async function waitForLock(
  names: readonly (string | undefined)[],
  { jobsFolder, signal }: Pick<RoomOptions, "jobsFolder" | "signal">,
  onWait: (() => void) | undefined,
): Promise<Disposable | undefined> {
  const key = new TextEncoder().encode(JSON.stringify(names));
  const folder = join(jobsFolder, CACHE_FOLDER);
  const path = join(folder, `batch.${sha256OfBytes(key).slice(0, 32)}.lock`);
  for (let attempt = 0;; attempt++) {
    try {
      await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
      const lock = await tryLockFile(path, { isOptional: true });
      if (lock !== undefined || onWait === undefined) return lock;
    } catch {
      // A finished batch can be reported on a full disk. A submission reports that disk itself.
      return undefined;
    }
    if (attempt === 0) onWait();
    await delay(POLL_MS, signal);
  }
}
