/**
 * What this process may do of what the program may. The binary is made with every right, since reading
 * under `/proc` wants that; a process that goes to others' machines, or is gone to, gives up the two
 * that would let them in: to run programs, and to load native code, which can run programs as well.
 */

import { IS_BUNDLE } from "../../base/bundled.ts";
import type { Log } from "../../base/log.ts";

/** What is given up, together: with either one left, the other is worth nothing. */
const GIVEN_UP = ["run", "ffi"] as const;

/**
 * Gives up running programs and loading native code, for good; what is loaded stays. Reading under
 * `/proc` ends with it. From sources all stays: there Deno would ask in the terminal for what is gone.
 */
export async function giveUpRights(): Promise<void> {
  if (!IS_BUNDLE) return;
  for (const name of GIVEN_UP) await Deno.permissions.revoke({ name });
}

/** Logs what this process may do, as the runtime has it. */
export async function logRights(log: Log): Promise<void> {
  const [run, ffi] = await Promise.all(GIVEN_UP.map((name) => Deno.permissions.query({ name })));
  log.write("debug", "Permissions of this process", {
    run_programs: run?.state === "granted",
    load_native_code: ffi?.state === "granted",
  });
}
