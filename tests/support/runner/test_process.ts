/** Starts one `deno test` process and collects its output and counts. */

import { existsSync, readdirSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { LOGS_VARIABLE } from "../program_logs.ts";
import { SIZE_VARIABLE } from "../test_size.ts";
import { LONG_HANG_MS } from "../../suites/system/harness/condition.ts";
import { filesOf, GATE_TESTS, ROOT, type Run } from "./division.ts";
import { failedTests, type TestFailure } from "./failure.ts";
import { type Case, countCases, type Counts, parseCases } from "./report.ts";
import { REPORTS_VARIABLE } from "./shard_report.ts";

/** Generous, because a low-priority run may wait for all the others. */
const RUN_MS = 3 * LONG_HANG_MS;
/** For the files of the gate, which take two minutes at most on a quiet machine. */
const GATE_RUN_MS = LONG_HANG_MS;

interface RunOptions {
  readonly flags: readonly string[];
  /** Empty, or `--` and the arguments for the tests. */
  readonly testArgs: readonly string[];
  /** Whether to print the output as it comes instead of returning it. */
  readonly isShown: boolean;
  readonly isFull: boolean;
  readonly signal: AbortSignal;
}

/** The results of one process. */
export interface RunResult {
  readonly cases: readonly Case[];
  readonly counts: Counts;
  readonly output: string;
  readonly failures: readonly TestFailure[];
}

/** Runs the tests of `run`. Its paths are relative to the working directory. */
export async function runDenoTest(
  run: Run,
  { flags, testArgs, isShown, isFull, signal: interruption }: RunOptions,
): Promise<RunResult> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-test-" });
  const logs = await Deno.makeTempDir({ prefix: "sleap-rtc-logs-" });
  let areLogsKept = false;
  try {
    const report = join(folder, "report.xml");
    const config = `--config=${join(ROOT, "deno.json")}`;
    const common = ["test", "-A", "--no-check", config, `--junit-path=${report}`];
    const targets = "args" in run ? run.args : [await writeEntry(folder, run.imports)];
    const isInGate = filesOf(run).every((file) =>
      !file.endsWith("_slow_test.ts") || GATE_TESTS.includes(file)
    );
    const signal = isShown || isFull
      ? interruption
      : AbortSignal.any([interruption, AbortSignal.timeout(isInGate ? GATE_RUN_MS : RUN_MS)]);
    const child = new Deno.Command(Deno.execPath(), {
      args: [...common, ...flags, ...targets, ...testArgs],
      env: {
        // Deno chooses its language as it starts, before a test file can isolate itself.
        LC_ALL: "C.UTF-8",
        [SIZE_VARIABLE]: isFull ? "full" : "short",
        // The tests of this runner must not add reports of their own.
        [REPORTS_VARIABLE]: "",
        [LOGS_VARIABLE]: logs,
      },
      stdin: "null",
      stdout: isShown ? "inherit" : "piped",
      stderr: isShown ? "inherit" : "piped",
      signal,
    }).spawn();
    if (run.kind === "timeless") setPriority(child.pid, constants.priority.PRIORITY_LOW);
    const streams = isShown ? [] : [child.stdout, child.stderr];
    const texts = await Promise.all(streams.map((stream) => new Response(stream).text()));
    const { success, code } = await child.status;
    if (signal.aborted) texts.push(`Stopped: ${signal.reason}\n`);
    const cases = existsSync(report) ? parseCases(await Deno.readTextFile(report)) : [];
    const counts = countCases(cases);
    const output = texts.join("");
    const failures = failedTests(run, cases, ({ error }) => error);
    if (!success && failures.length === 0) {
      // The report omits a file that does not load or that throws outside a test.
      const error = `deno test exited with code ${code}\n${output}`;
      failures.push({ name: run.name, error, args: filesOf(run) });
    }
    areLogsKept = failures.length > 0 && readdirSync(logs).length > 0;
    return {
      cases,
      counts: { ...counts, failed: Math.max(counts.failed, failures.length) },
      output,
      failures: failures.map((failure) => areLogsKept ? { ...failure, logs } : failure),
    };
  } finally {
    if (!areLogsKept) await Deno.remove(logs, { recursive: true });
    await Deno.remove(folder, { recursive: true });
  }
}

/** Deno reloads all modules for each test file, so one file that imports the others is faster. */
async function writeEntry(folder: string, files: readonly string[]): Promise<string> {
  const entry = join(folder, "group_test.js");
  const lines = files.map((file) => `import ${JSON.stringify(pathToFileURL(file))};\n`);
  await Deno.writeTextFile(entry, lines.join(""));
  return entry;
}
