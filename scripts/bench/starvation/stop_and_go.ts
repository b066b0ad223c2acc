/** Pauses real workers with SIGSTOP and SIGCONT, and counts how many are declared dead. */

import { setTimeout as pause } from "node:timers/promises";
import { SeededRandom } from "../../../lib/base/random.ts";
import { HOUR_MS } from "../../../lib/base/time.ts";
import type { Starvation } from "../../../tests/suites/sim/story/starvation.ts";
import type { MeshLab } from "../lab/mesh_lab.ts";

/** Time for the room to settle after forming, and after the last pause. */
const SETTLE_MS = 10_000;

/** Durations in milliseconds. */
export interface StopAndGo {
  readonly durationMs: number;
  /** Length of each pause. */
  readonly pauseMs: number;
  /** Mean time between the end of a worker's pause and its next one. */
  readonly everyMs: number;
}

/** Forms the room, pauses each worker at random, and finally freezes the admin permanently. */
export async function stopAndGo(
  lab: MeshLab,
  { durationMs, pauseMs, everyMs }: StopAndGo,
): Promise<Starvation> {
  await lab.form();
  await pause(SETTLE_MS);
  const random = new SeededRandom(lab.workers.length);
  const since = lab.now(lab.workers);
  const until = performance.now() + durationMs;
  let pauses = 0;
  await Promise.all(lab.workers.map(async ({ program }) => {
    for (;;) {
      await pause(2 * everyMs * random.next());
      if (performance.now() + pauseMs > until) return;
      pauses++;
      program.signal("SIGSTOP");
      await pause(pauseMs);
      program.signal("SIGCONT");
    }
  }));
  await pause(Math.max(0, until - performance.now()) + SETTLE_MS);
  const lines = [...since].flatMap(([{ program }, from]) => program.lines.slice(from));
  const elected = lines.filter(({ event }) => event === "admin_elected");
  return {
    workerHours: lab.workers.length * durationMs / HOUR_MS,
    pauses,
    falseDeaths: lines.filter(({ event }) => event === "peer_dead").length,
    reelections: new Set(elected.map(({ term }) => term)).size,
    replacedMs: await lab.replaceAdmin("freeze"),
  };
}
