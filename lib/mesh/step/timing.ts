/** The mesh's timeouts and intervals, with the trade-off of each. */

import type { Backoff } from "../../base/backoff.ts";
import { WORKERS_DEFAULT, WORKERS_MAX } from "../../base/limits.ts";

/** Durations in milliseconds, and counts. */
export interface MeshTiming {
  /** The heartbeat interval. Higher: less traffic; lower: faster failure detection. */
  readonly heartbeatMs: number;
  /**
   * The longest gap between heartbeats on one idle link. Higher: fewer messages; lower: one-way
   * links are found sooner.
   */
  readonly turnMs: number;
  /**
   * Silence after which a worker is suspected. Higher: a frozen admin is replaced later; lower: a
   * worker that training stalls for 4 s, almost one interval after its last heartbeat, is declared
   * dead.
   */
  readonly quietMs: number;
  /**
   * How long a suspect has to refute the suspicion. Higher: fewer false deaths; lower: faster
   * re-election.
   */
  readonly checkMs: number;
  /** How long an election's winner has to answer `admin_verify`. */
  readonly verifyMs: number;
  /** The dial timeout for each attempt. The last applies to all later attempts. */
  readonly dialMs: readonly number[];
  /** The backoff between dial attempts. */
  readonly redial: Backoff;
  /**
   * Maximum concurrent dials. Higher: werift loses handshakes; lower: the mesh forms more slowly.
   */
  readonly dialsInFlightMax: number;
  /** The timeout for a state request, after which another peer is asked. */
  readonly fetchMs: number;
  /**
   * How long a dead worker still counts toward the quorum. If this were shorter than the spread of
   * detection times, both sides of a partition could shrink step by step and each keep a majority.
   */
  readonly deadVoterGraceMs: number;
  /** How long until a dead worker is forgotten, if the server does not list it either. */
  readonly forgetMs: number;
  /**
   * Added to the age of gossiped evidence at each hop, so that gossip cannot keep a dead worker
   * alive.
   */
  readonly hearsayMs: number;
}

/** The production values (docs/dev/mesh.md#failure-detection). */
export const MESH_TIMING: MeshTiming = {
  heartbeatMs: 1_000,
  turnMs: 3_000,
  quietMs: 4_500,
  checkMs: 1_000,
  verifyMs: 2_000,
  dialMs: [1_500, 3_000, 6_000],
  redial: { baseMs: 500, capMs: 10_000 },
  dialsInFlightMax: 3,
  fetchMs: 1_000,
  deadVoterGraceMs: 10_000,
  forgetMs: 60_000,
  hearsayMs: 100,
};

/**
 * Returns the silence after which a link is closed: the failure detection time plus the longest
 * extra wait in the heartbeat rotation. A worker that stalls for less keeps its links.
 */
export function linkSilenceMs({ heartbeatMs, turnMs, quietMs, checkMs }: MeshTiming): number {
  return quietMs + checkMs + turnMs - heartbeatMs;
}

/**
 * Scales a dial timeout with the room's size. When a large room starts at once, dials queue behind
 * each other, and timing out early only adds load.
 */
export function dialLimitMs(baseMs: number, workers: number): number {
  return Math.max(baseMs, baseMs * Math.min(workers, WORKERS_MAX) / WORKERS_DEFAULT);
}

/**
 * Checks that the timing values are consistent.
 *
 * @throws {Error} If the mesh could not work with them.
 */
export function validateTiming(timing: MeshTiming): MeshTiming {
  if (timing.heartbeatMs <= 0) {
    throw new Error(`heartbeatMs must be above 0, not ${timing.heartbeatMs}`);
  }
  if (timing.quietMs < 2 * timing.heartbeatMs) {
    throw new Error(
      `quietMs must be at least two heartbeats, not ${timing.quietMs}: one late heartbeat ` +
        "would mark a worker as offline",
    );
  }
  if (timing.turnMs < timing.heartbeatMs || timing.turnMs > timing.quietMs) {
    throw new Error(
      `turnMs must be from ${timing.heartbeatMs} (heartbeatMs) to ${timing.quietMs} ` +
        `(quietMs), not ${timing.turnMs}`,
    );
  }
  const verdictMs = timing.quietMs + timing.checkMs;
  if (timing.deadVoterGraceMs < verdictMs) {
    throw new Error(
      `deadVoterGraceMs must be at least ${verdictMs} (the time to detect a failure), not ` +
        `${timing.deadVoterGraceMs}`,
    );
  }
  if (timing.dialMs.length === 0 || timing.dialsInFlightMax < 1) {
    throw new Error("dialMs must not be empty, and dialsInFlightMax must be at least 1");
  }
  return timing;
}
