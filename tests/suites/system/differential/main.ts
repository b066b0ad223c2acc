/** `deno task differential [COUNT [FIRST_SEED [STEP]]]`: compares generated projects with sleap-nn run directly. */

import { availableParallelism } from "node:os";
import { systemIo } from "../../../../lib/cli/terminal/io.ts";
import { BIN } from "../harness/tested_program.ts";
import { compareProjects } from "./comparison.ts";

/** A project keeps one core busy, so each core gets a lab. Lower: more time goes into starting labs. */
const PROJECTS_PER_LAB_MIN = 20;

const io = systemIo();
const [count = 100, first = 1, step = 1, ...rest] = Deno.args.map(Number);
const sleapNn = io.env("SLEAP_NN");
const movementPython = io.env("MOVEMENT_PYTHON");
const isValid = rest.length === 0 &&
  [count, first, step].every((n) => Number.isInteger(n) && n > 0);
if (!sleapNn || !movementPython || !isValid) {
  io.err(
    "Usage: SLEAP_NN=PATH MOVEMENT_PYTHON=PATH deno task differential [COUNT [FIRST_SEED [STEP]]]",
  );
  Deno.exit(2);
}
const seeds = Array.from({ length: count }, (_, index) => first + index * step).values();
const counts = { same: 0, refused: 0, different: 0, failed: 0 };
const traits = new Map<string, number>();
const options = { sleapNn, movementPython, bin: BIN };
const labs = Math.min(availableParallelism(), Math.ceil(count / PROJECTS_PER_LAB_MIN));
await Promise.all(Array.from({ length: labs }, async () => {
  for await (const { detail, ...comparison } of compareProjects(seeds, options)) {
    counts[comparison.outcome]++;
    for (const trait of new Set(comparison.traits)) traits.set(trait, (traits.get(trait) ?? 0) + 1);
    io.out(JSON.stringify(comparison));
    if (detail !== undefined) io.err(detail);
  }
}));
const drawn = Object.fromEntries([...traits].toSorted());
io.out(JSON.stringify({ projects: count, ...counts, traits: drawn }));
Deno.exit(counts.different + counts.failed === 0 ? 0 : 1);
