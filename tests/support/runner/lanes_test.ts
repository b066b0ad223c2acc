/** Tests which runs overlap. */

import { deepEqual, equal } from "node:assert/strict";
import type { Run, RunKind } from "./division.ts";
import { runInLanes } from "./lanes.ts";

const KINDS: readonly RunKind[] = ["timeless", "timed", "programs"];
const RUNS: readonly Run[] = KINDS.flatMap((kind) =>
  Array.from(
    { length: kind === "programs" ? 9 : 2 },
    (_, n) => ({ name: kind + n, kind, args: [] }),
  )
);

Deno.test("runInLanes starts each run once, and at most four end-to-end files at a time", async () => {
  const started: string[] = [];
  let programs = 0;
  let programsMax = 0;
  await runInLanes(RUNS, new AbortController().signal, async ({ name, kind }) => {
    started.push(name);
    if (kind === "programs") programsMax = Math.max(programsMax, ++programs);
    await Promise.resolve();
    if (kind === "programs") programs--;
  });
  deepEqual(started.slice(0, 4), ["timed0", "timed1", "programs0", "timeless0"]);
  deepEqual(started.toSorted(), RUNS.map(({ name }) => name).toSorted());
  equal(programsMax, 4);
});

Deno.test("runInLanes starts nothing after an interruption", async () => {
  const interruption = new AbortController();
  let started = 0;
  await runInLanes(RUNS, interruption.signal, () => {
    started++;
    return Promise.resolve(interruption.abort());
  });
  equal(started, 1);
});
