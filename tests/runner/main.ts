/** Runs the tests and the examples in doc comments, and ends with `N passed, N failed`. */

import { join } from "node:path";
import process from "node:process";
import { isExpectedSkip, missingRequirements } from "../requirements.ts";
import { divideTests, groupQuickTests, isIn, type Run, slowRun } from "./division.ts";
import { runInLanes } from "./lanes.ts";
import { type Counts, summaryOf, sumOf } from "./report.ts";
import { runDenoTest } from "./test_process.ts";

const HELP = `Usage: deno task test [--slow | --all] [--full] [OPTION]... [PATH]...

Runs the quick tests and the examples in doc comments. Use \`deno check\` for types.

  --slow         Run only the slow tests, whose file names end in _slow_test.ts
  --all          Run the quick and the slow tests
  --full         Run system tests at full size, with their longer scenarios and no time limit.
                 This can take hours, so give a PATH.
  --filter TEXT  Run only tests whose names contain TEXT
  PATH           Run the tests in this file or folder one by one, with their output (in lib, the
                 examples). With --slow or --all, run that part of the suite in parallel.

Other options go to \`deno test\`. The exit code is 1 if a test failed or none ran. A test whose
requirement is missing is skipped; with CI=true it fails. See tests/requirements.ts.`;

const ROOT = join(import.meta.dirname ?? ".", "..", "..");
const EXAMPLES = [
  "lib/base",
  "lib/mesh",
  "lib/worker/core",
  "lib/sleap/config",
  "lib/sleap/runner",
  "lib/client/core",
  "lib/files/core",
  "lib/protocol",
];

/** Options of `deno test` that take the argument after them. */
const OPTIONS_WITH_VALUE = ["--filter", "--reporter"];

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

async function main(args: readonly string[]): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    print(HELP);
    return 0;
  }
  const suites = ["--all", "--slow"];
  const suite = suites.find((flag) => args.includes(flag));
  const isFull = args.includes("--full");
  const rest = args.filter((arg) => ![...suites, "--full"].includes(arg));
  const isPath = (arg: string, index: number): boolean =>
    !arg.startsWith("-") && !OPTIONS_WITH_VALUE.includes(rest[index - 1] ?? "");
  const paths = rest.filter(isPath);
  const flags = rest.filter((arg, index) => !isPath(arg, index));
  const isShown = suite === undefined && paths.length > 0;
  const runs = isShown ? runsForPaths(paths) : runsForSuite(suite, paths);

  const interruption = new AbortController();
  const { signal } = interruption;
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.once(name, () => interruption.abort(new Error(`Interrupted by ${name}`)));
  }
  const results: Counts[] = [];
  const since = (start: number) => `${Math.round((performance.now() - start) / 1_000)} s`;
  const failedRuns: string[] = [];
  await runInLanes(runs, signal, async (run) => {
    const start = performance.now();
    const { counts, output } = await runDenoTest(run, { flags, isShown, isFull, signal });
    results.push(counts);
    if (counts.failed > 0) {
      print(output);
      failedRuns.push(run.name);
    }
    const status = `[${results.length}/${runs.length}] ${counts.failed > 0 ? "FAILED" : "ok"}`;
    if (!isShown) print(`${status} ${run.name}: ${summaryOf(counts)} in ${since(start)}`);
  });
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
