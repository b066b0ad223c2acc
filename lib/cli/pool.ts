/** The `pool` command: starts Slurm workers when jobs are queued. */

import { defineCommand } from "./command/command.ts";
import { poolOptions } from "./pool/pool_option.ts";

export const poolCommand = defineCommand({
  examples: [
    "sleap-rtc pool slurm --max 4 --time 8h --idle 10m -- --partition gpu --gres gpu:1",
    "sleap-rtc pool slurm --max 2 --time 2d --name a100 --mount lab=/mnt/lab -- --gres gpu:a100:1 --mem 64G",
  ],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser: poolOptions,
  isLongRunning: () => true,
  async run(flags, io) {
    const { runSlurmPool } = await import("./pool/slurm_pool.ts");
    return await runSlurmPool(flags, io);
  },
});
