/** Runs the tests and the examples in doc comments, and ends with `N passed, N failed`. */

import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { isExpectedSkip, missingRequirements } from "../../requirements.ts";
import {
  allTestFiles,
  divideTests,
  EXAMPLES,
  filesOf,
  GATE_TESTS,
  groupQuickTests,
  isIn,
  ROOT,
  type Run,
  slowRun,
} from "./division.ts";
import { failedTests, failureLines, type TestFailure } from "./failure.ts";
import { runInLanes } from "./lanes.ts";
import { type Counts, secondsByFile, summaryOf, sumOf } from "./report.ts";
import {
  divideTime,
  parseShard,
  scheduleRuns,
  type Times,
  timesSchema,
  updateTimes,
} from "./schedule.ts";
import { REPORTS_VARIABLE, type RunReport, runReportSchema } from "./shard_report.ts";
import { runDenoTest, type RunResult } from "./test_process.ts";

const HELP = `Usage: deno task test [SUITE] [OPTION]... [PATH]...

Runs the quick tests and the examples in doc comments. Use \`deno check\` for types.

  --slow          Run only the slow tests, whose file names end in _slow_test.ts
  --all           Run the quick and the slow tests
  --gate          Run only the slow tests of .ci/run
  --except-gate   Run only the other slow tests
  --full          Run tests at full size, with all their cases and no time limit.
                  This can take hours, so give a PATH.
  --filter TEXT   Run only tests whose names contain TEXT
  --shard I/N     Run part I of N. The parts are balanced by tests/support/runner/times.json.
  --record-times  Update that table with the time of each file that passes
  --resume        Skip the files that have passed according to ${REPORTS_VARIABLE}
  PATH            Run the tests in this file or folder one by one, with their output (in lib, the
                  examples). With a SUITE, run that part of it in parallel.

The first four options are the SUITEs. If ${REPORTS_VARIABLE} names a folder, JSON reports are added to
it for \`deno task check-shards\`. TEST_SEED sets the seed of the property tests (default: 1).

Other options go to \`deno test\`, and arguments after -- to the tests.
The exit code is 1 if a test failed or none ran. A test whose
requirement is missing is skipped; with CI=true it fails. See tests/requirements.ts.`;

const TIMES_FILE = "tests/support/runner/times.json";

/** The slow files that each suite selects. */
const SUITES: Readonly<Record<string, (file: string) => boolean>> = {
  "--all": () => true,
  "--slow": () => true,
  "--gate": (file) => GATE_TESTS.includes(file),
  "--except-gate": (file) => !GATE_TESTS.includes(file),
};

/** Options that take the argument after them. */
const OPTIONS_WITH_VALUE = ["--filter", "--reporter", "--shard"];

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function runsForPaths(paths: readonly string[]): Run[] {
  const kinds = Map.groupBy(paths, (path) => path.startsWith("lib/"));
  return [...kinds].map(([isLib, args]) => ({
    name: isLib ? "examples" : args.join(" "),
    kind: "timed",
    args: isLib ? ["--doc", ...args] : args,
  }));
}

function runsForSuite(suite: string | undefined, paths: readonly string[]): Run[] {
  const { quick, slow } = divideTests(ROOT);
  const select = (files: readonly string[]) =>
    files.filter((file) => paths.length === 0 || isIn(file, paths));
  return [
    ...suite === undefined ? [] : select(slow).filter((file) => SUITES[suite]?.(file)).map(slowRun),
    ...suite !== undefined && suite !== "--all"
      ? []
      : [...groupQuickTests(select(quick)), ...runsForPaths(select(EXAMPLES))],
  ];
}

/** In CI, a test whose requirement is missing has failed. */
function withSkipsFailed(run: Run, result: RunResult): RunResult {
  if (Deno.env.get("CI") !== "true") return result;
  const skips = failedTests(
    run,
    result.cases,
    ({ name, outcome }) =>
      outcome === "skipped" && !isExpectedSkip(name)
        ? ["CI must not skip this test.", ...missingRequirements()].join("\n")
        : undefined,
  );
  const counts = { ...result.counts, failed: result.counts.failed + skips.length };
  return { ...result, counts, failures: [...result.failures, ...skips] };
}

/** A later report of the same run replaces the earlier one. */
function reportPath(run: Run, flags: readonly string[]): string | undefined {
  const folder = Deno.env.get(REPORTS_VARIABLE);
  const name = createHash("sha256").update([...flags, ...filesOf(run)].join()).digest("hex").slice(
    0,
    16,
  );
  return folder ? join(folder, `${name}.json`) : undefined;
}

function saveReport(run: Run, flags: readonly string[], report: RunReport): void {
  const path = reportPath(run, flags);
  if (path === undefined) return;
  Deno.mkdirSync(dirname(path), { recursive: true });
  writeJson(path, report);
}

function hasPassed(run: Run, flags: readonly string[]): boolean {
  const path = reportPath(run, flags);
  return path !== undefined && existsSync(path) &&
    runReportSchema.parse(JSON.parse(Deno.readTextFileSync(path))).failed === 0;
}

