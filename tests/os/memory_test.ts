/** Tests the memory limits of machines, cgroups and Slurm. */

import { deepEqual, ok } from "node:assert/strict";
import { readMemory } from "../../lib/os/memory.ts";

const MB = 1024 * 1024;
const V1 = "/sys/fs/cgroup/memory";
const V2 = "/sys/fs/cgroup";

/** Files and variables, then the limit and the available part in MB, on a machine with 100 and 80. */
const CASES: Record<string, [Record<string, string>, number, number]> = {
  "no cgroups": [{}, 100, 80],
  "no limit": [{ "/proc/self/cgroup": "0::/a\n", [`${V2}/a/memory.max`]: "max\n" }, 100, 80],
  "a limit on a parent, with cached files": [
    {
      "/proc/self/cgroup": "0::/job/step\n",
      [`${V2}/job/step/memory.max`]: "max\n",
      [`${V2}/job/memory.max`]: `${16 * MB}\n`,
      [`${V2}/job/memory.current`]: `${15 * MB}\n`,
      [`${V2}/job/memory.stat`]: `file ${9 * MB}\ninactive_file ${4 * MB}\nactive_file ${2 * MB}\n`,
    },
    16,
    7,
  ],
  "a soft limit that is exceeded": [
    {
      "/proc/self/cgroup": "0::/\n",
      [`${V2}/memory.high`]: `${8 * MB}\n`,
      [`${V2}/memory.current`]: `${9 * MB}\n`,
    },
    8,
    0,
  ],
  "version 1 in a container, which sees its group as the root": [
    {
      "/proc/self/cgroup": "5:cpu:/\n4:memory:/docker/abc\n0::/\n",
      [`${V1}/memory.limit_in_bytes`]: `${32 * MB}\n`,
      [`${V1}/memory.usage_in_bytes`]: `${10 * MB}\n`,
      [`${V1}/memory.stat`]: `inactive_file ${MB}\ntotal_inactive_file ${3 * MB}\n`,
    },
    32,
    25,
  ],
  "Slurm without a cgroup": [{ SLURM_MEM_PER_CPU: "5", SLURM_CPUS_ON_NODE: "4" }, 20, 20],
  "a whole Slurm node": [{ SLURM_MEM_PER_NODE: "0" }, 100, 80],
};

for (const [name, [texts, limitMb, availableMb]] of Object.entries(CASES)) {
  Deno.test(`memory: ${name}`, () => {
    const machine = () => ({ total: 100 * MB, available: 80 * MB });
    const read = (key: string) => texts[key];
    deepEqual(readMemory({ machine, file: read, env: read }), {
      limitBytes: limitMb * MB,
      availableBytes: availableMb * MB,
    });
  });
}

Deno.test("memory: this machine is measured in bytes", () => {
  const { limitBytes, availableBytes } = readMemory();
  ok(limitBytes > 256 * MB && availableBytes > 0 && availableBytes <= limitBytes);
});
