/** Tests that long, oversized and broken input gets a short error without secrets or a stack. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { defineCommand } from "../../../lib/cli/command/command.ts";
import { enter } from "../../../lib/cli/dispatch.ts";
import { trackCommand } from "../../../lib/cli/track.ts";
import { readYaml } from "../../../lib/sleap/config/yaml_text.ts";
import { withFolder } from "../../support/condition.ts";
import { fakeIo } from "../fake_io.ts";

const SECRET = "nbswy3dpo5xxe3denbswy3dpo5";

/** Parses `args` as `track` does, and passes the result to `run`. */
async function execute(args: readonly string[], run: (given: object) => unknown = () => {}) {
  const io = fakeIo();
  const code = await defineCommand({
    ...trackCommand,
    examples: [],
    exits: [],
    async run(given) {
      await run(given);
      return 0;
    },
  }).execute(args, io, { name: "track", purpose: "" });
  return { code, told: io.errLines.join("\n") };
}

Deno.test("10,000 files arrive in order, around options and after --", async () => {
  const files = Array.from({ length: 10_000 }, (_, index) => `sleap1.4/cage ${index}.mp4`);
  const args = [...files.toSpliced(5_000, 0, "--model", "m", "--priority", "High"), "--", "-a.mp4"];
  let given = {};
  equal((await execute(args, (parsed) => given = parsed)).code, 0);
  deepEqual(given, { ...given, files: [...files, "-a.mp4"], models: ["m"], priority: "high" });
});

Deno.test("too many options and overlong words get a short error", async () => {
  for (const rest of [Array(501).fill("--model=m"), [`--${"x".repeat(100_000)}`]]) {
    const { code, told } = await execute(["a.mp4", ...rest]);
    equal(code, 2);
    ok(told.length < 300, told);
  }
});

Deno.test("a wrong path is a usage error, and a bug prints its stack only with --verbose", async () => {
  equal((await execute(["a.mp4"], () => Deno.stat("x".repeat(5_000)))).code, 2);
  const fail = () => Promise.reject(new TypeError("broken"));
  doesNotMatch((await execute(["a.mp4"], fail)).told, /\n\s+at /);
  match((await execute(["a.mp4", "--verbose"], fail)).told, /\n\s+at /);
});

Deno.test("broken settings are explained without their content", () =>
  withFolder(async (folder) => {
    const cases: [string, RegExp][] = [
      [`invite = "${SECRET}"\nrtc = auto`, /line 2: .*in quotes/],
      [`secret = “${SECRET}”`, /curly quotes/],
      [`server = "http://ann:${SECRET}@lab"`, /key server/],
      [`ice_servers = [{ url = 1, credential = "${SECRET}" }]`, /entry 1, url must be text/],
      [`[worker]\ninvite = "${SECRET}"`, /above the first \[section\]/],
      ['worker.folder = "C:\\new\\tools"', /single quotes/],
      [`rtc${".a".repeat(100_000)} = 1`, /rtc must be text/],
      [`rtc = ${"[".repeat(100_000)}`, /line 1/],
      [`worker.tags = [${'"a",'.repeat(60_000)}]`, /at most 32 entries/],
      ['worker.pass_variables = ["SLEAP_*"]', /matches SLEAP_RTC_ variables/],
      ['worker.pass_variables = ["*"]', /Give a variable's name/],
    ];
    for (const [text, message] of cases) {
      await Deno.writeTextFile(join(folder, "config.toml"), text, { mode: 0o600 });
      const io = fakeIo({ env: { SLEAP_RTC_HOME: folder } });
      equal(await enter(["discover", "--json"], io), 2);
      const told = [...io.errLines, ...io.outLines].join("\n");
      match(told, message);
      ok(!told.includes(SECRET) && told.length < 1_000, told);
    }
  }));

Deno.test("oversized and broken YAML is explained without its content", () => {
  const cases: [string, RegExp][] = [
    [`a: [${"1,".repeat(120_000)}]`, /too many values/],
    ["[".repeat(100_000), /nested more than/],
    ["- ".repeat(100_000), /nested more than/],
    [`api_key: *${SECRET}`, /Unresolved alias/],
    [`api_key: |${SECRET}`, /Block scalar/],
  ];
  for (const [text, message] of cases) {
    const read = readYaml(text);
    ok("reason" in read && !read.reason.includes(SECRET));
    match(read.reason, message);
  }
});
