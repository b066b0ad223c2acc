/** Tests the test command's last line and exit code. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import { withFolder } from "../support/condition.ts";
import { runDenoTest } from "./test_process.ts";

const SCRIPT = join(import.meta.dirname ?? ".", "main.ts");

/** Tests a file with `source`; returns the last line and the exit code. */
async function runOn(
  source: string,
  args: readonly string[],
  CI = "",
  TEST_REPORTS = "",
): Promise<[string | undefined, number]> {
  const folder = await Deno.makeTempDir();
  try {
    const file = join(folder, "sample_test.ts");
    await Deno.writeTextFile(file, source);
    const { code, stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", SCRIPT, ...args, file],
      env: { CI, TEST_REPORTS },
      stderr: "null",
    }).output();
    return [new TextDecoder().decode(stdout).trimEnd().split("\n").at(-1), code];
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

const MIXED = `
  Deno.test("one", () => {});
  Deno.test("two", async (t) => void await t.step("a step", () => {}));
  Deno.test({ name: "later", ignore: true, fn() {} });
`;

Deno.test("the test command ends with the counts, and fails if no test passed", async () => {
  const table: readonly [string, readonly string[], [string, number]][] = [
    [MIXED, [], ["2 passed, 0 failed", 0]],
    [MIXED, ["--filter", "one"], ["1 passed, 0 failed", 0]],
    [MIXED, ["--filter", "none such"], ["0 passed, 0 failed", 1]],
    [MIXED + 'Deno.test("bad", () => { throw new Error(); });', [], [
      "2 passed, 1 failed",
      1,
    ]],
    [MIXED, ["--shard", "1/2"], ["2 passed, 0 failed", 0]],
    [MIXED, ["--shard=2/2"], ["0 passed, 0 failed", 1]],
    [MIXED, ["--shard", "3/2"], [
      'Invalid --shard "3/2". Use I/N, with I from 1 to N, such as 2/8.',
      2,
    ]],
    [MIXED + 'throw new Error("outside");', [], ["0 passed, 1 failed", 1]],
    ["const a = ; Deno.test('a', () => void a);", [], ["0 passed, 1 failed", 1]],
  ];
  for (const [source, args, wanted] of table) deepEqual(await runOn(source, args), wanted);
});

Deno.test("--full selects the full size and adds the longer scenarios", async () => {
  const source = `
    import { fullSizeTest, sized } from "${import.meta.resolve("../support/test_size.ts")}";
    for (let n = 0; n < sized(1, 3); n++) Deno.test("round " + n, () => {});
    fullSizeTest({ name: "long" }, () => {});
  `;
  deepEqual(await runOn(source, [], "true"), ["1 passed, 0 failed", 0]);
  deepEqual(await runOn(source, ["--full"], "true"), ["4 passed, 0 failed", 0]);
});

Deno.test("in CI a skip fails, unless the test needs another user", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  const skip = (name: string) => `Deno.test("a", () => {}); Deno.test.ignore("${name}", () => {});`;
  const step = 'Deno.test("a", (t) => t.step({ name: "b", ignore: true, fn() {} }));';
  const otherUser = Deno.uid() === 0 ? "b (needs a non-root user)" : "b (needs root)";
  deepEqual(await runOn(skip("b"), [], "true"), ["1 passed, 1 failed", 1]);
  deepEqual(await runOn(step, [], "true"), ["1 passed, 1 failed", 1]);
  deepEqual(await runOn(skip(otherUser), [], "true"), ["1 passed, 0 failed", 0]);
});

Deno.test("check-shards fails on the report of a run that left out files and skipped a test", () =>
  withFolder(async (folder) => {
    await runOn(MIXED, [], "", folder);
    const { code, stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", join(dirname(SCRIPT), "check_shards.ts"), folder],
    }).output();
    const lines = new TextDecoder().decode(stdout).split("\n");
    equal(code, 1);
    ok(lines.includes("Ran in no shard: tests/runner/main_slow_test.ts"));
    match(
      lines.filter((line) => line.startsWith("Always")).join(),
      /^[^,]*sample_test.ts: later [^,]*$/,
    );
  }));

Deno.test("test files that share a process are still checked for leaks", () =>
  withFolder(async (folder) => {
    const [good, leaky] = [join(folder, "good_test.ts"), join(folder, "leaky_test.ts")];
    await Deno.writeTextFile(good, 'Deno.test("good", () => {});');
    await Deno.writeTextFile(
      leaky,
      'Deno.test("a", () => void Deno.openSync(import.meta.filename));',
    );
    const { counts, output } = await runDenoTest(
      { name: "group", kind: "timed", imports: [good, leaky] },
      { flags: [], isShown: false, isFull: false, signal: new AbortController().signal },
    );
    deepEqual(counts, { passed: 1, failed: 1, skipped: [] });
    match(output, /Leaks detected/);
  }));
