/** Divides the tests into quick and slow, and into processes. */

import { globSync } from "node:fs";
import { join, sep } from "node:path";

/** The root of the repository. */
export const ROOT = join(import.meta.dirname ?? ".", "..", "..", "..");

/** The folders whose doc comments have examples that run with the quick tests. */
export const EXAMPLES = [
  "lib/base",
  "lib/text",
  "lib/mesh",
  "lib/worker/core",
  "lib/sleap/config",
  "lib/sleap/runner",
  "lib/remote/core",
  "lib/files/core",
  "lib/protocol",
];

/** The slow files that `.ci/run` runs. `.ci/full` runs all the others. */
export const GATE_TESTS = [
  // `deno compile` with the pinned Deno.
  "scripts/compile/placeholder_runtime",
  // The names that we patch, in the real sleap-nn.
  "sleap/upstream/installed_names",
  // The installed program, with an election after a kill.
  "suites/system/binary",
  "suites/system/conformance",
  // A job that outlives its worker and its laptop.
  "suites/system/failover",
  // The five main commands.
  "suites/system/readme",
  // A training and a tracking with the real sleap-nn.
  "suites/system/real_trainer",
  "suites/system/track",
  // A batch of exports with a corrected pose.
  "suites/system/trainer/export",
  "suites/system/unattended",
  "suites/system/up",
  // A mesh, an election and a job on werift's links.
  "suites/system/werift_mesh",
].map((name) => `tests/${name}_slow_test.ts`);

/** Folders so large that each subfolder gets a process. */
const SPLIT = ["tests/suites/", "tests/support/", "tests/worker/"];
const PROGRAMS = ["tests/suites/system/"];
const TIMELESS = ["tests/mesh/", "tests/protocol/", "tests/suites/sim/", "tests/files/core/"];

/**
 * `programs` start many processes, `timed` tests have deadlines, and `timeless` tests use a simulated
 * clock and can run at low priority.
 */
export type RunKind = "programs" | "timed" | "timeless";

/** One `deno test` process: its arguments, or the test files that share its modules. */
export type Run =
  & { readonly name: string; readonly kind: RunKind }
  & ({ readonly args: readonly string[] } | { readonly imports: readonly string[] });

/** Files with tests, as paths from the root of the tree. */
export interface Division {
  readonly quick: readonly string[];
  readonly slow: readonly string[];
}

/** Finds the test files under `root`. A file is slow if its name ends in `_slow_test.ts`. */
export function divideTests(root: string): Division {
  const files = globSync("tests/**/*_test.ts", { cwd: root })
    .map((path) => path.replaceAll(sep, "/")).toSorted();
  const isSlow = (path: string) => path.endsWith("_slow_test.ts");
  return { quick: files.filter((path) => !isSlow(path)), slow: files.filter(isSlow) };
}

/** Everything that a complete run covers: the test files, and the folders with examples. */
export function allTestFiles(root: string): string[] {
  const { quick, slow } = divideTests(root);
  return [...quick, ...slow, ...EXAMPLES];
}

/** The files and folders that `run` tests. */
export function filesOf(run: Run): readonly string[] {
  return "imports" in run ? run.imports : run.args.filter((arg) => !arg.startsWith("-"));
}

/** Gives a slow test file a process of its own. */
export function slowRun(path: string): Run {
  const kind = isIn(path, PROGRAMS) ? "programs" : isIn(path, TIMELESS) ? "timeless" : "timed";
  return { name: path, kind, args: [path] };
}

/** Groups quick test files into one process per folder. */
export function groupQuickTests(paths: readonly string[]): Run[] {
  const folderOf = (path: string) =>
    path.split("/").slice(0, -1).slice(0, isIn(path, SPLIT) ? 3 : 2).join("/");
  return [...Map.groupBy(paths, folderOf)]
    .map(([name, imports]) => ({
      name,
      kind: isIn(`${name}/`, PROGRAMS) ? "programs" : "timed",
      imports,
    }));
}

/** Returns whether `path` starts with one of `prefixes`. */
export function isIn(path: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => path.startsWith(prefix));
}
