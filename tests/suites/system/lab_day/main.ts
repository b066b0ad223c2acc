/** `deno task lab-day SEEDS...`: plays generated days in a lab, and prints those that fail. */

import { parseArgs } from "node:util";
import { systemIo } from "../../../../lib/cli/terminal/io.ts";
import { playDay, verdictLines } from "./days.ts";
import { generateDay } from "./generator.ts";
import { scheduleLines } from "./schedule.ts";

const io = systemIo();
const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: { print: { type: "boolean" }, parallel: { type: "string", default: "4" } },
});
const ranges = positionals.map((text) => /^(\d+)(?:-(\d+))?$/.exec(text));
const parallel = Number(values.parallel);
if (ranges.length === 0 || ranges.includes(null) || !Number.isInteger(parallel) || parallel < 1) {
  io.err("Usage: deno task lab-day [--print] [--parallel N] SEED|FIRST-LAST...");
  Deno.exit(2);
}
const seeds = ranges.flatMap((range) => {
  const first = Number(range?.[1]);
  const last = Number(range?.[2] ?? range?.[1]);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
});

if (values.print) {
  for (const seed of seeds) io.out(scheduleLines(generateDay(seed)).join("\n"));
} else {
  const waiting = seeds.values();
  const failed: number[] = [];
  await Promise.all(Array.from({ length: parallel }, async () => {
    for (const seed of waiting) {
      const verdict = await playDay(seed);
      if (verdict.findings.length > 0) failed.push(seed);
      io.out(verdictLines(verdict).join("\n"));
    }
  }));
  const list = failed.length === 0 ? "" : `; failed: ${failed.toSorted((a, b) => a - b).join(" ")}`;
  io.out(`${seeds.length - failed.length} of ${seeds.length} seeds passed${list}`);
  Deno.exitCode = failed.length === 0 ? 0 : 1;
}
