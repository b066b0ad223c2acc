/**
 * Decides which CPUs and memory to request for a worker. By default Slurm gives a job one CPU, on
 * which the GPU waits for data, and often too little memory for a training.
 */

import { allocatedMemoryMb } from "../../os/memory.ts";

/** What a worker should have for each GPU. Higher: it waits longer in Slurm's queue. */
const CPUS_PER_GPU = 4;
const MEMORY_PER_GPU_MB = 16 * 1024;
/** Slurm counts each hardware thread of a core as a CPU. */
const ONE_CORE_CPUS = 2;
/** The part of a node's memory that is shared out. Sites reserve some for the system. */
const USABLE_MEMORY = 0.9;
/** Less memory than this is reported. */
const LITTLE_MEMORY_MB = 4 * 1024;

/** `sinfo`'s format for the CPUs, megabytes and generic resources of each kind of node. */
export const SINFO_FORMAT = "%c|%m|%G";

const CPU_OPTION =
  /^(-[cnB]|--(cpus-per|mincpus|ntasks|exclusive|cores-per|sockets-per|extra-node))/;
const CPU_VARIABLE = /^SBATCH_(CPUS_PER_(GPU|TASK)|EXCLUSIVE)$/;
const MEMORY_OPTION = /^--mem(=|$|-per)/;
const MEMORY_VARIABLE = /^SBATCH_MEM_PER_(CPU|GPU|NODE)$/;

/** Where Slurm would run a job. */
export interface SlurmPlacement {
  readonly cpus: number;
  readonly partition: string;
}

/** Parses the message of `sbatch --test-only`. */
export function parsePlacement(message: string): SlurmPlacement | undefined {
  const [, cpus, partition] = /using (\d+) processors .*in partition ([^\s;,]+)/.exec(message) ??
    [];
  return partition === undefined ? undefined : { cpus: Number(cpus), partition };
}

/** What the user asks for, and what the site would provide. */
export interface ResourceInfo {
  readonly options: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly gpus: number;
  /** The CPUs that a test submission was given. */
  readonly cpus: number;
  /** The output of `scontrol show partition` and of `scontrol show config`. */
  readonly partition: string;
  readonly config: string;
  /** The partition's nodes, in {@linkcode SINFO_FORMAT}. */
  readonly nodes: string;
}

/**
 * Returns the `sbatch` options to add. They never lower a default, and never exceed the share of
 * the job's GPUs in the partition's smallest GPU node, so they exclude no node.
 */
export function resourceOptions(info: ResourceInfo): string[] {
  const { options, environment, gpus, partition, config } = info;
  const userSets = (option: RegExp, variable: RegExp) =>
    options.some((word) => option.test(word)) ||
    Object.entries(environment).some(([name, value]) => variable.test(name) && value !== "");
  const siteSets = (name: string) =>
    (setting(partition, name) ?? setting(config, name)) !== undefined;
  const share = sharePerGpu(info.nodes);
  const areCpusSet = userSets(CPU_OPTION, CPU_VARIABLE) || siteSets("DefCpuPerGPU");
  // More than one core that nobody asked for comes from a site's plugin, which sizes jobs itself.
  if (share === undefined || (!areCpusSet && info.cpus > ONE_CORE_CPUS)) return [];

  const wantedCpus = Math.floor(Math.min(
    gpus * Math.min(CPUS_PER_GPU, share.cpus),
    setting(partition, "MaxCPUsPerNode") ?? Infinity,
  ));
  const cpus = areCpusSet ? info.cpus : Math.max(info.cpus, wantedCpus);
  const wantedMb = Math.floor(Math.min(
    gpus * Math.min(MEMORY_PER_GPU_MB, share.memoryMb * USABLE_MEMORY),
    memoryMb(partition, "Max", cpus) ?? memoryMb(config, "Max", cpus) ?? Infinity,
  ));
  // Without a default, a job may use all the memory of its node.
  const defaultMb = memoryMb(partition, "Def", cpus) ?? memoryMb(config, "Def", cpus) ?? Infinity;
  const isMemorySet = userSets(MEMORY_OPTION, MEMORY_VARIABLE) || siteSets("DefMemPerGPU");
  return [
    ...(cpus > info.cpus ? [`--cpus-per-task=${cpus}`] : []),
    ...(!isMemorySet && wantedMb > defaultMb ? [`--mem=${wantedMb}M`] : []),
  ];
}

/** Reads `NAME=4` or `NAME = 4`. `UNLIMITED` and zero count as unset. */
function setting(text: string, name: string): number | undefined {
  return Number(new RegExp(`\\b${name} *= *(\\d+)`, "i").exec(text)?.[1]) || undefined;
}

function memoryMb(text: string, kind: "Def" | "Max", cpus: number): number | undefined {
  const perCpu = setting(text, `${kind}MemPerCPU`);
  return perCpu === undefined ? setting(text, `${kind}MemPerNode`) : perCpu * cpus;
}

/** The least that one GPU comes with. In a partition without GPUs, that is its smallest node. */
function sharePerGpu(listing: string): { cpus: number; memoryMb: number } | undefined {
  const nodes = [...listing.matchAll(/^(\d+)\+?\|(\d+)\+?\|(.*)$/gm)].map((
    [, cpus, memoryMb, resources = ""],
  ) => ({
    cpus: Number(cpus),
    memoryMb: Number(memoryMb),
    // Such as `gpu:4` or `gpu:a100:2(S:0),gpu:v100:2(S:1)`.
    gpus: [...resources.matchAll(/(?:^|,)gpu:(?:[^:,(]+:)?(\d+)(?=$|[,(])/g)]
      .reduce((sum, [, count]) => sum + Number(count), 0),
  }));
  const withGpus = nodes.filter(({ gpus }) => gpus > 0);
  const candidates = withGpus.length > 0 ? withGpus : nodes;
  if (candidates.length === 0) return undefined;
  const least = (key: "cpus" | "memoryMb") =>
    Math.min(...candidates.map((node) => node[key] / Math.max(node.gpus, 1)));
  return { cpus: least("cpus"), memoryMb: least("memoryMb") };
}

/** Returns a warning if this process is in a Slurm job that is too small to train well. */
export function smallAllocationWarning(
  env: (name: string) => string | undefined,
): string | undefined {
  const cpus = Number(env("SLURM_CPUS_ON_NODE"));
  const totalMb = allocatedMemoryMb(env);
  const lacking = [
    ...(cpus === 1 ? [{ what: "one CPU", option: `--cpus-per-task=${CPUS_PER_GPU}` }] : []),
    ...(totalMb > 0 && totalMb < LITTLE_MEMORY_MB
      ? [{ what: `${totalMb} MB of memory`, option: `--mem=${MEMORY_PER_GPU_MB / 1024}G` }]
      : []),
  ];
  if (lacking.length === 0) return undefined;
  return `This Slurm job has only ${lacking.map(({ what }) => what).join(" and ")}, so trainings ` +
    `may be slow or fail. Add ${
      lacking.map(({ option }) => option).join(" ")
    } to the sbatch options.`;
}
