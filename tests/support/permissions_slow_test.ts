/** Tests that `deno test` passes without a flag. */

import { doesNotMatch, match, ok } from "node:assert/strict";
import { sized } from "./test_size.ts";
import { divideTests, ROOT } from "./runner/division.ts";

const FOLDERS = [
  "suites/conformance",
  "mesh/election",
  "mesh/replica",
  "mesh/queue",
  "keeper/core",
];
const IMPURE_FILE = "tests/signaling/rooms/transcript_test.ts";

async function denoTest(...args: readonly string[]): Promise<string> {
  const options = { args: ["test", "--no-check", ...args], cwd: ROOT };
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), options).output();
  const output = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  ok(success, output);
  return output;
}

Deno.test("without permissions, the pure tests pass and the others name the flag", async () => {
  const { quick } = divideTests(ROOT);
  const firstFiles = FOLDERS.flatMap((folder) =>
    quick.find((file) => file.startsWith(`tests/${folder}/`)) ?? []
  );
  // Deno loads each file anew, also one that it then skips, so the whole tree takes minutes.
  const output = await denoTest(...sized([...firstFiles, IMPURE_FILE], []));
  for (const folder of FOLDERS) {
    match(output, new RegExp(`^running [1-9]\\d* tests? from \\./tests/${folder}/`, "m"));
  }
  match(output, /Run `deno test -P`/);
});

Deno.test("with -P, a test that needs permissions runs", async () => {
  const output = await denoTest("-P", IMPURE_FILE);
  doesNotMatch(output, /Skipped/);
  match(output, /^ok \| [1-9]\d* passed/m);
});
