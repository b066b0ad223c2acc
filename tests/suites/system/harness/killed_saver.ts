/**
 * Runs the program, and kills it just before one step of saving results. The steps are the links,
 * renames and removals from the first one that moves something out of a staging folder.
 * `TEST_KILLED_STEP` counts from 1.
 */

import { enter } from "../../../../lib/cli/dispatch.ts";
import { systemIo } from "../../../../lib/cli/terminal/io.ts";

const killedStep = Number(Deno.env.get("TEST_KILLED_STEP"));
let step = 0;

function count(from: unknown, to: unknown): void {
  const isMove = /\.incomplete\/files/.test(String(from)) && typeof to === "string" &&
    !to.includes(".incomplete");
  if ((isMove || step > 0) && ++step === killedStep) Deno.kill(Deno.pid, "SIGKILL");
}

for (const name of ["link", "rename", "remove", "renameSync"] as const) {
  const original = Deno[name];
  const counted = (...args: unknown[]): unknown => {
    count(args[0], args[1]);
    return Reflect.apply(original, Deno, args);
  };
  Object.assign(Deno, { [name]: counted });
}

Deno.exit(await enter(Deno.args, systemIo()));