function reportRun(run: Run, { cases, counts }: RunResult, seconds: number | undefined): RunReport {
  const names = (isSkipped: boolean) =>
    cases.filter(({ outcome }) => (outcome === "skipped") === isSkipped)
      .map(({ file, name }) => `${file}: ${name}`);
  return {
    name: run.name,
    seconds: seconds === undefined ? {} : divideTime(filesOf(run), seconds, secondsByFile(cases)),
    failed: counts.failed,
    ran: names(false),
    skipped: names(true),
  };
}

function readTimes(): Times {
  return timesSchema.parse(JSON.parse(Deno.readTextFileSync(TIMES_FILE)));
}

/** A run that failed, or skipped every test, says little about the time of its files. */
function recordTimes(reports: readonly RunReport[]): void {
  const measured = reports.filter(({ failed, ran }) => failed === 0 && ran.length > 0)
    .flatMap(({ seconds }) => Object.entries(seconds));
  writeJson(TIMES_FILE, updateTimes(allTestFiles(ROOT), readTimes(), Object.fromEntries(measured)));
}

function writeJson(path: string, value: unknown): void {
  Deno.writeTextFileSync(path, `${JSON.stringify(value, null, 2)}\n`);
}

async function main(args: readonly string[]): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    print(HELP);
    return 0;
  }
  const suites = Object.keys(SUITES);
  const suite = suites.find((flag) => args.includes(flag));
  const isFull = args.includes("--full");
  const isRecording = args.includes("--record-times");
  const ownOptions = [...suites, "--full", "--record-times", "--resume"];
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  const testArgs = args.slice(end);
  const rest = args.slice(0, end).filter((arg) => !ownOptions.includes(arg))
    .flatMap((arg) => /^(--filter|--shard)=(.*)$/s.exec(arg)?.slice(1) ?? arg);
  const isPath = (arg: string, index: number): boolean =>
    !arg.startsWith("-") && !OPTIONS_WITH_VALUE.includes(rest[index - 1] ?? "");
  const paths = [...new Set(rest.filter(isPath))];
  const flags = rest.filter((arg, index) => !isPath(arg, index));
  const shardAt = flags.indexOf("--shard");
  const shardText = shardAt < 0 ? "1/1" : flags.splice(shardAt, 2)[1] ?? "";
  const shard = parseShard(shardText);
  if (shard === undefined) {
    print(`Invalid --shard "${shardText}". Use I/N, with I from 1 to N, such as 2/8.`);
    return 2;
  }
  const isFiltered = flags.includes("--filter");
  const isShown = suite === undefined && paths.length > 0;
  const selected = isShown ? runsForPaths(paths) : runsForSuite(suite, paths);
  const scheduled = scheduleRuns(selected, readTimes(), shard);
  const runs = scheduled.filter((run) => !(args.includes("--resume") && hasPassed(run, flags)));

  const interruption = new AbortController();
  const { signal } = interruption;
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.once(name, () => interruption.abort(new Error(`Interrupted by ${name}`)));
  }
  const results: Counts[] = [];
  const since = (start: number) => `${Math.round((performance.now() - start) / 1_000)} s`;
  const reports: RunReport[] = [];
  const failures: TestFailure[] = [];
  await runInLanes(runs, signal, async (run) => {
    const start = performance.now();
    const options = { flags, testArgs, isShown, isFull, signal };
    const result = withSkipsFailed(run, await runDenoTest(run, options));
    failures.push(...result.failures);
    const { counts, output } = result;
    results.push(counts);
    const seconds = isFiltered ? undefined : (performance.now() - start) / 1_000;
    const report = reportRun(run, result, seconds);
    reports.push(report);
    saveReport(run, flags, report);
    if (counts.failed > 0) print(output);
    const status = `[${results.length}/${runs.length}] ${counts.failed > 0 ? "FAILED" : "ok"}`;
    if (!isShown) print(`${status} ${run.name}: ${summaryOf(counts)} in ${since(start)}`);
  });
  if (isRecording) recordTimes(reports);
  const total = sumOf(results);
  for (const name of total.skipped) print(`Skipped: ${name}`);
  if (!total.skipped.every(isExpectedSkip)) missingRequirements().forEach(print);
  const seed = Deno.env.get("TEST_SEED");
  // A CI script names its own command, which also installs what the tests need.
  const command = Deno.env.get("TEST_COMMAND") || "deno task test";
  failureLines(failures, seed ? `TEST_SEED=${seed} ${command}` : command).forEach(print);
  print(`Took ${since(0)}\n${summaryOf(total)}`);
  const isEmpty = total.passed === 0 && runs.length === scheduled.length;
  return total.failed > 0 || isEmpty || signal.aborted ? 1 : 0;
}

if (import.meta.main) {
  process.chdir(ROOT);
  process.exitCode = await main(Deno.args);
}
