/** Finds the clients that are connected to a room's workers without being registered with its server. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { PresentMembers } from "../../protocol/member/computer.ts";
import type { MemberList, RoomMembers } from "../../protocol/member/member_list.ts";
import { ownsPeerId, type PublicKey } from "../../protocol/name/identity.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { type LinkedOptions, LinkedSession } from "./linked_session.ts";
import { WorkerClient } from "./worker_client.ts";

/** How long the workers have to answer. Higher: an unreachable one delays a removal more. */
const ANSWER_MS = 5 * SECOND_MS;

/**
 * Adds the clients of each worker to the peers that the server lists. Warns of workers that do not
 * answer.
 *
 * @throws The signal's reason, if it is aborted.
 */
export async function addLinkedClients(
  members: RoomMembers,
  options: LinkedOptions,
): Promise<PresentMembers> {
  const workers = members.present.filter(({ role }) => role === "worker").map((one) => one.peer_id);
  const answers = await askForClients(workers, options);
  const silent = workers.filter((_, index) => answers[index] === undefined).map(workerName);
  if (silent.length > 0) {
    options.log.write("warning", `Cannot list the computers connected to ${silent.join(", ")}.`);
  }
  const clients = new Set(answers.flatMap((answer) => answer ?? []));
  for (const { peer_id } of members.present) clients.delete(peer_id);
  const linked = [...clients].map((peer_id) => (
    { peer_id, role: "client", member_key: latestInvite(peer_id, members) } as const
  ));
  return { ...members, present: [...members.present, ...linked] };
}

/** Returns each worker's other clients, or nothing for a worker that does not answer. */
async function askForClients(
  workers: readonly PeerId[],
  given: LinkedOptions,
): Promise<readonly (PeerId[] | undefined)[]> {
  const signal = AbortSignal.any([given.signal, AbortSignal.timeout(ANSWER_MS)]);
  const options = { ...given, signal, needsServer: true, callsPort: true };
  const unanswered = (error: unknown): undefined => {
    given.signal.throwIfAborted();
    if (!(error instanceof Failure) && !signal.aborted) throw error;
  };
  await using linked = await LinkedSession.open(options).catch(unanswered);
  if (linked === undefined) return [];
  const { session, backend } = linked;
  const ask = async (worker: PeerId) => {
    await using client = await WorkerClient.open(worker, { session, backend, options });
    const { links } = await client.ask({ type: "link_query" }, "link_report");
    return links.filter(({ role, peer_id }) => role === "client" && peer_id !== session.peerId)
      .map(({ peer_id }) => peer_id);
  };
  return await Promise.all(workers.map((worker) => ask(worker).catch(unanswered)));
}

/** A computer that has joined with several invites uses the last. */
function latestInvite(client: PeerId, { passes }: MemberList): PublicKey | undefined {
  const joins = passes.flatMap(({ pass, machines }) =>
    machines.filter(({ key }) => ownsPeerId(key, client)).map(({ since }) => ({ pass, since }))
  );
  return joins.toSorted((one, other) => one.since - other.since).at(-1)?.pass.key;
}
