/** Starts a real Slurm cluster of virtual nodes on this machine. */

import { fail } from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { SLURM_PROGRAMS } from "../../../../support/isolation.ts";
import { installed } from "../daemon.ts";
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
  cleanup.use(await revealSlurm());
  cleanup.use(deferCommand(join(HERE, "down.sh"), folder));
  await promisify(execFile)(join(HERE, "up.sh"), [folder, String(nodes)]);
  await body({ SLURM_CONF: join(folder, "slurm.conf") });
}

/** Puts Slurm's commands, which every test starts without, on PATH until disposal. */
async function revealSlurm(): Promise<AsyncDisposable> {
  const path = Deno.env.get("PATH") ?? "";
  const links = await Deno.makeTempDir({ prefix: "sleap-rtc-slurm-bin-" });
  for (const name of SLURM_PROGRAMS) {
    await Deno.symlink(installed(name) ?? fail(`${name} is not installed`), join(links, name));
  }
  Deno.env.set("PATH", `${links}:${path}`);
  return {
    async [Symbol.asyncDispose]() {
      Deno.env.set("PATH", path);
      await Deno.remove(links, { recursive: true });
    },
  };
}
