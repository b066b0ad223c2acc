/** Tests that `version` reports the program, its platform and the installed trainer. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { SOFTWARE_VERSION } from "../../lib/protocol/name/version.ts";

const MAIN = fileURLToPath(new URL("../../main.ts", import.meta.url));

/**
 * Runs `version` in a subprocess, because it loads the native addon. See
 * `tests/net/link/webrtc_slow_test.ts`.
 */
async function versionWith(env: Readonly<Record<string, string>>) {
  const run = async (...args: string[]) => {
    const command = ["run", "--no-prompt", "-A", MAIN, "version", ...args];
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: command,
      env: { PATH: "", ...env },
    }).output();
    ok(success, new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout).trim();
  };
  return { lines: (await run()).split("\n"), facts: JSON.parse(await run("--json")) };
}

Deno.test("version reports the program, the platform and a missing trainer", async () => {
  const { lines, facts } = await versionWith({ SLEAP_RTC_HOME: "no-such-folder" });
  match(lines[0] ?? "", new RegExp(`^sleap-rtc ${SOFTWARE_VERSION} \\(protocol \\d+\\)$`));
  deepEqual(lines.slice(1).map((line) => line.split(" ")[0]), [
    "Commit",
    "Deno",
    "Platform",
    "WebRTC",
    "Trainer",
  ]);
  match(lines.at(-1) ?? "", /not installed \(only workers need sleap-nn\)$/);
  const { version, deno, v8, sleap_nn, sleap_nn_reason } = facts;
  deepEqual([version, deno, v8], [SOFTWARE_VERSION, Deno.version.deno, Deno.version.v8]);
  equal(sleap_nn, null);
  equal(facts.mesh_rtc, "werift");
  ok(
    lines[4]?.startsWith(`WebRTC    werift for the mesh, ${facts.rtc} for files`),
    lines.join("\n"),
  );
  // Git is not on this PATH.
  deepEqual([facts.commit, lines[1]], [null, "Commit    unknown"]);
  match(sleap_nn_reason, /^Cannot find sleap-nn on PATH, .*: install it/);
});

Deno.test("version prints the commit of the sources", async () => {
  const env = { SLEAP_RTC_HOME: "no-such-folder", PATH: Deno.env.get("PATH") ?? "" };
  const { lines, facts } = await versionWith(env);
  const head = execFileSync("git", ["rev-parse", "HEAD"], { cwd: dirname(MAIN) }).toString().trim();
  deepEqual([facts.commit, lines[1]], [head, `Commit    ${head.slice(0, 8)}`]);
});

Deno.test({
  name: "version names the trainer and its version, without running it",
  // Windows recognizes programs by their extension, which this script lacks.
  ignore: Deno.build.os === "windows",
  fn: async () => {
    const folder = await Deno.realPath(await Deno.makeTempDir());
    try {
      const bin = join(folder, "bin");
      const sleapNn = join(bin, "sleap-nn");
      const packages = join(folder, "lib", "python3.12", "site-packages");
      await Deno.mkdir(bin);
      await Deno.mkdir(join(packages, "sleap_nn-0.3.5.dist-info"), { recursive: true });
      await Deno.writeTextFile(sleapNn, "#!/bin/false\n", { mode: 0o755 });
      const { lines, facts } = await versionWith({ SLEAP_RTC_HOME: "no-such-folder", PATH: bin });
      equal(lines.at(-1), `Trainer   sleap-nn 0.3.5, ${sleapNn}`);
      deepEqual([facts.sleap_nn, facts.sleap_nn_version], [sleapNn, "0.3.5"]);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
});
