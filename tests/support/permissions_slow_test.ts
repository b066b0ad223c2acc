/** Tests that `deno test` passes without a flag. */

import { doesNotMatch, match, ok } from "node:assert/strict";
import { ROOT } from "./runner/division.ts";

async function denoTest(...args: readonly string[]): Promise<string> {
  const options = { args: ["test", "--no-check", ...args], cwd: ROOT };
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), options).output();
  const output = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  ok(success, output);
  return output;
}

Deno.test("without permissions, the pure tests pass and the others name the flag", async () => {
  const output = await denoTest();
  for (
    const folder of [
      "suites/conformance",
      "mesh/election",
      "mesh/replica",
      "mesh/queue",
      "keeper/core",
    ]
  ) {
    match(output, new RegExp(`^running [1-9]\\d* tests from \\./tests/${folder}/`, "m"));
  }
  match(output, /Run `deno test -P`/);
});

Deno.test("with -P, a test that needs permissions runs", async () => {
  const output = await denoTest("-P", "tests/signaling/rooms/transcript_test.ts");
  doesNotMatch(output, /Skipped/);
  match(output, /^ok \| [1-9]\d* passed/m);
});
