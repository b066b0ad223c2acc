/**
 * Tests `deno task compile` with the Deno that runs the tests. Not every machine can download that
 * Deno's runtime, so a placeholder takes its place, and the binary is inspected instead of run.
 */

import { ok } from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { BUNDLED } from "../../../lib/base/bundled.ts";
import { V8_FLAGS } from "../../../lib/base/v8_flags.ts";
import { checkNotices } from "../../suites/install/notices.ts";
import { withFolder } from "../../support/condition.ts";
import { LONG_HANG_MS } from "../../suites/system/harness/condition.ts";
import { endsWith } from "../../suites/system/harness/stage.ts";
import { startScript } from "../../suites/system/harness/tested_program.ts";

/** Deno can add a program to any ELF executable. */
const PLACEHOLDER = "/bin/true";

Deno.test({
  name: "compile embeds the program, its assets and its V8 flags in a placeholder runtime",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withFolder(async (folder) => {
      const { target } = Deno.build;
      await Deno.copyFile(PLACEHOLDER, join(folder, target));
      const output = join(folder, "sleap-rtc");
      const build = startScript("scripts/compile.ts", ["--runtimes", folder, "--output", output]);
      await endsWith(build, 0, LONG_HANG_MS).finally(() => build.end());

      // Deno writes its settings and the index of the embedded files as JSON.
      const binary = await readFile(output);
      const files = [...Object.values(BUNDLED), `${target}.node`, "index.html"];
      const expected = [
        '"entrypoint_key":"main.js"',
        '"code_cache_key":null',
        V8_FLAGS.split(",").map((flag) => `"${flag}"`).join(),
        ...files.map((name) => `{"n":"${name}",`),
      ];
      for (const text of expected) ok(binary.includes(text), `The binary lacks ${text}`);
      checkNotices(await readFile(`${output}.NOTICES.txt`, "utf8"), binary.toString("latin1"));
    }),
});
