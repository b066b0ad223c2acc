/** Checks that the duration of a refusal does not reveal whether a room exists. */

import { randomBytes } from "node:crypto";
import { newRoomId } from "../../../../signaling/identity/credential.ts";
import { median, rounded } from "../../../support/statistics.ts";
import type { Finding } from "../harness/finding.ts";
import type { ServerLab } from "../harness/server_lab.ts";

/** Initial requests that are not measured. */
const WARM_UP = 200;
/** The allowed deviation of the odds from 0.5. With 2,000 samples each, chance alone gives 0.02. */
const ADVANTAGE_MAX = 0.03;

/**
 * Sends `count` wrong tokens for an existing room and as many for unknown rooms, alternating, each
 * from a new address. `odds` is how often the existing room takes longer, 0.5 without a leak.
 */
export async function tellRoomsApart(server: ServerLab, count: number): Promise<Finding> {
  const { roomId } = await server.room();
  const known: number[] = [];
  const unknown: number[] = [];
  let asked = 0;
  const refusedMs = async (room_id: string) => {
    const address = `10.${asked >> 16 & 255}.${asked >> 8 & 255}.${asked++ & 255}`;
    const body = JSON.stringify({ room_id, token: randomBytes(16).toString("hex") });
    const startedAt = performance.now();
    const init = { method: "POST", headers: { "x-forwarded-for": address }, body };
    const response = await fetch(`${server.url}/discover-workers`, init);
    await response.arrayBuffer();
    const tookMs = performance.now() - startedAt;
    if (response.status !== 403) throw new Error(`Expected 403, got ${response.status}`);
    return tookMs;
  };
  for (let turn = -WARM_UP; turn < count; turn++) {
    const ofUnknown = await refusedMs(newRoomId(randomBytes));
    const ofKnown = await refusedMs(roomId);
    if (turn < 0) continue;
    unknown.push(ofUnknown);
    known.push(ofKnown);
  }
  const odds = oddsOf(known, unknown);
  const ok = Math.abs(odds - 0.5) <= ADVANTAGE_MAX;
  return {
    ok,
    count,
    known_p50_us: Math.round(median(known) * 1_000),
    unknown_p50_us: Math.round(median(unknown) * 1_000),
    odds: rounded(odds),
  };
}

/**
 * Returns the probability that a sample of `a` exceeds one of `b` (the normalized Mann-Whitney U).
 */
function oddsOf(a: readonly number[], b: readonly number[]): number {
  const ranked = [
    ...a.map((value) => ({ value, isA: true })),
    ...b.map((value) => ({ value, isA: false })),
  ]
    .sort((one, other) => one.value - other.value);
  let below = 0;
  let wins = 0;
  for (const { isA } of ranked) {
    if (isA) wins += below;
    else below++;
  }
  return wins / (a.length * b.length);
}
