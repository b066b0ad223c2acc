/** Runs a pool on a real Slurm, and one scenario on stand-ins that need no root. */

import { join } from "node:path";
import type { Line } from "../../../../lib/demo/lab/program.ts";
import { needsRoot } from "../../../requirements.ts";
import { fullSizeTest, report } from "../../../support/test_size.ts";
import { ClusterLab } from "../harness/cluster_lab.ts";
import { withRealSlurm } from "../harness/slurm/real_slurm.ts";
import { onStage } from "../harness/stage.ts";
import { standInSlurm } from "../harness/stand_in_slurm.ts";
import { BIN } from "../harness/tested_program.ts";
import {
  absentLaptops,
  failingStarts,
  overnightTraining,
  pendingWorker,
  refusedSubmission,
} from "./life.ts";
import { loseWorker, tenTrainings } from "./loss.ts";
import { PoolLab, type PoolLabOptions } from "./pool_lab.ts";

type Scenario = (lab: PoolLab) => Promise<Line>;

const NODES = 4;

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  "a refused submission is reported in Slurm's words": refusedSubmission,
  "why shows Slurm's estimate, and a stop cancels pending workers": pendingWorker,
  "a training resumes after scancel": (lab) =>
    loseWorker(lab, { strike: ({ id }) => lab.slurm("scancel", id) }),
};

const FULL_SIZE_SCENARIOS: Readonly<Record<string, Scenario>> = {
  "three failed starts pause the pool": failingStarts,
  "results outlive the pool, the laptop and the worker": overnightTraining,
  "jobs finish and move while their laptops are away": absentLaptops,
  "a training resumes after the time limit": (lab) => loseWorker(lab, { flags: { time: "1m" } }),
  "a training resumes after SIGKILL": (lab) =>
    loseWorker(lab, {
      async strike({ id }, pool) {
        await lab.slurm("scancel", "--signal=KILL", "--batch", id);
        await lab.event(pool, "forgotten", /slurm-1/);
      },
    }),
  "a training resumes after a requeue": (lab) =>
    loseWorker(lab, { strike: ({ id }) => lab.slurm("scontrol", "requeue", id) }),
  "a training resumes after preemption": (lab) => preempt(lab, "scavenge"),
  "a training resumes after preemption with a grace time": (lab) => preempt(lab, "grace"),
};

function preempt(lab: PoolLab, partition: string): Promise<Line> {
  return loseWorker(lab, { sbatch: ["-p", partition], strike: (job) => lab.preempt(job) });
}

function onRealSlurm(
  scenario: Scenario,
  options: Pick<PoolLabOptions, "server"> = {},
): Promise<void> {
  return withRealSlurm(NODES, (slurmEnv) =>
    onStage("auto", async (stage) => {
      await using lab = await PoolLab.open(stage, { slurmEnv, ...options });
      report(await scenario(lab));
    }));
}

Deno.test("pool: starts a worker, is restarted, and serves the results after the worker has left", () =>
  onStage("auto", async (stage) => {
    const { env } = await standInSlurm(join(stage.folder, "slurm"));
    await using lab = await PoolLab.open(stage, { slurmEnv: env });
    await overnightTraining(lab);
  }));

for (const [name, scenario] of Object.entries(SCENARIOS)) {
  Deno.test(needsRoot(`pool on Slurm: ${name}`, "slurm"), () => onRealSlurm(scenario));
}
for (const [name, scenario] of Object.entries(FULL_SIZE_SCENARIOS)) {
  fullSizeTest(needsRoot(`pool on Slurm: ${name}`, "slurm"), () => onRealSlurm(scenario));
}

fullSizeTest(
  needsRoot(
    "pool on Slurm: ten trainings survive preemption and a rolling update",
    "slurm",
    "redis",
    "haproxy",
  ),
  async () => {
    await using cluster = await ClusterLab.start({ bin: BIN });
    const faults = { partition: "scavenge", roll: () => cluster.roll() };
    await onRealSlurm((lab) => tenTrainings(lab, faults), { server: cluster.url });
  },
);
