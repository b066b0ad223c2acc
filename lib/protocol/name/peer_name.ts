/**
 * What people call peers: `small` for `small-x7kq2mzaopx7kq2mzaop`. An id ends in the digest of a key, which
 * nobody types or reads, and of which a few characters matter where two peers have one name.
 */

import type { PeerId } from "../../base/id.ts";
import { bindingIn, labelOf, PEER_NAME_LENGTH_MAX } from "./identity.ts";
import { decodeNames, isReadableName, matchNames } from "./name_encoding.ts";

/** What a client's session adds to its machine's name, so that two commands are two peers. */
const SESSION_MARK = /-[a-z2-7]{4}$/;

/** A worker's id, or its entry, which also has the characters that the id lost. */
export type NamedPeer = PeerId | {
  readonly peer_id: PeerId;
  readonly metadata: { readonly properties: Readonly<Record<string, unknown>> };
};

/** The name that a worker was given. The one in its entry counts only if it fits the id. */
export function workerName(worker: NamedPeer): string {
  return statedName(worker) ?? decodeNames(labelIn(worker));
}

function statedName(worker: NamedPeer): string | undefined {
  const name = typeof worker === "string" ? undefined : worker.metadata.properties["worker_name"];
  if (typeof name !== "string" || name.length > PEER_NAME_LENGTH_MAX) return undefined;
  return isReadableName(name) && labelOf(name) === labelIn(worker) ? name : undefined;
}

function idOf(peer: NamedPeer): PeerId {
  return typeof peer === "string" ? peer : peer.peer_id;
}

/** Names a worker in a command that people may paste into a shell: it never needs quotes. */
export function workerArgument(peerId: PeerId): string {
  const label = labelIn(peerId);
  return decodeNames(label) === label ? label : peerId;
}

function labelIn(peer: NamedPeer): string {
  const peerId = idOf(peer);
  return peerId.slice(0, peerId.length - bindingIn(peerId).length);
}

/** The machine that a client's command runs on. */
export function clientName(peerId: PeerId): string {
  const name = labelIn(peerId).replace(SESSION_MARK, "");
  // Clients never encode their names. One that does could print itself as `ann@laptop`.
  return decodeNames(name) === name ? name : `_${name}`;
}

/** Who asked for a job, as the worker found it that has the job or lets it wait. */
export interface JobClient {
  readonly client_id: PeerId;
  /** By which the client has proven to be in the room; absent where it has the room's own invite. */
  readonly pass?: { readonly name: string } | undefined;
}

/**
 * What to call who asked for a job: `ann@laptop`, by the name on the invite and that of the machine; by the
 * machine alone where that has the room's own invite. A machine can be called anything, but has no `@`.
 */
export function ownerName(
  { client_id, pass }: JobClient,
  machineOf: (peerId: PeerId) => string = clientName,
): string {
  const machine = machineOf(client_id);
  return pass === undefined ? machine : `${pass.name}@${machine}`;
}

/**
 * What to call each of `peers`: its name, and as much of its id as tells it apart where another key has a
 * peer of that name.
 *
 * @example
 * ```ts
 * import { isPeerId } from "../../base/id.ts";
 * const ids = ["small-abcdefghijabcdefghij", "gpu-abcdefghijabcdefghij", "gpu-klmnopqrstklmnopqrst"]
 *   .filter(isPeerId);
 * const called = ids.map(namesAmong(ids));
 * if (called.join() !== "small,gpu-abcd,gpu-klmn") throw new Error(called.join());
 * ```
 */
export function namesAmong(
  peers: Iterable<NamedPeer>,
  nameOf: (peerId: PeerId) => string = workerName,
): (peerId: PeerId) => string {
  const names = new Map(
    [...peers].map((peer) => [idOf(peer), statedName(peer) ?? nameOf(idOf(peer))]),
  );
  const keys = new Map<string, Set<string>>();
  for (const [peerId, name] of names) {
    keys.set(name, (keys.get(name) ?? new Set()).add(bindingIn(peerId)));
  }
  return (peerId) => {
    const name = names.get(peerId) ?? nameOf(peerId);
    const ends = [...keys.get(name) ?? []];
    if (ends.length < 2) return name;
    return `${name}${bindingIn(peerId).slice(0, lengthThatTellsApart(ends))}`;
  };
}

/** How much of each of `ends` differs from all others; at least a hyphen and four characters. */
function lengthThatTellsApart(ends: readonly string[]): number {
  let length = 5;
  while (new Set(ends.map((end) => end.slice(0, length))).size < ends.length) length++;
  return length;
}

/**
 * The workers among `peers` that `text` may mean: the one whose id it is, else those of that name and
 * those whose id begins with it, from their whole name on: `gpu-1` is not `gpu-10`. Both, so that nobody
 * takes another's jobs by the name of `small-x7kq`.
 */
export function workersNamed(text: string, peers: readonly NamedPeer[]): readonly PeerId[] {
  const exact = peers.map(idOf).filter((peerId) => peerId === text);
  if (exact.length > 0) return exact;
  const label = labelOf(text);
  const isAscii = /^\p{ASCII}*$/u.test(text);
  const found = peers.filter((peer) =>
    // 显卡1 and 工作站1 have the same label, so the stated name decides.
    (labelIn(peer) === label && (isAscii || (statedName(peer) ?? text) === text)) ||
    [labelIn(peer), workerName(peer)].some((name) =>
      text.length > name.length && (name + bindingIn(idOf(peer))).startsWith(text)
    )
  );
  if (found.length > 0) return found.map(idOf);
  const similar = matchNames(text, peers.map(workerName));
  return peers.filter((peer) => similar.includes(workerName(peer))).map(idOf);
}
