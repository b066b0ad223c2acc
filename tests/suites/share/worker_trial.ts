/** Runs workers and a pool on nodes that share a home folder. */

import { doesNotMatch, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { EXIT } from "../../../lib/cli/terminal/exit_code.ts";
import { HANG_MS } from "../system/harness/condition.ts";
import { endsWith } from "../system/harness/stage.ts";
import { standInSlurm } from "../system/harness/stand_in_slurm.ts";
import { PoolLab } from "../system/pool/pool_lab.ts";
import { type Cluster, clusterTest, eventOf, setupsWith } from "./cluster.ts";

const REFUSAL = /A worker on gpu1 is using .*scratch\. Give each node its own --folder/;
const WAIT = /to see whether gpu1 still uses/;

function scratch({ share }: Cluster): string {
  return `--folder=${join(share.mountPoint, "scratch")}`;
}

for (const setup of setupsWith(["shared", "node-local", "missing"])) {
  clusterTest("nodes share a home, but no folder", setup, async (cluster) => {
    const gpu1 = await cluster.node("gpu1");
    const gpu2 = await cluster.node("gpu2");
    const gpu3 = await cluster.node("gpu3");
    const owner = cluster.worker(gpu1, scratch(cluster));
    for (const worker of [owner, cluster.worker(gpu2)]) {
      await eventOf(worker, "ready");
      await cluster.assertNothingMapped(worker.pid);
    }
    const finish = await cluster.training("--worker=gpu1");
    match((await endsWith(cluster.worker(gpu3, scratch(cluster)), EXIT.usage)).stderr, REFUSAL);
    await endsWith(cluster.start(gpu3, ["clean", scratch(cluster)]), EXIT.ok);
    await finish();
    await owner.end(HANG_MS);
    const next = cluster.worker(gpu3, scratch(cluster));
    await eventOf(next, "ready");
    doesNotMatch(next.text.stderr, WAIT);
  });
}

const PIP = { form: "pip", locks: "node-local" } as const;

clusterTest("a job keeps the folder for its killed worker", PIP, async (cluster) => {
  const gpu1 = await cluster.node("gpu1");
  const killed = cluster.worker(gpu1, scratch(cluster));
  await eventOf(killed, "ready");
  const finish = await cluster.training("--reattach=600");
  killed.signal("SIGKILL");
  const second = cluster.worker(await cluster.node("gpu2"), scratch(cluster));
  match((await endsWith(second, EXIT.usage)).stderr, REFUSAL);
  const restarted = cluster.worker(gpu1, scratch(cluster));
  await finish();
  doesNotMatch(restarted.text.stderr, WAIT);
});

clusterTest("a frozen node loses its folder, and stops when it wakes", PIP, async (cluster) => {
  const frozen = cluster.worker(await cluster.node("gpu1"), scratch(cluster));
  await eventOf(frozen, "ready");
  frozen.signal("SIGSTOP");
  const gpu2 = await cluster.node("gpu2");
  const impatient = cluster.worker(gpu2, scratch(cluster));
  await impatient.line((line) => WAIT.test(JSON.stringify(line)), "that it waits", HANG_MS);
  impatient.signal("SIGINT");
  await endsWith(impatient, EXIT.interrupted);
  await eventOf(cluster.worker(gpu2, scratch(cluster)), "ready");
  frozen.signal("SIGCONT");
  match((await endsWith(frozen, EXIT.usage)).stderr, /A worker on gpu2 took over/);
});

clusterTest("a pool's worker trains on another node", PIP, async (cluster) => {
  const { stage, bin } = cluster;
  const slurm = await standInSlurm(join(stage.folder, "slurm"), await cluster.node("gpu1"));
  const login = { bin, within: await cluster.node("login") };
  await using lab = await PoolLab.open(stage, { slurmEnv: slurm.env, login });
  await lab.pool();
  const train = lab.train();
  const { job_id } = await lab.event(train, "started");
  const workers = slurm.running();
  equal(workers.length, 1);
  for (const pid of workers) await cluster.assertNothingMapped(pid);
  await train.end();
  await lab.release();
  await lab.emptied();
  await lab.exit(lab.run("results", String(job_id), "--output", "fetched"));
});
