/** Starts a real Slurm cluster of virtual nodes on this machine. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { deferCommand } from "../deferred_command.ts";

const HERE = import.meta.dirname ?? ".";

/** Runs `body` with the variables that select a new cluster. See `up.sh` for its partitions. */
export async function withRealSlurm(
  nodes: number,
  body: (env: Readonly<Record<string, string>>) => Promise<void>,
): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-slurm-" });
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  cleanup.use(deferCommand(join(HERE, "down.sh"), folder));
  await promisify(execFile)(join(HERE, "up.sh"), [folder, String(nodes)]);
  await body({ SLURM_CONF: join(folder, "slurm.conf") });
}
