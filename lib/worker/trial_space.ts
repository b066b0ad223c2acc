/** Keeps a worker's own cache from failing its self-test. */

import { QUOTA_ADVICE } from "../base/disk_shortage.ts";
import { shortageOf } from "../os/disk_space.ts";
import type { StorageCleaner } from "./jobs/storage_cleaner.ts";
import type { TrialResult } from "./trainer/trainer_trial.ts";

/**
 * Runs a self-test. If it lacks disk space, frees some and runs it once more.
 *
 * @throws {Error} If `test` throws for another reason than the space.
 */
export async function testWithSpace(
  cleaner: Pick<StorageCleaner, "cleanAfter">,
  test: () => Promise<TrialResult>,
): Promise<TrialResult> {
  const result = await test().catch(explainShortage);
  const error = result.state === "fails" ? result.reason : result.lastError;
  if (error === undefined || await cleaner.cleanAfter(error) === undefined) return result;
  return await test().catch(explainShortage);
}

function explainShortage(error: unknown): TrialResult {
  const shortage = shortageOf(error);
  if (shortage === undefined) throw error;
  const reason = shortage === "quota"
    ? `Disk quota exceeded: ${QUOTA_ADVICE}`
    : "No space left on device: free some space on the worker's disk";
  return { state: "fails", reason };
}
