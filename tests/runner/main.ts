/** Runs the tests and the examples in doc comments, and ends with `N passed, N failed`. */

import { join } from "node:path";
import process from "node:process";
import { isExpectedSkip, missingRequirements } from "../requirements.ts";
import {
  allTestFiles,
  divideTests,
  EXAMPLES,
  filesOf,
  groupQuickTests,
  isIn,
  ROOT,
  type Run,
  slowRun,
} from "./division.ts";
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
import { REPORTS_VARIABLE, type RunReport } from "./shard_report.ts";
import { runDenoTest, type RunResult } from "./test_process.ts";

const HELP = `Usage: deno task test [--slow | --all] [--full] [OPTION]... [PATH]...

Runs the quick tests and the examples in doc comments. Use \`deno check\` for types.

  --slow          Run only the slow tests, whose file names end in _slow_test.ts
  --all           Run the quick and the slow tests
  --full          Run system tests at full size, with their longer scenarios and no time limit.
                  This can take hours, so give a PATH.
  --filter TEXT   Run only tests whose names contain TEXT
  --shard I/N     Run part I of N. The parts are balanced by tests/runner/times.json.
  --record-times  Update that table with the time of each file that passes
  PATH            Run the tests in this file or folder one by one, with their output (in lib, the
                  examples). With --slow or --all, run that part of the suite in parallel.

If ${REPORTS_VARIABLE} names a folder, a JSON report is added to it for \`deno task check-shards\`.

Other options go to \`deno test\`. The exit code is 1 if a test failed or none ran. A test whose
requirement is missing is skipped; with CI=true it fails. See tests/requirements.ts.`;

const TIMES_FILE = "tests/runner/times.json";

/** Options that take the argument after them. */
const OPTIONS_WITH_VALUE = ["--filter", "--reporter", "--shard"];

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function runsForPaths(paths: readonly string[]): Run[] {
  const kinds = Map.groupBy(paths, (path) => path.startsWith("lib/"));
  return [...kinds].map(([isLib, args]) => ({
    name: isLib ? "examples" : "tests",
    kind: "timed",
    args: isLib ? ["--doc", ...args] : args,
  }));
}

function runsForSuite(suite: string | undefined, paths: readonly string[]): Run[] {
  const { quick, slow } = divideTests(ROOT);
  const select = (files: readonly string[]) =>
    files.filter((file) => paths.length === 0 || isIn(file, paths));
  return [
    ...suite === undefined ? [] : select(slow).map(slowRun),
    ...suite === "--slow"
      ? []
      : [...groupQuickTests(select(quick)), ...runsForPaths(select(EXAMPLES))],
  ];
}

/** Lists the skipped tests, and returns how many of them count as failures. */
function reportSkips(skipped: readonly string[]): number {
  const unexpected = skipped.filter((name) => !isExpectedSkip(name));
  const failures = Deno.env.get("CI") === "true" ? unexpected : [];
  for (const name of skipped) {
    print(`${failures.includes(name) ? "FAILED (CI must not skip it)" : "Skipped"}: ${name}`);
  }
  if (unexpected.length > 0) missingRequirements().forEach(print);
  return failures.length;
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
  const suites = ["--all", "--slow"];
  const suite = suites.find((flag) => args.includes(flag));
  const isFull = args.includes("--full");
  const isRecording = args.includes("--record-times");
  const rest = args.filter((arg) => ![...suites, "--full", "--record-times"].includes(arg))
    .flatMap((arg) => /^(--filter|--shard)=(.*)$/s.exec(arg)?.slice(1) ?? arg);
  const isPath = (arg: string, index: number): boolean =>
    !arg.startsWith("-") && !OPTIONS_WITH_VALUE.includes(rest[index - 1] ?? "");
  const paths = rest.filter(isPath);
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
  const runs = scheduleRuns(selected, readTimes(), shard);

  const interruption = new AbortController();
  const { signal } = interruption;
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.once(name, () => interruption.abort(new Error(`Interrupted by ${name}`)));
  }
  const results: Counts[] = [];
  const since = (start: number) => `${Math.round((performance.now() - start) / 1_000)} s`;
  const reports: RunReport[] = [];
  await runInLanes(runs, signal, async (run) => {
    const start = performance.now();
    const result = await runDenoTest(run, { flags, isShown, isFull, signal });
    const { counts, output } = result;
    results.push(counts);
    const seconds = isFiltered ? undefined : (performance.now() - start) / 1_000;
    reports.push(reportRun(run, result, seconds));
    if (counts.failed > 0) print(output);
    const status = `[${results.length}/${runs.length}] ${counts.failed > 0 ? "FAILED" : "ok"}`;
    if (!isShown) print(`${status} ${run.name}: ${summaryOf(counts)} in ${since(start)}`);
  });
  if (isRecording) recordTimes(reports);
  const folder = Deno.env.get(REPORTS_VARIABLE);
  if (folder) {
    await Deno.mkdir(folder, { recursive: true });
    writeJson(join(folder, `shard-${shard.index}-${crypto.randomUUID()}.json`), reports);
  }
  const failedRuns = reports.filter(({ failed }) => failed > 0).map(({ name }) => name);
  const total = sumOf(results);
  const failed = total.failed + reportSkips(total.skipped);
  if (!isShown && failedRuns.length > 0) print(`FAILED: ${failedRuns.join(", ")}`);
  print(`Took ${since(0)}\n${summaryOf({ ...total, failed })}`);
  return failed > 0 || total.passed === 0 || signal.aborted ? 1 : 0;
}

if (import.meta.main) {
  process.chdir(ROOT);
  process.exitCode = await main(Deno.args);
}
