/**
 * Ranks candidates for admin. The winner is a pure function of the live workers, so workers with
 * the same view agree without voting.
 */

import type { PeerId } from "../../base/id.ts";

/** A live worker, with what the ranking uses. */
export interface Candidate {
  readonly peerId: PeerId;
  readonly gpuMemoryMb: number;
}

/**
 * Orders candidates best first: GPU memory descending, then peer ID ascending
 * (docs/dev/mesh.md#elections). The queue uses the same order when two workers hold a slot for
 * one request.
 *
 * @example
 * ```ts
 * import { compareCandidates } from "./candidate.ts";
 * import { isPeerId } from "../../base/id.ts";
 * import { ok } from "node:assert/strict";
 * const [small, large] = ["w1", "w2"].filter(isPeerId);
 * if (small !== undefined && large !== undefined) {
 *   ok(compareCandidates({ peerId: large, gpuMemoryMb: 24_000 }, { peerId: small, gpuMemoryMb: 8_000 }) < 0);
 * }
 * ```
 */
export function compareCandidates(one: Candidate, other: Candidate): number {
  if (one.gpuMemoryMb !== other.gpuMemoryMb) return other.gpuMemoryMb - one.gpuMemoryMb;
  return one.peerId < other.peerId ? -1 : one.peerId > other.peerId ? 1 : 0;
}

/** Returns the best candidate, or `undefined` if there is none. */
export function electAdmin(candidates: readonly Candidate[]): PeerId | undefined {
  return candidates.toSorted(compareCandidates)[0]?.peerId;
}
