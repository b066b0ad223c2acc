/** Measures the memory that this process and its children may use. */

import { readFileSync } from "node:fs";
import { posix } from "node:path";

const MB = 1024 * 1024;

/** The RAM of the machine, or less if a cgroup or Slurm limits it. Swap does not count. */
export interface MemoryReading {
  readonly limitBytes: number;
  /** The part that is free, or holds cached files. */
  readonly availableBytes: number;
}

/** Where a reading comes from. */
export interface MemorySources {
  readonly machine: () => { readonly total: number; readonly available: number };
  /** Returns the text of a file, or `undefined` if it cannot be read. */
  readonly file: (path: string) => string | undefined;
  readonly env: (name: string) => string | undefined;
}

/** The memory controller's files in each version of cgroups(7). */
const CONTROLLERS = [
  {
    line: /^0::(.*)$/m,
    root: "/sys/fs/cgroup",
    limits: ["memory.max", "memory.high"],
    usage: "memory.current",
    cached: /^(?:in)?active_file (\d+)$/gm,
  },
  {
    line: /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m,
    root: "/sys/fs/cgroup/memory",
    limits: ["memory.limit_in_bytes"],
    usage: "memory.usage_in_bytes",
    cached: /^total_(?:in)?active_file (\d+)$/gm,
  },
] as const;

const SYSTEM: MemorySources = {
  machine: () => {
    const { total, available, free } = Deno.systemMemoryInfo();
    // Windows reports only the latter.
    return { total, available: Math.max(available, free) };
  },
  file: (path) => {
    try {
      return Deno.build.os === "linux" ? readFileSync(path, "utf8") : undefined;
    } catch (error) {
      if (error instanceof Error && "code" in error) return undefined;
      throw error;
    }
  },
  env: (name) => Deno.env.get(name),
};

/** Returns the tightest of the machine's, each enclosing cgroup's and Slurm's figures. */
export function readMemory({ machine, file, env }: MemorySources = SYSTEM): MemoryReading {
  const { total, available } = machine();
  // Not every cluster enforces an allocation with a cgroup.
  let limitBytes = Math.min(total, allocatedMemoryMb(env) * MB || Infinity);
  let availableBytes = available;
  const groups = file("/proc/self/cgroup") ?? "";
  for (const { line, root, limits, usage, cached } of CONTROLLERS) {
    for (const group of withAncestors(line.exec(groups)?.[1])) {
      const read = (name: string) => file(posix.join(root, group, name)) ?? "";
      const limit = Math.min(...limits.map((name) => Number(read(name)) || Infinity));
      if (limit >= total) continue;
      const cachedBytes = [...read("memory.stat").matchAll(cached)]
        .reduce((sum, [, bytes]) => sum + Number(bytes), 0);
      limitBytes = Math.min(limitBytes, limit);
      availableBytes = Math.min(availableBytes, limit - Number(read(usage)) + cachedBytes);
    }
  }
  return { limitBytes, availableBytes: Math.max(0, Math.min(availableBytes, limitBytes)) };
}

/** Returns the memory of the Slurm allocation. It is 0 outside one, or if it has the whole node. */
export function allocatedMemoryMb(env: MemorySources["env"]): number {
  const perCpu = Number(env("SLURM_MEM_PER_CPU")) * Number(env("SLURM_CPUS_ON_NODE"));
  return Number(env("SLURM_MEM_PER_NODE")) || perCpu || 0;
}

/** Returns a cgroup and those that enclose it, whose limits apply too. */
export function withAncestors(group: string | undefined): string[] {
  if (group === undefined || !group.startsWith("/")) return [];
  return group === "/" ? [group] : [group, ...withAncestors(posix.dirname(group))];
}
