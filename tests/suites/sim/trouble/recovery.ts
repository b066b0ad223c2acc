/**
 * Runs the quiet phase of a room: repairs all faults, and requires the room to converge in time.
 */

import type { Random } from "../../../../lib/base/random.ts";
import { unfitReason } from "../../../../lib/protocol/worker/fitness.ts";
import type { SimTime } from "../base/timeline.ts";
import { pending } from "../referee/convergence.ts";
import { Violation } from "../referee/violation.ts";
import type { Machine } from "../world/machine.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";

/** The time allowed to converge. Dead workers are forgotten within 75 s. */
const QUIET_MS = 100_000;
/** Extra time per waiting client, because a single remaining worker serves them in turn. */
const SERVED_MS = 15_000;
/** The time for a stopping worker to exit. */
const ENDING_MS = 200;
/**
 * How long convergence must last to count. A worker that was announced, but died before it was heard,
 * raises the quorum only after 5.5 s.
 */
const LASTING_MS = 7_000;

/**
 * Repairs the room, advances time until it has stably converged, and returns how long that took.
 *
 * @throws {Violation} If it takes too long.
 */
export function recover(world: World, random: Random): number {
  const startedAt = world.timeline.now;
  world.mend();
  for (const life of world.lives) life.falseReports.retract();
  // Let stopping workers exit first, so that an empty room is detected and restarted below.
  world.timeline.run(startedAt + ENDING_MS);
  for (const machine of world.machines) if (random.next() < 0.6) restart(world, machine);
  if (world.lives.length === 0) world.startAll();
  settleQueue(world);
  const waiting = world.queuers.filter(({ request }) => request !== undefined).length;
  const quietMs = QUIET_MS + SERVED_MS * waiting;
  let reason = pending(world);
  // Convergence can be temporary, because a dial, an expiry or a late close may still follow.
  let restingSince: SimTime | undefined;
  for (;;) {
    const now = world.timeline.now;
    reason = pending(world);
    restingSince = reason === undefined ? restingSince ?? now : undefined;
    if (restingSince !== undefined && now - restingSince >= LASTING_MS) {
      return restingSince - startedAt;
    }
    if (now - startedAt > quietMs) {
      throw new Violation(`No rest: ${reason ?? "it does not last"}`);
    }
    world.timeline.run(now + 250);
  }
}

/** Starts a worker, if it is dead, and changes its status while its registration is in flight. */
function restart(world: World, machine: Machine): void {
  const before = machine.life;
  world.start(machine);
  // In a room with jobs, only the jobs set a status.
  if (machine.life !== before && world.workshop === undefined) machine.life?.work("busy", null);
}

/** Makes every waiting client take its turn, or withdraw if no remaining worker fits its job. */
function settleQueue({ lives, queuers }: World): void {
  if (queuers.length === 0) return;
  for (const queuer of queuers) {
    queuer.wantsMore = false;
    queuer.idle(0);
    queuer.revive();
    const { request } = queuer;
    const fits = ({ unheld }: WorkerLife) =>
      request !== undefined &&
      unfitReason(unheld, request.needs) === undefined;
    if (!lives.some(fits)) queuer.withdraw();
  }
}
