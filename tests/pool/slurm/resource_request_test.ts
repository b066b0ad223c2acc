/** Tests which CPUs and memory a pool requests at different sites. */

import { deepEqual, equal, match } from "node:assert/strict";
import {
  parsePlacement,
  type ResourceInfo,
  resourceOptions,
  smallAllocationWarning,
} from "../../../lib/pool/slurm/resource_request.ts";

const SITE: ResourceInfo = {
  options: ["--gres", "gpu:1", "--mem-bind=local", "--constraint=a100"],
  environment: { SBATCH_ACCOUNT: "lab", SBATCH_MEM_PER_NODE: "" },
  gpus: 1,
  cpus: 1,
  partition: "MaxCPUsPerNode=UNLIMITED JobDefaults=(null) DefMemPerNode=UNLIMITED",
  config: "DefMemPerCPU            = 1000\nMaxMemPerNode           = UNLIMITED",
  nodes: "64|512000|gpu:a100:4(S:0-1)\n",
};
const CPUS = "--cpus-per-task=4";
const MEMORY = "--mem=16384M";

const CASES: [string, Partial<ResourceInfo>, string[]][] = [
  ["small defaults", {}, [CPUS, MEMORY]],
  ["a core with two threads", { cpus: 2 }, [CPUS, MEMORY]],
  ["two GPUs", { gpus: 2 }, ["--cpus-per-task=8", "--mem=32768M"]],
  ["the user's -c", { options: ["-c1"] }, [MEMORY]],
  ["the user's --cpus-per-gpu", { options: ["--cpus-per-gpu", "8"], cpus: 8 }, [MEMORY]],
  ["a whole node", { options: ["--exclusive"], cpus: 64 }, []],
  ["the user's --mem", { options: ["--mem", "2G"] }, [CPUS]],
  ["the user's --mem-per-gpu", { options: ["--mem-per-gpu=2G"] }, [CPUS]],
  ["variables", { environment: { SBATCH_CPUS_PER_GPU: "1", SBATCH_MEM_PER_CPU: "1G" } }, []],
  ["DefCpuPerGPU", { partition: "JobDefaults=DefCpuPerGPU=2", cpus: 2 }, [MEMORY]],
  ["DefMemPerGPU", { partition: "JobDefaults=DefMemPerGPU=8000" }, [CPUS]],
  ["both for the cluster", { config: "JobDefaults = DefCpuPerGPU=2,DefMemPerGPU=8000" }, []],
  ["a site's plugin", { cpus: 16 }, []],
  ["no default memory", { config: "DefMemPerNode = UNLIMITED" }, [CPUS]],
  ["enough memory per CPU", { partition: "DefMemPerCPU=5000" }, [CPUS]],
  ["enough memory per node", { partition: "DefMemPerNode=64000" }, [CPUS]],
  ["limits", { partition: "MaxCPUsPerNode=3 MaxMemPerCPU=2000" }, [
    "--cpus-per-task=3",
    "--mem=6000M",
  ]],
  ["one small kind of node", { nodes: `${SITE.nodes}8|40000|gpu:2080:2,gpu:t4:2\n1|500|(null)` }, [
    "--cpus-per-task=2",
    "--mem=9000M",
  ]],
  ["no GPU nodes", { nodes: "2|4000|(null)" }, ["--cpus-per-task=2", "--mem=3600M"]],
  ["more GPUs than CPUs", { nodes: "2|4000|gpu:4" }, []],
  ["hidden nodes", { nodes: "" }, []],
];

Deno.test("slurm: a pool adds only what the user and the site leave too small", () => {
  for (const [name, changes, expected] of CASES) {
    deepEqual(resourceOptions({ ...SITE, ...changes }), expected, name);
  }
});

Deno.test("slurm: a test submission shows the CPUs and the partition", () => {
  const said = "sbatch: Job 9 to start at 2027-01-04T12:00:00 using 2 processors on nodes n[1-2] " +
    "in partition gpu-short; sbatch: Welcome";
  deepEqual(parsePlacement(said), { cpus: 2, partition: "gpu-short" });
  equal(parsePlacement("sbatch: Welcome"), undefined);
});

Deno.test("slurm: a worker warns of a small allocation", () => {
  const warning = (env: Record<string, string>) => smallAllocationWarning((name) => env[name]);
  equal(warning({}), undefined);
  equal(warning({ SLURM_CPUS_ON_NODE: "4", SLURM_MEM_PER_CPU: "2000" }), undefined);
  equal(warning({ SLURM_CPUS_ON_NODE: "4", SLURM_MEM_PER_NODE: "0" }), undefined);
  match(warning({ SLURM_CPUS_ON_NODE: "1" }) ?? "", /only one CPU, .* --cpus-per-task=4 to/);
  match(
    warning({ SLURM_CPUS_ON_NODE: "2", SLURM_MEM_PER_CPU: "500" }) ?? "",
    /only 1000 MB of memory, .* Add --mem=16G to/,
  );
});
