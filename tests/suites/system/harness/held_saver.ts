/**
 * Runs the program, and pauses it before it moves the result that `TEST_HELD_RESULT` names out of its
 * staging folder. It then creates the file `TEST_HELD_MARK`, and continues only once the program has
 * given up the worker that it downloads from.
 */

import { Failure } from "../../../../lib/base/failure.ts";
import { enter } from "../../../../lib/cli/dispatch.ts";
import { systemIo } from "../../../../lib/cli/terminal/io.ts";

const result = Deno.env.get("TEST_HELD_RESULT") ?? "";
const mark = Deno.env.get("TEST_HELD_MARK") ?? "";
let loss: PromiseWithResolvers<void> | undefined;

const { abort } = AbortController.prototype;
AbortController.prototype.abort = function (reason?: unknown): void {
  abort.call(this, reason);
  if (reason instanceof Failure && reason.kind === "worker_lost") loss?.resolve();
};

for (const name of ["link", "rename"] as const) {
  const original = Deno[name];
  const held = async (from: string, to: string): Promise<void> => {
    const isMove = from.includes(".incomplete/files") && !to.includes(".incomplete");
    if (isMove && to.includes(result) && loss === undefined) {
      loss = Promise.withResolvers();
      await Deno.writeTextFile(mark, "");
      await loss.promise;
    }
    await original(from, to);
  };
  Object.assign(Deno, { [name]: held });
}

Deno.exit(await enter(Deno.args, systemIo()));
