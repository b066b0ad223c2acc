/** Builds the programs that benchmarks run: the bundle of this tree, or of an earlier release. */

import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { bundleArguments } from "../../../lib/base/bundled.ts";
import type { Bench, BenchRun } from "../bench.ts";

/** The last release in which every task held its GPU to the end and started its own supervisor. */
const BASELINE_COMMIT = "35c93254";

/** The options that {@linkcode comparedPrograms} reads. */
export const COMPARED_OPTIONS: Bench["options"] = {
  bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
  baseline: { value: "PATH", summary: `Another one (default: a bundle of ${BASELINE_COMMIT})` },
};

/** Returns the program to measure and its baseline. Those that it builds last as long as `stack`. */
export async function comparedPrograms(
  options: BenchRun["options"],
  stack: AsyncDisposableStack,
): Promise<{ bin: string; baseline: string }> {
  return {
    bin: resolve(options.get("bin") ?? await installBundle(stack)),
    baseline: resolve(options.get("baseline") ?? await installBundle(stack, BASELINE_COMMIT)),
  };
}

/** Returns a program that starts a bundle as the npm and Python packages do. */
export async function installBundle(stack: AsyncDisposableStack, commit?: string): Promise<string> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bundle-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const bundle = join(folder, "bundle");
  const program = join(folder, "sleap-rtc");
  if (commit !== undefined) {
    execFileSync("git", ["archive", "--output", join(folder, "sources.tar"), commit]);
    execFileSync("tar", ["-xf", "sources.tar"], { cwd: folder });
  }
  const cwd = commit === undefined ? Deno.cwd() : folder;
  execFileSync(Deno.execPath(), ["task", "--quiet", "bundle", bundle], { cwd });
  const command = [Deno.execPath(), ...bundleArguments(bundle)].map((word) => `'${word}'`);
  await Deno.writeTextFile(program, `#!/bin/sh\nexec ${command.join(" ")} "$@"\n`, { mode: 0o755 });
  return program;
}
