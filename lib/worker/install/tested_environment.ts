/**
 * The Python and the package versions that CI tests, from the files in `tested`, and uv's arguments
 * for getting as close to them as a computer can.
 *
 * The versions are preferences, not constraints: `uv pip compile` keeps each version in its output
 * file that fits, and replaces the others. So another PyTorch build, another sleap-nn or a missing
 * wheel changes only the packages that it must.
 */

import { join } from "node:path";
import PACKAGES from "./tested/packages.txt" with { type: "text" };
import PYTHON from "./tested/python.txt" with { type: "text" };

/** The minor version of Python, such as `3.13`. */
export const TESTED_PYTHON: string = PYTHON.trim();

/** It has no wheel, and builds without a compiler. */
const SOURCE_ONLY = "antlr4-python3-runtime";

/** A package's version, without a local part such as `+cpu`. */
interface Pin {
  readonly name: string;
  readonly version: string;
}

/** The files of one resolution. */
export interface PackageResolution {
  /** What is asked for. */
  readonly input: string;
  /** The tested versions, which uv replaces with the chosen ones. */
  readonly output: string;
}

/** Writes the files for resolving `requirements` into `folder`. */
export async function prepareResolution(
  folder: string,
  requirements: readonly string[],
): Promise<PackageResolution> {
  const input = join(folder, "requirements.in");
  const output = join(folder, "requirements.txt");
  // A version without a wheel for this computer would otherwise be kept, and compiled.
  const wheels = new Set(pinsIn(PACKAGES).map(({ name }) => name)).difference(
    new Set([SOURCE_ONLY]),
  );
  const lines = [...requirements, ...[...wheels].map((name) => `--only-binary ${name}`)];
  await Deno.writeTextFile(input, `${lines.join("\n")}\n`);
  await Deno.writeTextFile(output, PACKAGES);
  return { input, output };
}

/** Returns uv's arguments for a resolution. `target` has the options for its Python and indexes. */
export function resolveArguments(
  { input, output }: PackageResolution,
  target: readonly string[],
): string[] {
  return ["pip", "compile", ...target, "--quiet", "--no-annotate", "--output-file", output, input];
}

/** Returns the tested packages that a resolution has in another version, as `numpy 2.3.5`. */
export async function untestedVersions({ output }: PackageResolution): Promise<string[]> {
  const tested = Map.groupBy(pinsIn(PACKAGES), ({ name }) => name);
  return pinsIn(await Deno.readTextFile(output))
    .filter(({ name, version }) => tested.get(name)?.every((pin) => pin.version !== version))
    .map(({ name, version }) => `${name} ${version}`);
}

function pinsIn(requirements: string): Pin[] {
  return [...requirements.matchAll(/^([\w.-]+)==([\w.!]+)/gm)]
    .map(([, name = "", version = ""]) => ({ name, version }));
}
