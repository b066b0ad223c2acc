/** Tests the test command's last line and exit code. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { withFolder } from "../condition.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";
import { runDenoTest } from "./test_process.ts";

const SCRIPT = join(import.meta.dirname ?? ".", "main.ts");

/** Runs the test command, and returns its output and exit code. */
async function runCommand(args: readonly string[], env: Readonly<Record<string, string>>) {
  const { code, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", SCRIPT, ...args],
    env: { TEST_COMMAND: "", TEST_SEED: "", ...env },
    stderr: "null",
  }).output();
  return { code, text: new TextDecoder().decode(stdout).trimEnd() };
}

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
    const { code, text } = await runCommand([...args, file], { CI, TEST_REPORTS });
    return [text.split("\n").at(-1), code];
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

Deno.test("a failure is repeated at the end, with its error, its programs' logs and a command", () =>
  withFolder(async (folder) => {
    const file = join(folder, "sample_test.ts");
    await Deno.writeTextFile(
      file,
      `
      import "${import.meta.resolve("../isolated_assert.ts")}";
      import { Program } from "${import.meta.resolve("../../../lib/demo/lab/program.ts")}";
      Deno.test("it's bad", async (t) => {
        const args = ["eval", "console.error('last words')"];
        await new Program({ bin: Deno.execPath(), args, env: {}, cwd: "." }).exited(${HANG_MS});
        await t.step("inner", () => { throw new Error("1 < 2"); });
      });
      Deno.test("good", () => {});
    `,
    );
    const { text } = await runCommand([file], { TEST_COMMAND: ".ci/full slow", TEST_SEED: "7" });
    const [, summary = ""] = text.split("\nFailed tests:\n");
    match(summary, /^FAILED it's bad .*sample_test.ts/m);
    match(summary, /it's bad > inner: Error: 1 < 2/);
    doesNotMatch(summary, /good/);
    ok(summary.includes(`Repeat: TEST_SEED=7 .ci/full slow --filter 'it'\\''s bad' ${file}\n`));
    const logs = /^ {2}Logs: (.*)$/m.exec(summary)?.[1] ?? "";
    const texts = readdirSync(logs).map((name) => Deno.readTextFileSync(join(logs, name)));
    await Deno.remove(logs, { recursive: true });
    deepEqual(texts, ["last words\n"]);
  }));

Deno.test("--resume repeats a file until it has passed", () =>
  withFolder(async (folder) => {
    const file = join(folder, "sample_test.ts");
    const resume = async (body: string) => {
      await Deno.writeTextFile(file, `Deno.test("a", () => { ${body} });`);
      const { code, text } = await runCommand(["--resume", file], { TEST_REPORTS: folder });
      return [text.split("\n").at(-1), code];
    };
    deepEqual(await resume("throw 1"), ["0 passed, 1 failed", 1]);
    deepEqual(await resume(""), ["1 passed, 0 failed", 0]);
    deepEqual(await resume("throw 1"), ["0 passed, 0 failed", 0]);
  }));

Deno.test("--full selects the full size and adds the longer scenarios", async () => {
  const source = `
    import { fullSizeTest, sized } from "${import.meta.resolve("../test_size.ts")}";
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
    ok(lines.includes("Ran in no shard: tests/support/runner/main_slow_test.ts"));
    match(
      lines.filter((line) => line.startsWith("Always")).join(),
      /^[^,]*sample_test.ts: later [^,]*$/,
    );
  }));

Deno.test("test files that share a process are still checked for leaks", () =>
  withFolder(async (folder) => {
    const good = join(folder, "good_test.ts");
    const leaky = join(folder, "leaky_test.ts");
    await Deno.writeTextFile(good, 'Deno.test("good", () => {});');
    await Deno.writeTextFile(
      leaky,
      'Deno.test("a", () => void Deno.openSync(import.meta.filename));',
    );
    const { counts, output } = await runDenoTest(
      { name: "group", kind: "timed", imports: [good, leaky] },
      {
        flags: [],
        testArgs: [],
        isShown: false,
        isFull: false,
        signal: new AbortController().signal,
      },
    );
    deepEqual(counts, { passed: 1, failed: 1, skipped: [] });
    match(output, /Leaks detected/);
  }));
