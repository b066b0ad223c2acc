/** Tests the order of runs, their division into shards, and the table of times. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { type Run, slowRun } from "./division.ts";
import { divideTime, parseShard, scheduleRuns, updateTimes } from "./schedule.ts";

const TIMES = { a: 5, b: 90, c: 40, d: 45, e: 2, f: 4 };
const GROUP: Run = { name: "group", kind: "timed", imports: ["e", "f"] };
const RUNS = [...["a", "b", "c", "d", "new"].map(slowRun), GROUP];

function namesIn(index: number, count: number): string[] {
  return scheduleRuns(RUNS, TIMES, { index, count }).map(({ name }) => name);
}

Deno.test("scheduleRuns starts the longest run first, and assumes that a new file is long", () => {
  deepEqual(namesIn(1, 1), ["b", "d", "c", "new", "group", "a"]);
});

Deno.test("scheduleRuns balances shards by time", () => {
  deepEqual([namesIn(1, 2), namesIn(2, 2)], [["b", "group", "a"], ["d", "c", "new"]]);
});

Deno.test("each run is in exactly one shard, however many there are", () => {
  for (let count = 1; count <= RUNS.length + 1; count++) {
    const names = Array.from({ length: count }, (_, at) => namesIn(at + 1, count)).flat();
    deepEqual(names.toSorted(), RUNS.map(({ name }) => name).toSorted());
  }
});

Deno.test("parseShard accepts only I/N with I from 1 to N", () => {
  deepEqual(parseShard("2/8"), { index: 2, count: 8 });
  ok(parseShard("8/8"));
  for (const text of ["", "2", "0/8", "9/8", "1/0", "1/2/3", "-1/2", "1.5/2"]) {
    equal(parseShard(text), undefined, text);
  }
});

Deno.test("divideTime gives each file its tests' time and a share of the rest", () => {
  deepEqual(divideTime(["a", "b"], 10, { a: 6, helper: 1 }), { a: 8, b: 2 });
  deepEqual(divideTime(["a"], 3.14, {}), { a: 3.1 });
});

Deno.test("updateTimes keeps files that did not run, and drops those that are gone", () => {
  const times = updateTimes(["c", "b", "a", "d"], { a: 1, b: 2, gone: 3 }, { b: 4, c: 5 });
  deepEqual(Object.entries(times), [["a", 1], ["b", 4], ["c", 5]]);
});
