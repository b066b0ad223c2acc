/** Tests that a pool with no workers finishes submitted jobs. */

import { join } from "node:path";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { said } from "./harness/failover_scene.ts";
import { onStage } from "./harness/stage.ts";
import { standInSlurm } from "./harness/stand_in_slurm.ts";
import { computersOfOnePerson, Workload, workloadSize } from "./harness/workload.ts";

const WORKERS_MAX = 3;

Deno.test("e2e: an empty pool keeps jobs, grows for them, is restarted, and serves their results", () =>
  onStage("auto", async (stage) => {
    const workload = await Workload.create(stage, workloadSize());
    const slurm = await standInSlurm(join(stage.folder, "slurm"));
    const startPool = async () => {
      const limits = [`--max=${WORKERS_MAX}`, "--time=8h", "--idle=10s", "--gpu-memory=24000"];
      const args = ["pool", "slurm", "--json", ...limits, ...workload.trainer];
      const pool = stage.lab.start(args, slurm.env);
      await said(pool, "ready");
      return pool;
    };
    const first = await startPool();
    const [laptop, desktop] = await computersOfOnePerson(stage);
    const jobs = await workload.submitAndVanish(laptop, 1);

    await workload.awaitStarts(WORKERS_MAX);
    await workload.advanceTo(0.25);
    first.signal("SIGKILL");
    await stage.lab.restartServer();
    await startPool();

    await workload.advanceTo(1);
    await eventually("an empty pool", () => slurm.running().length === 0 || undefined, HANG_MS);
    await workload.assertFetchedOnce(desktop, jobs);
  }));
