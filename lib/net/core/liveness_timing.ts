/**
 * The timeouts that decide whether a server, a link or a worker is alive, and the order that they
 * must have. docs/dev/liveness.md states the invariants that comments cite by number.
 */

import type { Backoff } from "../../base/backoff.ts";
import { SECOND_MS } from "../../base/time.ts";
import { MESH_TIMING } from "../../mesh/step/timing.ts";

/** Durations in milliseconds, a rate and a factor. */
export interface LivenessTiming {
  /**
   * Silence after which an idle worker pings the server. Higher: a dead socket is found later.
   * Lower: an idle worker costs more than 400 frames an hour.
   */
  readonly idleQuietMs: number;
  /** The same for a worker with a job. Higher: its owner waits longer after a network change. */
  readonly busyQuietMs: number;
  /** How long a ping may go unanswered. Lower: a busy server loses its workers. */
  readonly pingMs: number;
  /** The same after a failed dial or a change of address, which is evidence by itself. */
  readonly probeMs: number;
  /** The interval at which a peer reads its own addresses. Lower: more CPU time while idle. */
  readonly addressCheckMs: number;
  /** Silence after which an attempt to register is given up. Lower: it fails on a slow line. */
  readonly registerMs: number;
  /** Between attempts to register. A whole lab reconnects at once after the server restarts. */
  readonly reconnect: Backoff;
  /** Between rounds of calls to known ports. Both ends call, and the jitter separates them. */
  readonly redial: Backoff;
  /** Between a client's pings on a link. */
  readonly keepaliveMs: number;
  /** Silence after which a client closes a link. Lower: a stalled worker loses its clients. */
  readonly linkSilenceMs: number;
  /** The same if that worker's socket to the server has broken too, or the client's address has changed. */
  readonly suspectSilenceMs: number;
  /** Silence after which a link is shown as stalled, and no longer proves that a worker is alive. */
  readonly linkStallMs: number;
  /** The timeouts of a client's successive attempts to open a link. */
  readonly dialMs: readonly number[];
  /** How long a laptop waits for one worker's list of the room, before it asks elsewhere. */
  readonly listMs: number;
  /** A list that takes longer shows an outage of the laptop itself. */
  readonly viewGapMs: number;
  /** For how long a failed attempt is reason enough to give a worker up. */
  readonly freshMs: number;
  /** For how long the server may list a machine that has lost power. */
  readonly serverLagMs: number;
  /** After this time, a room that still lists a worker has not lost it. */
  readonly noticeMs: number;
  /** How long a command leaves a worker alone after a failed attempt. */
  readonly retryMs: number;
  /** How long a transfer or a reservation may go without a byte. */
  readonly transferStallMs: number;
  /** The default of `--failover-after`. Higher: a dead machine costs more time. */
  readonly failoverMs: number;
  /** The rate in bytes a second that keeps every link open (invariant 4). */
  readonly slowestBytesPerSecond: number;
  /** How many times longer a client waits for a dial or a list on a line that it knows to be slow. */
  readonly slowLineFactor: number;
  /** Between two lists of the room on such a line. Lower: they take much of it. */
  readonly slowListGapMs: number;
}

/** The largest unit that TLS delivers, and so the smallest that is sure to be noticed (RFC 8446). */
const TLS_RECORD_BYTES = 16 * 1024;

/** The production values. */
export const LIVENESS_TIMING: LivenessTiming = validateLiveness({
  idleQuietMs: 18_000,
  busyQuietMs: 4_000,
  pingMs: 5_000,
  probeMs: 3_000,
  addressCheckMs: 1_000,
  registerMs: 8_000,
  reconnect: { baseMs: 1_000, capMs: 10_000, floorMs: 500 },
  redial: { baseMs: 1_000, capMs: 10_000, floorMs: 100 },
  keepaliveMs: 1_000,
  linkSilenceMs: 10_000,
  suspectSilenceMs: 3_000,
  linkStallMs: 3_000,
  dialMs: [2_000, 3_000, 6_000],
  listMs: 2_000,
  viewGapMs: 8_000,
  freshMs: 2_000,
  serverLagMs: 70_000,
  noticeMs: 12_000,
  retryMs: 13_000,
  transferStallMs: 15_000,
  failoverMs: 30_000,
  slowestBytesPerSecond: 4_000,
  slowLineFactor: 3,
  slowListGapMs: 5_000,
});

/**
 * Returns the time within which a worker that can reach the server is registered (invariant 2). It
 * has either a dead socket to find, or a failed attempt and the longest pause to wait out. The new
 * registration is given a second.
 */
export function registeredWithinMs(timing: LivenessTiming): number {
  const { idleQuietMs, pingMs, registerMs, reconnect } = timing;
  return Math.max(idleQuietMs + pingMs + reconnect.baseMs, registerMs + reconnect.capMs) +
    SECOND_MS;
}

/** Returns the whole seconds that the slowest line needs for that many bytes, in milliseconds. */
export function slowestLineMs(bytes: number): number {
  return Math.floor(bytes / LIVENESS_TIMING.slowestBytesPerSecond) * SECOND_MS;
}

/**
 * Checks that the timeouts are in the order that the invariants need.
 *
 * @throws {Error} If two of them are not.
 */
export function validateLiveness(timing: LivenessTiming): LivenessTiming {
  const deathMs = MESH_TIMING.quietMs + MESH_TIMING.checkMs;
  const recordMs = TLS_RECORD_BYTES / timing.slowestBytesPerSecond * SECOND_MS;
  const durationsMs = {
    ...timing,
    "the time to register": registeredWithinMs(timing),
    "the mesh's failure detection": deathMs,
    "one TLS record on the slowest line": recordMs,
    "a list on a slow line": timing.slowLineFactor * timing.listMs,
    "a list from a second worker": 2 * timing.listMs,
  };
  const order = [
    ["the time to register", "failoverMs", "a job would move off a worker that is on its way back"],
    ["busyQuietMs", "idleQuietMs", "the time to register would not hold for a busy worker"],
    ["probeMs", "pingMs", "a doubt would not shorten the wait"],
    ["keepaliveMs", "linkStallMs", "an idle link would look stalled"],
    ["suspectSilenceMs", "linkSilenceMs", "a suspicion would not shorten the wait"],
    ["one TLS record on the slowest line", "linkSilenceMs", "a slow link would count as dead"],
    ["a list on a slow line", "viewGapMs", "a slow line would look like our own outage"],
    ["linkSilenceMs", "transferStallMs", "a dead link would be reported as a stalled transfer"],
    ["a list from a second worker", "viewGapMs", "a dead worker would look like our own outage"],
    ["the mesh's failure detection", "noticeMs", "a dead worker would count as still listed"],
    ["freshMs", "retryMs", "a worker would be given up for an attempt that is due again"],
    ["retryMs", "serverLagMs", "each attempt would hide a worker that the server still hears"],
    ["noticeMs", "retryMs", "a dead worker would be tried before the room has noticed"],
    ["retryMs", "failoverMs", "a job would move before its command has tried again"],
  ] as const;
  for (const [shorter, longer, harm] of order) {
    if (durationsMs[shorter] < durationsMs[longer]) continue;
    throw new Error(
      `${longer} must be above ${durationsMs[shorter]} (${shorter}), not ` +
        `${durationsMs[longer]}: ${harm}`,
    );
  }
  return timing;
}
