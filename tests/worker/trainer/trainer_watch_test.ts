/** Tests when each GPU is self-tested and what is reported, with scripted results. */

import { deepEqual, equal, match } from "node:assert/strict";
import { systemClock } from "../../../lib/os/clock.ts";
import type { TrialResult } from "../../../lib/worker/trainer/trainer_trial.ts";
import {
  CATCH_UP_MS,
  TrainerWatch,
  UNUSED_POLL_MS,
} from "../../../lib/worker/trainer/trainer_watch.ts";
import { until } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";

const WORKS: TrialResult = { state: "works", device: "cuda:0" };
const ECC: TrialResult = { state: "fails", reason: "ECC" };

/** A worker whose GPUs give `results` until the test changes them. */
function watched(results: (TrialResult | Error)[], againMs = 600_000) {
  const tested = [] as number[];
  const logged = [] as string[];
  const busy = new Set<number>();
  const watch = new TrainerWatch({
    slots: results.map((_, slot) => results.length > 1 ? `GPU ${slot}` : undefined),
    attempt: (slot) => {
      const result = results[slot] ?? new Error("There is no such GPU");
      tested.push(slot);
      return result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
    },
    isBusy: (slot) => busy.has(slot),
    isUnused: (slot) => !busy.has(slot),
    runner: "sleap-nn",
    versions: ["0.3.5"],
    clock: systemClock,
    log: { write: (level, message) => void logged.push(`${level} ${message}`) },
    changed: () => {},
    againMs,
  });
  return Object.assign(watch, { tested, logged, busy });
}

Deno.test("a failing version is withdrawn, and the slot only if all fail", async () => {
  const failing = new Set<string | undefined>(["0.3.5"]);
  await using watch = new TrainerWatch({
    slots: [undefined],
    attempt: (_slot, _ended, version) => Promise.resolve(failing.has(version) ? ECC : WORKS),
    isBusy: () => false,
    isUnused: () => true,
    runner: "sleap-nn",
    versions: ["0.3.5", "0.3.4"],
    clock: systemClock,
    log: { write: () => {} },
    changed: () => {},
  });
  const faults = () => [watch.fault, watch.faultOf("0.3.5"), watch.faultOf("0.3.4")];
  await watch.testIdle();
  deepEqual(faults(), [undefined, "ECC (version 0.3.5)", undefined]);
  equal(await watch.confirmFault([0], "0.3.5"), true);
  equal(await watch.confirmFault([0], "0.3.4"), false);
  failing.clear();
  await watch.testIdle();
  deepEqual(faults(), [undefined, undefined, undefined]);
  failing.add("0.3.5").add("0.3.4");
  await watch.testIdle();
  deepEqual(faults(), ["ECC", undefined, undefined]);
});

Deno.test("a failed shortcut stays off for its GPU and version, which stay in service", async () => {
  const faults = [{ shortcut: "kept_model", reason: "it hangs" } as const];
  await using watch = new TrainerWatch({
    slots: ["GPU 0", "GPU 1"],
    attempt: (slot, _ended, version) => {
      const shortcutFaults = slot === 1 && version === "0.3.5" ? faults.splice(0) : [];
      return Promise.resolve({ state: "works", device: "cuda:0", shortcutFaults });
    },
    isBusy: () => false,
    isUnused: () => true,
    runner: "sleap-nn",
    versions: ["0.3.5", "0.3.4"],
    clock: systemClock,
    log: { write: () => {} },
    changed: () => {},
  });
  await watch.testIdle();
  equal(await watch.confirmFault([1], "0.3.5"), false);
  deepEqual(watch.failedShortcuts([0, 1], "0.3.5"), ["kept_model"]);
  deepEqual([watch.failedShortcuts([0], "0.3.5"), watch.failedShortcuts([1], "0.3.4")], [[], []]);
  deepEqual(watch.properties["failed_shortcuts"], ["kept_model (sleap-nn 0.3.5, GPU 1): it hangs"]);
});

Deno.test("a shortcut's crash that did not recur is logged, and turns nothing off", async () => {
  await using watch = watched([{ ...WORKS, shortcutIncidents: ["Segmentation fault"] }]);
  await watch.testIdle();
  deepEqual([watch.fault, watch.failedShortcuts([0], "0.3.5")], [undefined, []]);
  match(watch.logged[1] ?? "", /^warning A prediction with shortcuts failed once .*: Segmentation/);
});

Deno.test("a failing trainer is tested until it passes", async () => {
  const results = [new Error("No space left on device") as TrialResult | Error];
  await using watch = watched(results, 1);
  deepEqual(watch.properties, {});
  const first = watch.testIdle();
  deepEqual(watch.properties, { tried_runner: "sleap-nn", is_trying_trainer: true });
  await first;
  deepEqual([watch.properties, watch.propertiesOf(0)], [
    { tried_runner: "sleap-nn", trainer_fault: "No space left on device" },
    {},
  ]);
  match(watch.logged[1] ?? "", /^error .* cannot train on this computer: No space .* in 1ms$/);
  results[0] = WORKS;
  await until("the repair", () => watch.fault === undefined);
  deepEqual(watch.properties, { tried_runner: "sleap-nn", trainer_device: "cuda:0" });
  equal(watch.logged.at(-1), "info sleap-nn 0.3.5 passed its self-test, on cuda:0");
});

