/** Entry point of `deno task simulate`, which runs seeds and lists those that fail. */

import process from "node:process";
import { parseArgs } from "node:util";
import { WORKERS_MAX } from "../../../../lib/base/limits.ts";
import type { SeedOptions } from "../seed.ts";
import { runSeeds, type SeedReport, THREADS_MAX } from "./crew.ts";

const USAGE = `Usage: deno task simulate [--seeds A..B] [--seed N --trace] [--minutes M]
                          [--plans] [--workers N] [--threads N] [--json]

  --seeds A..B  which seeds to run, 1..100 if left out
  --seed N      one seed
  --trace       prints all that happens in it
  --minutes M   goes on with further seeds for that long
  --plans       runs only the simulation of jobs and their keepers
  --workers N   machines in each room, 2 to 10 by the seed if left out
  --threads N   seeds that run at once, as many as there are cores if left out
  --json        prints one JSON object last

A violation does not end the run: each is printed as it is found, and all bad seeds last.`;

/** Parses `A..B` or `A`. */
function parseSeeds(text: string): { first: number; last: number } {
  const [, first, last] = /^(\d+)(?:\.\.(\d+))?$/.exec(text) ?? [];
  if (first === undefined || Number(last ?? first) < Number(first)) {
    throw new Error(`Expected seeds such as 1..100, got ${JSON.stringify(text)}`);
  }
  return { first: Number(first), last: Number(last ?? first) };
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Formats a failed seed, its violation and the command that replays it. */
export function violationLines(
  seed: number,
  violation: string,
  { workers, isPlansOnly }: SeedOptions = {},
): string[] {
  const size = workers === undefined ? "" : ` --workers ${workers}`;
  const part = isPlansOnly ? " --plans" : "";
  return [
    `seed ${seed}: ${violation}`,
    `  replay: deno task simulate --seed ${seed}${size}${part} --trace`,
  ];
}

/** Runs the command and returns its exit code. */
async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: "string", default: "1..100" },
      seed: { type: "string" },
      trace: { type: "boolean", default: false },
      minutes: { type: "string" },
      threads: { type: "string", default: String(navigator.hardwareConcurrency) },
      workers: { type: "string" },
      plans: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    say(USAGE);
    return 0;
  }
  const { first, last } = parseSeeds(values.seed ?? values.seeds);
  const minutes = values.minutes === undefined ? undefined : Number(values.minutes);
  if (minutes !== undefined && !(minutes > 0)) {
    throw new Error(`Expected minutes above 0, got ${values.minutes}`);
  }
  const threads = Number(values.threads);
  if (!Number.isInteger(threads) || threads < 1 || threads > THREADS_MAX) {
    throw new Error(`Expected --threads from 1 to ${THREADS_MAX}, got ${values.threads}`);
  }
  const workers = values.workers === undefined ? undefined : Number(values.workers);
  if (
    workers !== undefined && !(Number.isInteger(workers) && workers >= 2 && workers <= WORKERS_MAX)
  ) {
    throw new Error(`Expected --workers from 2 to ${WORKERS_MAX}, got ${values.workers}`);
  }
  const options = { workers, isPlansOnly: values.plans };
  const badSeeds: number[] = [];
  const startedAt = performance.now();
  const sum = { seeds: 0, violations: 0, virtual_s: 0, wall_s: 0, cpu_s: 0 };
  const heard = ({ seed, violation, virtualMs }: SeedReport) => {
    sum.seeds++;
    sum.virtual_s += virtualMs / 1000;
    if (violation === undefined) return;
    sum.violations++;
    badSeeds.push(seed);
    for (const line of violationLines(seed, violation, options)) say(line);
  };
  const goesOn = (seed: number) =>
    minutes === undefined ? seed <= last : performance.now() - startedAt <= minutes * 60_000;
  const seeds = function* () {
    for (let seed = first; goesOn(seed); seed++) yield seed;
  };
  if (values.trace) {
    // Imported lazily, because without --trace only the threads need them.
    const [{ automergeReady }, { simulateSeed }] = await Promise.all([
      import("../base/automerge.ts"),
      import("../seed.ts"),
    ]);
    await automergeReady();
    for (const seed of seeds()) {
      const { violation, ...outcome } = await simulateSeed(seed, say, options);
      heard(violation === undefined ? outcome : { ...outcome, violation });
    }
  } else {
    await runSeeds(
      seeds(),
      minutes === undefined ? Math.min(threads, last - first + 1) : threads,
      heard,
      options,
    );
  }
  sum.virtual_s = Math.round(sum.virtual_s);
  sum.wall_s = Math.round((performance.now() - startedAt) / 10) / 100;
  const { user, system } = process.cpuUsage();
  sum.cpu_s = Math.round((user + system) / 1e4) / 100;
  badSeeds.sort((one, other) => one - other);
  if (values.json) say(JSON.stringify({ ...sum, bad_seeds: badSeeds }));
  else {
    if (badSeeds.length > 0) say(`bad seeds: ${badSeeds.join(" ")}`);
    say(Object.entries(sum).map((figure) => figure.join(" ")).join("  "));
  }
  return sum.violations > 0 ? 1 : 0;
}

if (import.meta.main) {
  try {
    process.exitCode = await main(Deno.args);
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n${USAGE}\n`);
    process.exitCode = 2;
  }
}
