/**
 * Display names of peers, such as `small` for `small-x7kq2mzaopx7kq2mzaop`. The key digest is
 * hidden, except for a few characters when two peers share a name.
 */

import type { PeerId } from "../../base/id.ts";
import { bindingIn, labelOf, PEER_NAME_LENGTH_MAX } from "./identity.ts";
import { decodeNames, isReadableName, matchNames } from "../../text/name_encoding.ts";

/**
 * The suffix that each client session adds to its machine's name, so that concurrent commands are
 * distinct peers.
 */
const SESSION_MARK = /-[a-z2-7]{4}$/;

/** A worker's ID, or its entry, which also has its name in the original spelling. */
export type NamedPeer = PeerId | {
  readonly peer_id: PeerId;
  readonly metadata: { readonly properties: Readonly<Record<string, unknown>> };
};

/** Returns a worker's display name. The name in its entry is used only if it matches the ID. */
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

/** The name that {@linkcode clientName} gives the commands of the host `hostname`. */
export function hostLabel(hostname: string): string {
  return labelOf(hostname.slice(0, 24));
}

/** The machine that a client's command runs on. */
export function clientName(peerId: PeerId): string {
  const name = labelIn(peerId).replace(SESSION_MARK, "");
  // Clients never encode their names. One that does could print itself as `ann@laptop`.
  return decodeNames(name) === name ? name : `_${name}`;
}

/** Like {@linkcode clientName}, but `undefined` if the host name has left nothing but the session's mark. */
export function hostIn(peerId: PeerId): string | undefined {
  return SESSION_MARK.test(labelIn(peerId)) ? clientName(peerId) : undefined;
}

/** The submitter of a job, as verified by the worker that runs or queues it. */
export interface JobClient {
  readonly client_id: PeerId;
  /** The pass that the client proved in its handshake. Absent for the owner's invite. */
  readonly pass?: { readonly name: string } | undefined;
}

/**
 * Returns a function that names each of `peers`. If peers with different keys share a name, it
 * appends enough of the binding to distinguish them.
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
    const bindings = [...keys.get(name) ?? []];
    if (bindings.length < 2) return name;
    return `${name}${bindingIn(peerId).slice(0, uniquePrefixLength(bindings))}`;
  };
}

/**
 * Returns the shortest prefix length that makes `ends` unique, and at least a hyphen and four
 * characters.
 */
function uniquePrefixLength(bindings: readonly string[]): number {
  let length = 5;
  while (new Set(bindings.map((end) => end.slice(0, length))).size < bindings.length) length++;
  return length;
}

/**
 * Resolves a worker name that a user typed. An exact ID wins. Otherwise it matches both workers
 * with that name and IDs that start with it and include their whole name, so `gpu-1` does not match
 * `gpu-10`. Returning both stops a worker named `small-x7kq` from capturing another's jobs.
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
