/** Finds a benchmark by name, runs it and prints its measurements. */

import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { z } from "zod";
import { errorMessage } from "../lib/base/error_message.ts";
import { type Bench, readable } from "./bench/bench.ts";

const FOLDER = join(import.meta.dirname ?? ".", "bench");

const benchModuleSchema = z.object({
  bench: z.custom<Bench>((value) =>
    z.object({ summary: z.string(), rounds: z.int().positive(), run: z.function() })
      .safeParse(value).success
  ),
});

/** Returns the benchmarks by name: every file in `bench/` that exports `bench`. */
async function findBenches(): Promise<ReadonlyMap<string, Bench>> {
  const benches = new Map<string, Bench>();
  const files = [...Deno.readDirSync(FOLDER)].filter((file) => file.name.endsWith(".ts"));
  for (const { name } of files.sort((a, b) => a.name.localeCompare(b.name))) {
    const module: unknown = await import(pathToFileURL(join(FOLDER, name)).href);
    const decoded = benchModuleSchema.safeParse(module);
    if (decoded.success) benches.set(name.replace(/\.ts$/, ""), decoded.data.bench);
  }
  return benches;
}

/** Returns the help text, which lists each benchmark and its options. */
export function helpOf(benches: ReadonlyMap<string, Bench>): string {
  const lines = ["Usage: deno task bench NAME [--rounds N] [--json] [OPTIONS]", "", "Benches:"];
  for (const [name, { summary, rounds, options }] of benches) {
    lines.push(`  ${name.padEnd(12)} ${summary} (${rounds} rounds)`);
    for (const [option, { value, summary }] of Object.entries(options)) {
      lines.push(`    --${option} ${value}  ${summary}`);
    }
  }
  return lines.join("\n");
}

/**
 * Parses `--rounds`.
 *
 * @throws {Error} If it is not an integer from 1 to 1,000,000.
 */
function roundsOf(text: string): number {
  const rounds = Number(text);
  if (!Number.isInteger(rounds) || rounds < 1 || rounds > 1_000_000) {
    throw new Error(`Expected --rounds from 1 to 1000000, got ${text}`);
  }
  return rounds;
}

/**
 * Runs the benchmark that `args` name, and prints each measurement.
 *
 * @throws {Error} If the benchmark or an option is unknown, or the benchmark fails.
 */
export async function runBench(
  args: readonly string[],
  benches: ReadonlyMap<string, Bench>,
  print: (line: string) => Promise<void>,
): Promise<void> {
  const [name = "--help", ...rest] = args;
  if (name === "--help" || name === "-h") return await print(helpOf(benches));
  const bench = benches.get(name);
  if (bench === undefined) {
    throw new Error(`Expected one of ${[...benches.keys()].join(", ")}, got ${name}`);
  }
  const { values } = parseArgs({
    args: rest,
    options: {
      ...Object.fromEntries(Object.keys(bench.options).map((key) => [key, { type: "string" }])),
      json: { type: "boolean", default: false },
      rounds: { type: "string", default: String(bench.rounds) },
    },
  });
  const { json, rounds, ...own } = values;
  const options = new Map<string, string>();
  for (const [key, value] of Object.entries(own)) {
    if (typeof value === "string") options.set(key, value);
  }
  for await (const measurement of bench.run({ rounds: roundsOf(rounds), options })) {
    await print(json ? JSON.stringify(measurement) : readable(measurement));
  }
}

if (import.meta.main) {
  process.chdir(join(import.meta.dirname ?? ".", ".."));
  const write = (line: string, to: typeof Deno.stdout | typeof Deno.stderr): Promise<number> =>
    to.write(new TextEncoder().encode(`${line}\n`));
  try {
    await runBench(Deno.args, await findBenches(), async (line) => {
      await write(line, Deno.stdout);
    });
  } catch (error) {
    await write(errorMessage(error), Deno.stderr);
    // Work that ran beside the failed step may still wait for the lab, which is gone.
    process.exit(1);
  }
}
