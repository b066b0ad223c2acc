/** Keeps other nodes out of a worker's folder while a job runs there, even without its worker. */

import { basename, dirname } from "node:path";
import { SILENT_LOG } from "../../base/log.ts";
import type { RunFolder } from "../../files/jobs/run_folder.ts";
import { FolderClaim, keepRenewing } from "../../os/folder_claim.ts";

/** Returns `undefined` for a self-test or a standby, whose loss costs no work. */
export function renewClaimDuring(run: RunFolder): Disposable | undefined {
  const jobs = dirname(dirname(run.path));
  if (basename(jobs) !== "jobs") return undefined;
  let claim: FolderClaim | undefined;
  // A supervisor has no log. Its worker renews the same claim, and reports the failures.
  return keepRenewing(async () => {
    claim ??= await FolderClaim.of(dirname(jobs));
    await claim.renew();
  }, SILENT_LOG);
}
