/** Runs tests with coverage, and prints the line coverage of the core areas and the whole program. */

import { createHash } from "node:crypto";
import { globSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { denoOutput } from "./compile/deno_command.ts";
import { addEarlier, addLines, type FileCoverage, formatLcov, parseLcov } from "./coverage/lcov.ts";
import { areaCounts, AREAS, formatArea } from "./coverage/line_counts.ts";
import { MeasuredProgram } from "./coverage/measured_program.ts";
import { type Executed, formatProfile, NOT_LOADED, ProfileFolder } from "./coverage/profiles.ts";

const REPORT = join("coverage", "lcov.info");

const HELP = `Usage: deno task coverage [--append] [ARGUMENTS OF deno task test]

Runs the quick tests, or those that the arguments select, and prints their line coverage. The exit
code is that of the tests. ${REPORT} has the result for each line.

System tests start a bundle that this command builds, whatever SLEAP_RTC_E2E_BIN says, and its
processes count too. A process that is killed reports nothing. Needs Bash.

  --append  Add to the previous result. A source file that has changed since starts from zero.`;

/** The dashboard's page is not counted: it runs in a browser, where Deno cannot measure it. */
const SOURCES = ["*.ts", "lib/**/*.ts", "signaling/**/*.ts"];
const BROWSER_PAGE = "lib/web/page/";

const SWEEP_MS = 2_000;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function urlOf(path: string): string {
  return pathToFileURL(path).href;
}

function versionOf(path: string): string {
  return createHash("sha256").update(Deno.readFileSync(path)).digest("hex");
}

/** Runs the tests, and returns their exit code. After an interruption, the finished ones count. */
async function runTests(
  args: readonly string[],
  program: MeasuredProgram,
  profiles: ProfileFolder,
): Promise<number> {
  const runner = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "tests/support/runner/main.ts", ...args],
    env: { SLEAP_RTC_E2E_BIN: program.command },
  }).spawn();
  const interrupt = () => runner.kill("SIGTERM");
  process.once("SIGTERM", interrupt);
  // The terminal sends this one to the runner too.
  process.once("SIGINT", () => {});
  const timer = setInterval(() => profiles.sweep(), SWEEP_MS);
  const { code } = await runner.status;
  clearInterval(timer);
  process.off("SIGTERM", interrupt);
  const incomplete = profiles.sweep();
  if (incomplete > 0) print(`Not counted: ${incomplete} profiles that a kill cut short`);
  return code;
}

/** Has Deno turn the profiles of the sources into lines. It also lists those that no test loaded. */
async function sourceLines(
  paths: readonly string[],
  scripts: ReadonlyMap<string, Executed>,
  folder: string,
): Promise<Map<string, FileCoverage>> {
  await Deno.mkdir(folder);
  for (const [index, path] of paths.entries()) {
    const executed = scripts.get(urlOf(path)) ?? NOT_LOADED;
    await Deno.writeTextFile(join(folder, `${index}.json`), formatProfile(urlOf(path), executed));
  }
  await denoOutput(["cache", ...paths], ".");
  return parseLcov(await denoOutput(["coverage", "--lcov", "--exclude=^$", folder], "."));
}

async function main(args: readonly string[]): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    print(HELP);
    return 0;
  }
  const earlier = parseLcov(args.includes("--append") ? await Deno.readTextFile(REPORT) : "");
  const paths = globSync(SOURCES).map((path) => path.replaceAll(sep, "/"))
    .filter((path) => !path.startsWith(BROWSER_PAGE)).toSorted();
  const versions = new Map(paths.map((path) => [path, versionOf(path)]));

  await using cleanup = new AsyncDisposableStack();
  const work = await Deno.realPath(await Deno.makeTempDir({ prefix: "sleap-rtc-coverage-" }));
  cleanup.defer(() => Deno.remove(work, { recursive: true }));
  const raw = join(work, "raw");
  await Deno.mkdir(raw);
  const program = await MeasuredProgram.build(
    work,
    raw,
    new Set(paths.map((path) => resolve(path))),
  );
  const profiles = new ProfileFolder(raw, new Set([...paths.map(urlOf), ...program.urls]));
  const flags = [`--coverage=${raw}`, "--coverage-raw-data-only"];
  const testArgs = [...flags, ...args.filter((arg) => arg !== "--append")];
  const code = await runTests(testArgs, program, profiles);

  const unchanged = paths.filter((path) => versionOf(path) === versions.get(path));
  const fromSources = await sourceLines(paths, profiles.scripts, join(work, "merged"));
  const fromBundle = program.executedLines(profiles.scripts);
  const files = new Map(paths.map((path) => {
    // Deno omits a file that has only types.
    const lines = fromSources.get(resolve(path))?.lines ?? new Map();
    const file = addLines(
      { version: versions.get(path), lines },
      fromBundle.get(resolve(path)) ?? [],
    );
    return [path, addEarlier(file, earlier.get(path))];
  }));
  await Deno.mkdir("coverage", { recursive: true });
  await Deno.writeTextFile(REPORT, formatLcov(files));
  for (const area of AREAS) print(formatArea(area, areaCounts(files, area)));
  for (const path of new Set(paths).difference(new Set(unchanged))) {
    print(`Unreliable, because it changed during the run: ${path}`);
  }
  return code;
}

if (import.meta.main) {
  process.chdir(join(import.meta.dirname ?? ".", ".."));
  process.exitCode = await main(Deno.args);
}
