/** Lets a share hang or fail during a training, which must run only once. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SECOND_MS } from "../../../lib/base/time.ts";
import { HANG_MS } from "../system/harness/condition.ts";
import { clusterTest, eventOf, formsWithShippedRuntime, setupsWith } from "./cluster.ts";

/** Several times the silence after which a worker counts as dead. */
const HANG_DURATION_MS = 15 * SECOND_MS;
/** Longer than the share caches attributes. */
const ERROR_DURATION_MS = 4 * SECOND_MS;

for (const form of formsWithShippedRuntime()) {
  const setup = { form, locks: "node-local" } as const;
  clusterTest("a worker with a local folder outlasts a hung home", setup, async (cluster) => {
    const { stage, share } = cluster;
    const worker = cluster.worker(
      await cluster.node("gpu1"),
      `--folder=${join(stage.folder, "ssd")}`,
    );
    await eventOf(worker, "ready");
    const finish = await cluster.training();
    await share.hang();
    // This one is on no node, so it has a home of its own.
    const newcomer = cluster.worker([], "--name=desk");
    await newcomer.line(
      ({ event, workers }) => event === "mesh_complete" && workers === 2,
      "its mesh",
      HANG_MS,
    );
    await sleep(HANG_DURATION_MS);
    await share.recover();
    await finish();
    deepEqual(newcomer.lines.filter(({ event }) => event === "peer_dead"), []);
  });
}

for (const setup of setupsWith(["node-local"])) {
  clusterTest("brief errors of its folder end no trainer", setup, async (cluster) => {
    await eventOf(cluster.worker(await cluster.node("gpu1")), "ready");
    const finish = await cluster.training();
    for (const error of ["EIO", "ESTALE"] as const) {
      await cluster.share.fail(error);
      await sleep(ERROR_DURATION_MS);
    }
    await cluster.share.recover();
    await finish();
  });
}
