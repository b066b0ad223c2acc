/** Tests that a leaving worker with an only copy waits for a replacement that is still joining. */

import { deepEqual } from "node:assert/strict";
import { addMs } from "../../lib/base/time.ts";
import { systemClock } from "../../lib/os/clock.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { selfOf } from "../net/link/hello_self.ts";
import { withFolder } from "../support/condition.ts";
import { keeper } from "./core/tasks.ts";
import { KeeperScene } from "./keeper_scene.ts";

Deno.test("handover: it waits briefly for the notice of a newcomer, and longer for its link", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    await scene.offer(selfOf("laptop", "a", "client"), jobIdSchema.parse("job-first0000000"));
    const { now } = systemClock;
    using cleanup = new DisposableStack();
    cleanup.defer(() => Object.assign(systemClock, { now }));
    const leftAt = now();
    const pendingAfter = async (elapsedMs: number) => {
      Object.assign(systemClock, { now: () => addMs(leftAt, elapsedMs) });
      if (elapsedMs === 0) scene.keeper.leave("retirement");
      return (await scene.keeper.handovers()).map(({ isPending }) => isPending);
    };
    scene.liveness.set(keeper("gone").peer_id, "dead");
    deepEqual(await pendingAfter(0), [true]);
    deepEqual(await pendingAfter(500), [false]);
    scene.liveness.set(keeper("new").peer_id, "unknown");
    deepEqual(await pendingAfter(1_000), [true]);
    deepEqual(await pendingAfter(20_900), [true]);
    deepEqual(await pendingAfter(21_100), [false]);
    // Another one joins just as a long job ends.
    scene.liveness.set(keeper("later").peer_id, "unknown");
    deepEqual(await pendingAfter(3_600_000), [true]);
    scene.liveness.set(keeper("later").peer_id, "dead");
    deepEqual(await pendingAfter(3_606_000), [true]);
    scene.liveness.set(keeper("later").peer_id, "left");
    deepEqual(await pendingAfter(3_607_000), [false]);
  }));
