/** A watch over a trainer that a test holds in its hands: what it tells, and when it tries again. */

import { deepEqual, equal } from "node:assert/strict";
import { systemClock } from "../../../lib/runtime/system/clock.ts";
import type { TrialResult } from "../../../lib/runtime/trainer/trainer_trial.ts";
import { TrainerWatch } from "../../../lib/runtime/trainer/trainer_watch.ts";
import { until } from "../condition.ts";

Deno.test("a trainer that fails is tried again until it works, and each change is told", async () => {
  const results: (TrialResult | Error)[] = [
    new Error("No space left on device"),
    { state: "fails", reason: "No module named 'torch'" },
    { state: "works", device: "cuda:0" },
  ];
  const told: unknown[] = [];
  const logged: string[] = [];
  let trials = 0;
  await using watch: TrainerWatch = new TrainerWatch({
    attempt: () => {
      const result = results[trials++] ?? new Error("Nobody should try it again");
      return result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
    },
    runner: "sleap-nn",
    version: "0.3.5",
    isTrusted: false,
    clock: systemClock,
    log: { write: (level, message) => void logged.push(`${level} ${message}`) },
    tell: () => void told.push([watch.fault, watch.properties]),
    againMs: 1,
  });
  equal(watch.fault, undefined);
  deepEqual(watch.properties, { tried_runner: "sleap-nn", is_trying_trainer: true });
  await until("both words", () => told.length === 2);
  deepEqual(told, [
    ["No space left on device", {
      tried_runner: "sleap-nn",
      trainer_fault: "No space left on device",
    }],
    [undefined, { tried_runner: "sleap-nn", trainer_device: "cuda:0" }],
  ]);
  equal(trials, 3);
  deepEqual(logged.filter((line) => !line.includes("Running")), [
    "error sleap-nn 0.3.5 cannot train on this computer: No space left on device; the worker " +
    "rejects jobs that need it and will test again in 1ms",
    "error sleap-nn 0.3.5 cannot train on this computer: No module named 'torch'; the worker " +
    "rejects jobs that need it and will test again in 1ms",
    "info sleap-nn 0.3.5 passed its self-test, on cuda:0",
  ]);
});

Deno.test("a trainer that complains of what may be the trial's fault gets jobs, and is told of in the log", async () => {
  const logged: string[] = [];
  const told = Promise.withResolvers<void>();
  await using watch = new TrainerWatch({
    attempt: () =>
      Promise.resolve({ state: "works", device: undefined, complaint: "ValueError: sigma" }),
    runner: "sleap-nn",
    version: "0.9",
    isTrusted: false,
    clock: systemClock,
    log: { write: (level, message) => void logged.push(`${level} ${message}`) },
    tell: () => told.resolve(),
  });
  await told.promise;
  equal(watch.fault, undefined);
  deepEqual(logged.at(-1)?.split(";"), [
    "warning sleap-nn 0.9 failed its self-test: ValueError: sigma",
    " the worker still accepts jobs, because they may not be affected",
  ]);
});

Deno.test("a trial that is ended with its worker is not told", async () => {
  const told: string[] = [];
  const watch = new TrainerWatch({
    attempt: (ended) =>
      new Promise((resolve) => {
        ended.addEventListener("abort", () => resolve({ state: "fails", reason: "killed" }));
      }),
    runner: "sleap-nn",
    version: undefined,
    isTrusted: false,
    clock: systemClock,
    log: { write: (level) => void told.push(level) },
    tell: () => void told.push("told"),
  });
  await watch[Symbol.asyncDispose]();
  deepEqual(told, ["info"]);
});

Deno.test("a trainer that was trusted is tried when a job speaks against it", async () => {
  const trial = Promise.withResolvers<TrialResult>();
  const told: unknown[] = [];
  let trials = 0;
  await using watch: TrainerWatch = new TrainerWatch({
    attempt: () => {
      trials++;
      return trial.promise;
    },
    runner: "sleap-nn",
    version: "0.3.5",
    isTrusted: true,
    clock: systemClock,
    log: { write: () => {} },
    tell: () => void told.push(watch.fault),
  });
  deepEqual([watch.fault, watch.properties, trials], [undefined, {}, 0]);
  watch.doubt("no kernel image");
  await until("a trial", () => trials === 1);
  equal(watch.fault, "no kernel image");
  trial.resolve({ state: "works", device: "cuda:0" });
  await until("both words", () => told.length === 2);
  deepEqual(told, ["no kernel image", undefined]);
});
