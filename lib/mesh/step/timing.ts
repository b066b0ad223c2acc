/** The durations that a mesh lives by, and what changing them costs. */

import type { Backoff } from "../../base/backoff.ts";
import { WORKERS_DEFAULT, WORKERS_MAX } from "../../base/limits.ts";

/** Durations in milliseconds, and counts. */
export interface MeshTiming {
  /** Between heartbeats. Higher: fewer bytes; lower: the dead are noticed sooner. */
  readonly heartbeatMs: number;
  /**
   * Between heartbeats on one link while there is nothing new. Higher: fewer messages; lower: a link that
   * carries words one way only is found sooner.
   */
  readonly turnMs: number;
  /**
   * Silence after which a worker is suspected. Higher: a frozen admin is replaced later; lower: a worker
   * that training holds up for 4 s, and that beat almost a heartbeat before, is taken for dead.
   */
  readonly quietMs: number;
  /** For a suspect to answer. Higher: fewer false deaths; lower: faster re-election. */
  readonly checkMs: number;
  /** For an elected admin to answer. */
  readonly verifyMs: number;
  /** For one attempt to connect, by attempt; the last holds for all later ones. */
  readonly dialMs: readonly number[];
  /** Between attempts to connect. */
  readonly redial: Backoff;
  /** Attempts to connect in flight at once. Higher: werift loses handshakes; lower: slower mesh. */
  readonly dialsInFlightMax: number;
  /** For an answer to a request for changes, before another peer is asked. */
  readonly fetchMs: number;
  /**
   * For which the dead still count in a majority. Shorter than the spread of detection times, the two
   * halves of a room would each shrink step by step and both find themselves a majority.
   */
  readonly deadVoterGraceMs: number;
  /** After which a dead worker that the server does not know either is forgotten. */
  readonly forgetMs: number;
  /** Added to the age of what one is told, so that hearsay cannot keep the dead alive. */
  readonly hearsayMs: number;
}

/** The durations of production (docs/design/mesh.md#failure-detection). */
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
 * Silence after which a link is over, in milliseconds. As long as for a death, and for the links whose turn
 * was last: whoever is held up for less is heard again on the same link.
 */
export function linkSilenceMs({ heartbeatMs, turnMs, quietMs, checkMs }: MeshTiming): number {
  return quietMs + checkMs + turnMs - heartbeatMs;
}

/**
 * The time limit of a dial in a room of that many `workers`, in milliseconds. Where a large room starts at once,
 * dials wait for each other, and to give them up early only adds to the load.
 */
export function dialLimitMs(baseMs: number, workers: number): number {
  return Math.max(baseMs, baseMs * Math.min(workers, WORKERS_MAX) / WORKERS_DEFAULT);
}

/**
 * Checks durations against each other.
 *
 * @throws {Error} Where the mesh could not work with them.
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
