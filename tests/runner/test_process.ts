/** Starts one `deno test` process and collects its output and counts. */

import { existsSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { SIZE_VARIABLE } from "../support/test_size.ts";
import { ROOT, type Run } from "./division.ts";
import { type Case, countCases, type Counts, parseCases } from "./report.ts";
import { REPORTS_VARIABLE } from "./shard_report.ts";

/** Generous, because a low-priority run may wait for all the others. */
const RUN_MS = 30 * 60_000;

interface RunOptions {
  readonly flags: readonly string[];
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
}

/** Runs the tests of `run`. Its paths are relative to the working directory. */
export async function runDenoTest(
  run: Run,
  { flags, isShown, isFull, signal: interruption }: RunOptions,
): Promise<RunResult> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-test-" });
  try {
    const report = join(folder, "report.xml");
    const config = `--config=${join(ROOT, "deno.json")}`;
    const common = ["test", "-A", "--no-check", config, `--junit-path=${report}`];
    const targets = "args" in run ? run.args : [await writeEntry(folder, run.imports)];
    const signal = isShown || isFull
      ? interruption
      : AbortSignal.any([interruption, AbortSignal.timeout(RUN_MS)]);
    const child = new Deno.Command(Deno.execPath(), {
      args: [...common, ...flags, ...targets],
      // The tests of this runner must not add reports of their own.
      env: { [SIZE_VARIABLE]: isFull ? "full" : "short", [REPORTS_VARIABLE]: "" },
      stdin: "null",
      stdout: isShown ? "inherit" : "piped",
      stderr: isShown ? "inherit" : "piped",
      signal,
    }).spawn();
    if (run.kind === "timeless") setPriority(child.pid, constants.priority.PRIORITY_LOW);
    const streams = isShown ? [] : [child.stdout, child.stderr];
    const texts = await Promise.all(streams.map((stream) => new Response(stream).text()));
    const { success } = await child.status;
    if (signal.aborted) texts.push(`Stopped: ${signal.reason}\n`);
    const cases = existsSync(report) ? parseCases(await Deno.readTextFile(report)) : [];
    const counts = countCases(cases);
    // The report omits a file that does not load or that throws outside a test.
    const failed = Math.max(counts.failed, success ? 0 : 1);
    return { cases, counts: { ...counts, failed }, output: texts.join("") };
  } finally {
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
