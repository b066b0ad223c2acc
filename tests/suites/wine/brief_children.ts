/** Runs on Windows: starts the given program many times, and prints how many bytes it read in all. */

import process from "node:process";
import { startGroup } from "../../../lib/os/platform/process_group.ts";

const [program = "", count = ""] = Deno.args;
let left = Number(count);
let bytes = 0;
await Promise.all(Array.from({ length: 6 }, async () => {
  while (left-- > 0) {
    const child = startGroup(program, { args: [], stdin: "null", stdout: "piped" });
    const outputs = [child.stdout, child.stderr].map((stream) => new Response(stream).bytes());
    for (const output of await Promise.all(outputs)) bytes += output.length;
    await child.status;
  }
}));
process.stdout.write(`${bytes}\n`);
