/** Delivers the owner's member removals directly to a worker, in case the server withholds them. */

import type { PeerId } from "../../base/id.ts";
import type { Removal } from "../../protocol/member/removal.ts";
import { type LinkedOptions, LinkedSession } from "./linked_session.ts";
import { withAnyWorker } from "./worker_request.ts";

/**
 * Sends `removals` to one worker, which forwards them to its peers. Returns that worker, or
 * `undefined` if none is alive.
 *
 * @throws {Failure} If the server refuses, or no worker is reachable.
 * @throws The signal's reason, if it is aborted.
 */
export async function sendRemovals(
  removals: readonly Removal[],
  options: LinkedOptions,
): Promise<PeerId | undefined> {
  await using linked = await LinkedSession.open({ ...options, needsServer: true });
  // Apply them locally first, so that the recipient cannot be a removed worker.
  linked.session.membership.learn(removals);
  return await withAnyWorker(linked, options, async (link) => {
    link.say({ type: "members_removed", removals: [...removals] });
    // Messages on a link are ordered, so this reply acknowledges the removals.
    await link.discover({});
    return link.worker;
  });
}
