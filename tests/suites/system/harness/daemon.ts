/** Finds third-party servers on the PATH and starts them on loopback. */

import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { MACHINE_PATH } from "../../../support/isolation.ts";
import { waitFor } from "./condition.ts";

/** The first of these programs that is installed. */
export function installed(...names: readonly string[]): string | undefined {
  const folders = [...MACHINE_PATH.split(delimiter), "/usr/sbin"];
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

/** Returns a free port below the ephemeral range, so that it stays free during a restart. */
export function sparePort(): number {
  for (;;) {
    const port = 10_000 + Math.floor(Math.random() * 20_000);
    try {
      Deno.listen({ hostname: "127.0.0.1", port }).close();
      return port;
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse)) throw error;
    }
  }
}

/**
 * Starts the first installed program of `names`, and waits until it listens on `port`.
 *
 * @throws {Error} If none is installed, or it fails to start.
 */
export async function startDaemon(
  names: readonly string[],
  { args, cwd, port }: { args: readonly string[]; cwd: string; port: number },
): Promise<Program> {
  const bin = installed(...names);
  if (bin === undefined) throw new Error(`Expected ${names.join(" or ")}, got none; install it`);
  const program = new Program({ bin, args, cwd, env: {} });
  const isOpen = () =>
    Deno.connect({ hostname: "127.0.0.1", port }).then((open) => (open.close(), true), () => false);
  await waitFor(`${bin} at port ${port}`, isOpen).catch(async (cause: unknown) => {
    await program.end();
    throw new Error(`${bin} did not come up: ${program.text.stdout}${program.text.stderr}`, {
      cause,
    });
  });
  return program;
}
