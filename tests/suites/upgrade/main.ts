/** Tries other releases of sleap-nn and sleap-io with the worker's patches, and says what to record. */

import { execFileSync } from "node:child_process";
import { cpSync, globSync, writeSync } from "node:fs";
import { join, resolve } from "node:path";
import { stderr, stdout } from "node:process";
import { ROOT } from "../../support/runner/division.ts";
import { COMPARISONS, forcedInventory, INVENTORY, upgradeAdvice } from "./comparisons.ts";
import { readUpstreamSources, sourceChanges } from "./upstream_sources.ts";

const USAGE = "Usage: deno task upgrade (sleap-nn|sleap-io VERSION|latest|./FOLDER)...";
const PACKAGES = ["sleap-nn", "sleap-io"];
const TESTED = join(ROOT, "lib", "worker", "install", "tested");
const PINS = join(TESTED, "packages.txt");
/** What the tests need of the repository. */
const SOURCES = [
  "deno.json",
  "deno.lock",
  "main.ts",
  "mod.ts",
  "lib",
  "scripts",
  "signaling",
  "tests",
];

function print(text: string): void {
  writeSync(stdout.fd, `${text}\n`);
}

function uv(...args: string[]): void {
  execFileSync("uv", ["--quiet", ...args], { stdio: "inherit" });
}

/** Returns uv's arguments. A folder becomes a wheel, since an installation from source gets no shortcuts. */
function requirementOf(name: string, release: string, scratch: string): string[] {
  if (release === "latest") return ["--upgrade-package", name, name];
  if (!release.includes("/")) return [`${name}==${release}`];
  const built = join(scratch, name);
  uv("build", "--wheel", "--out-dir", built, resolve(Deno.env.get("INIT_CWD") ?? ".", release));
  return globSync(join(built, "*.whl"));
}

/** Returns whether every name exists and every comparison has passed. */
async function tryReleases(
  releases: ReadonlyMap<string, string>,
  interruption: AbortSignal,
): Promise<boolean> {
  await using stack = new AsyncDisposableStack();
  const scratch = await Deno.makeTempDir({ prefix: "sleap-rtc-upgrade-" });
  stack.defer(() => Deno.remove(scratch, { recursive: true }));
  const venv = join(scratch, "venv");
  const python = join(venv, "bin", "python");
  const base = Deno.env.get("SLEAP_PYTHON") ??
    Deno.readTextFileSync(join(TESTED, "python.txt")).trim();
  uv("venv", "--python", base, venv);
  uv("pip", "sync", "--compile-bytecode", "--python", python, "--build-constraints", PINS, PINS);
  const tested = await readUpstreamSources(python);
  // They are installed together, because each may need the other's new release.
  const wanted = [...releases].flatMap(([name, release]) => requirementOf(name, release, scratch));
  uv("pip", "install", "--compile-bytecode", "--python", python, ...wanted);
  const candidate = await readUpstreamSources(python);

  const changes = sourceChanges(tested, candidate);
  const steps = [...releases.keys()]
    .map((name) => `${name} ${tested.versions[name]} to ${candidate.versions[name]}`);
  print(`From ${steps.join(", and ")}:`);
  if (changes.length === 0) print("  No name of the inventory has changed.");
  for (const change of changes) {
    print(`  ${change.state}  ${change.name} (${change.features.join(", ")})`);
  }

  // The shortcuts are forced on in a copy, so that the product needs no switch for that.
  const cwd = join(scratch, "tree");
  for (const path of SOURCES) cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  const sleapNn = join(venv, "bin", "sleap-nn");
  // An installed program would not have the copy's inventory.
  Deno.env.delete("SLEAP_RTC_E2E_BIN");
  // With CI, a test that lacks a tool fails instead of being skipped.
  const env = { ...Deno.env.toObject(), CI: "true", SLEAP_NN: sleapNn, SLEAP_PYTHON: python };
  const failed: string[] = [];
  for (const test of COMPARISONS) {
    await Deno.writeTextFile(join(cwd, INVENTORY), forcedInventory(candidate.versions, failed));
    const args = ["task", "--quiet", "test", "--all", "--full", test];
    const { success } = await new Deno.Command(Deno.execPath(), { args, cwd, env }).spawn().status;
    interruption.throwIfAborted();
    if (!success) failed.push(test);
  }
  print(`\n${upgradeAdvice(candidate.versions, changes, failed).join("\n")}`);
  return failed.length === 0 && changes.every(({ state }) => state !== "missing");
}

const releases = new Map(
  Deno.args.flatMap((name, at) =>
    at % 2 === 0 && PACKAGES.includes(name) ? [[name, Deno.args[at + 1] ?? ""] as const] : []
  ),
);
if (releases.size === 0 || 2 * releases.size !== Deno.args.length) {
  writeSync(stderr.fd, `${USAGE}\n`);
  Deno.exit(2);
}
// Ctrl-C ends the current child process. This one must still delete gigabytes of packages.
const interruption = new AbortController();
Deno.addSignalListener("SIGINT", () => interruption.abort(new Error("Interrupted")));
Deno.exitCode = await tryReleases(releases, interruption.signal) ? 0 : 1;