Deno.test("every idle GPU is tested once, and only the faulty one leaves service", async () => {
  await using watch = watched([WORKS, ECC, WORKS]);
  watch.busy.add(2);
  await watch.testIdle();
  deepEqual([watch.tested, watch.fault], [[0, 1], undefined]);
  deepEqual([0, 1, 2].map((slot) => watch.propertiesOf(slot)), [
    {},
    { gpu_fault: "sleap-nn failed its self-test: ECC" },
    {},
  ]);
});

Deno.test("two suspicious failures start a test, unless a job has succeeded between them", async () => {
  await using watch = watched([WORKS, WORKS, WORKS]);
  watch.failed([0], true);
  watch.succeeded([0]);
  watch.failed([1, 2], true);
  deepEqual(watch.tested, []);
  watch.failed([1], true);
  deepEqual(watch.propertiesOf(1), { is_trying_trainer: true });
  equal(await watch.confirmFault([1]), false);
  deepEqual([watch.tested, watch.propertiesOf(1)], [[1, 2], {}]);
});

Deno.test("a confirmed fault has the other idle GPUs tested, since it may be theirs too", async () => {
  await using watch = watched([ECC, ECC]);
  equal(await watch.confirmFault([1]), true);
  await until("the other test", () => watch.fault === "ECC");
  deepEqual(watch.tested, [1, 0]);
});

Deno.test("unrecognized failures in a row start tests, ever more rarely", async () => {
  await using watch = watched([WORKS]);
  const after: number[] = [];
  for (let failures = 1; failures <= 20; failures++) {
    watch.failed([0], false);
    if (watch.properties["is_trying_trainer"] !== true) continue;
    after.push(failures);
    await watch.confirmFault([0]);
  }
  deepEqual(after, [4, 8, 16]);
});

Deno.test("an unknown error fails the test only if the test has passed before", async () => {
  const odd: TrialResult = { ...WORKS, lastError: "ValueError: sigma" };
  const results: TrialResult[] = [odd];
  await using watch = watched(results);
  const faults = [];
  for (const result of [odd, WORKS, { ...odd, lastError: "CUDA out of memory" }, odd]) {
    results[0] = result;
    faults.push(await watch.confirmFault([0]));
  }
  deepEqual(faults, [false, false, false, true]);
  match(watch.logged[1] ?? "", /^warning .*ValueError: sigma; the worker still accepts jobs/);
});

Deno.test("a test that is ended with its worker is not reported", async () => {
  const watch = watched([ECC]);
  const testing = watch.testIdle();
  await watch[Symbol.asyncDispose]();
  await testing;
  deepEqual([watch.fault, watch.logged.length], [undefined, 1]);
});

Deno.test("a patch that has turned itself off is a warning, and no fault", async () => {
  await using watch = watched([{ ...WORKS, notice: "Tracking in blocks has failed" }]);
  await watch.testIdle();
  equal(watch.fault, undefined);
  match(watch.logged.at(-1) ?? "", /^warning sleap-nn 0.3.5 works, but .*"Tracking in blocks/);
});

for (const lastError of ["CUDA out of memory", "No space left on device", "ValueError: sigma"]) {
  Deno.test(`a test that ends with "${lastError}" is repeated, ever more rarely`, async () => {
    using first = holdTimers(CATCH_UP_MS);
    using second = holdTimers(2 * CATCH_UP_MS);
    using third = holdTimers(4 * CATCH_UP_MS);
    const results: TrialResult[] = [{ ...WORKS, lastError }];
    await using watch = watched(results);
    await watch.testIdle();
    equal(first.pending, 1);
    first.fire();
    await until("the longer delay", () => second.pending === 1);
    deepEqual([watch.tested, watch.isInDoubt, watch.isCatchingUp], [[0, 0], false, false]);
    results[0] = { ...WORKS, shortcutFaults: [{ shortcut: "kept_model", reason: "it hangs" }] };
    second.fire();
    await until("the verdict", () => watch.tested.length === 3 && !watch.isCatchingUp);
    deepEqual(watch.failedShortcuts([0], "0.3.5"), ["kept_model"]);
    deepEqual([first.pending, second.pending, third.pending], [0, 0, 0]);
  });
}

Deno.test("a GPU that is busy at startup is tested once it is unused", async () => {
  using delay = holdTimers(CATCH_UP_MS);
  using poll = holdTimers(UNUSED_POLL_MS);
  await using watch = watched([WORKS, WORKS]);
  watch.busy.add(1);
  await watch.testIdle();
  equal(delay.pending, 1);
  delay.fire();
  await until("the wait for the job", () => poll.pending === 1);
  deepEqual(watch.tested, [0]);
  watch.busy.clear();
  poll.fire();
  await until("the test", () => watch.tested.length === 2);
  deepEqual(watch.tested, [0, 1]);
});
