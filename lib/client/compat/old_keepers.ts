/**
 * Sends requests to workers of earlier releases that back up a job and restart it by themselves.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { claimsAbout } from "../../protocol/job/run_claim.ts";
import { isCapable } from "../../protocol/worker/capability.ts";

/** Asks each such worker to cancel or restart a task. Returns those that agreed. */
export async function askOldKeepers(
  id: JobId,
  action: "cancel" | "restart",
  keeper: LocalKeeper,
  signal: AbortSignal,
): Promise<PeerId[]> {
  const signature = keeper.store.header(id)?.signature ?? "";
  const keepers = keeper.list.workers.filter((worker) =>
    worker.alive && !isCapable(worker.metadata, "tasks") &&
    claimsAbout({ job_id: id, signature }, worker).some(({ state }) => state === "kept")
  ).map(({ peer_id }) => peer_id);
  const answers = await Promise.allSettled(keepers.map((worker) =>
    keeper.sessions.withLink(
      worker,
      signal,
      (link) => link.ask({ type: "copy_wish", job_id: id, wish: action }, "copy_done"),
    )
  ));
  signal.throwIfAborted();
  return keepers.filter((_, index) => answers[index]?.status === "fulfilled");
}
