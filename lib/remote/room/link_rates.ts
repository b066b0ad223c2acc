/**
 * Computes each link's path, round-trip time and transfer rates from two samples of its counters.
 */

import type { PeerId } from "../../base/id.ts";
import { type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import type { LinkRow } from "../../protocol/link/watch_message.ts";

/** One sample of the links of a client and of the worker that it watches. */
export interface LinkSample {
  readonly at: Instant;
  /** The client. */
  readonly self: PeerId;
  /** The watched worker. */
  readonly worker: PeerId;
  /** The client's own link, as the client measures it. */
  readonly own: readonly LinkRow[];
  /** The worker's links, as the worker measures them. */
  readonly reported: readonly LinkRow[];
}

/** The statistics of one link. */
export interface LinkRates {
  readonly from: PeerId;
  readonly to: PeerId;
  /** The role of the remote peer. */
  readonly role: LinkRow["role"];
  readonly rtc: LinkRow["rtc"];
  readonly path: LinkRow["path"];
  readonly rttMs: number | undefined;
  /** Bytes per second to the remote peer. Unknown until the same link has been sampled twice. */
  readonly sentPerS: number | undefined;
  readonly receivedPerS: number | undefined;
}

/**
 * Returns the links in `after` with their rates since `before`: ours, then workers, then clients.
 */
export function linkRates(
  before: LinkSample | undefined,
  after: LinkSample,
): readonly LinkRates[] {
  const { self, worker, own, reported, at } = after;
  const comparable = before?.worker === worker ? before : undefined;
  const elapsedMs = comparable === undefined ? 0 : msBetween(comparable.at, at);
  const ratesOf = (from: PeerId, row: LinkRow, former: readonly LinkRow[]): LinkRates => {
    const earlier = former.find(({ peer_id }) => peer_id === row.peer_id);
    return {
      from,
      to: row.peer_id,
      role: row.role,
      rtc: row.rtc,
      path: row.path,
      rttMs: row.rtt_ms ?? undefined,
      sentPerS: rate(earlier?.bytes_sent, row.bytes_sent, elapsedMs),
      receivedPerS: rate(earlier?.bytes_received, row.bytes_received, elapsedMs),
    };
  };
  const others = reported
    // Our own link is already in `own`.
    .filter(({ peer_id }) => peer_id !== self)
    .map((row) => ratesOf(worker, row, comparable?.reported ?? []))
    .sort((one, other) => rank(one) - rank(other) || (one.to < other.to ? -1 : 1));
  return [...own.map((row) => ratesOf(self, row, comparable?.own ?? [])), ...others];
}

/** A counter that decreased belongs to a new link to the same peer, so the rate is unknown. */
function rate(before: number | undefined, after: number, elapsedMs: number): number | undefined {
  if (before === undefined || after < before || elapsedMs <= 0) return undefined;
  return (after - before) / elapsedMs * SECOND_MS;
}

function rank({ role }: LinkRates): number {
  return role === "worker" ? 0 : 1;
}
