/** Tests the binary's targets and output paths. `tests/suites/system` tests the binary itself. */

import { equal, match, throws } from "node:assert/strict";
import { V8_FLAGS } from "../../lib/base/v8_flags.ts";
import { outputOf } from "../../scripts/compile.ts";
import { denoOutput } from "../../scripts/compile/deno_command.ts";
import { explainFailure } from "../../scripts/compile/failure.ts";
import { targetOf, TARGETS } from "../../scripts/compile/target.ts";
import { withFolder } from "../support/condition.ts";

Deno.test("outputOf names the version and the target", () => {
  const linux = outputOf(targetOf("x86_64-unknown-linux-gnu"));
  match(linux, /sleap-rtc-\d+\.\d+\.\d+-x86_64-unknown-linux-gnu$/);
  match(outputOf(targetOf("x86_64-pc-windows-msvc")), /-x86_64-pc-windows-msvc\.exe$/);
});

Deno.test("targetOf lists the known targets for an unknown one", () => {
  throws(() => targetOf("riscv64-unknown-linux-gnu"), /to be one of x86_64.*, got riscv64/);
});

Deno.test("a missing runtime is explained in a few lines, with another way to install", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/main.js`, "");
    // This proxy refuses the download, so that no request leaves the machine.
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response(null, { status: 403 }),
    );
    const url = `http://127.0.0.1:${proxy.addr.port}`;
    const offline = { HTTPS_PROXY: url, https_proxy: url, DENO_DIR: folder, RUST_BACKTRACE: "1" };
    for (
      const [env, cause] of [[{}, /denort-.*\.zip/], [
        { DENORT_BIN: "absent" },
        /'absent'/,
      ]] as const
    ) {
      const text = await denoOutput(["compile", "--no-check", "main.js"], folder, {
        ...offline,
        ...env,
      }).catch(explainFailure);
      match(text, /^Error: Cannot get .*\n( {2}.*\n){1,2}.*DENORT_BIN.*\n.*npm install -g .*\n$/);
      match(text, cause);
    }
  }));

Deno.test("each target has the addon that deno.lock holds a digest for", async () => {
  const lock = await Deno.readTextFile(new URL("../../deno.lock", import.meta.url));
  for (const { addon } of TARGETS) equal(lock.split(`"${addon}@`).length, 2, addon);
});

Deno.test("measurements use the V8 flags of `deno task start`", async () => {
  const { default: config } = await import("../../deno.json", { with: { type: "json" } });
  match(config.tasks.start, new RegExp(`--v8-flags=${V8_FLAGS} `));
});
