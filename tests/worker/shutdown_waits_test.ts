/** Tests that a stopping worker explains its long waits, and ends them at their deadlines. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { setImmediate as settled } from "node:timers/promises";
import { addMs, FAR_FUTURE, HOUR_MS, instant, SECOND_MS } from "../../lib/base/time.ts";
import { CHECK_MS, ShutdownWaits, STEP_MS } from "../../lib/worker/shutdown_waits.ts";
import { holdTimers } from "../support/held_timers.ts";

const HANG = new Promise<void>(() => {});

function createScene() {
  const timers = holdTimers(CHECK_MS);
  const lines: string[] = [];
  let elapsedMs = 0;
  const clock = { now: () => instant(elapsedMs), wallMs: () => elapsedMs };
  const waits = new ShutdownWaits(clock, {
    write: (level, message, fields) =>
      lines.push([level, message, fields?.["until"] ?? []].flat().join(" | ")),
  });
  return {
    waits,
    clock,
    /** Advances the time, and returns the new log lines. */
    async pass(durationMs: number) {
      await settled();
      elapsedMs += durationMs;
      timers.fire();
      await settled();
      return lines.splice(0);
    },
    [Symbol.dispose]: () => timers[Symbol.dispose](),
  };
}

Deno.test("a short wait logs nothing, and passes an error on", async () => {
  using scene = createScene();
  const work = Promise.withResolvers<void>();
  const waiting = scene.waits.step("the disk", work.promise);
  deepEqual(await scene.pass(SECOND_MS), []);
  work.reject(new Error("The disk has failed"));
  await rejects(waiting, /The disk has failed/);
  deepEqual(await scene.pass(HOUR_MS), []);
});

Deno.test("a step that hangs is explained once, and ends at its deadline", async () => {
  using scene = createScene();
  const waiting = scene.waits.step("the disk", HANG);
  deepEqual(await scene.pass(2 * SECOND_MS), [
    "info | Waiting for the disk, for up to 13s | 1970-01-01T00:00:15.000Z",
  ]);
  deepEqual(await scene.pass(12 * SECOND_MS), []);
  deepEqual(await scene.pass(SECOND_MS), ["warning | Stopped waiting for the disk after 15s"]);
  await waiting;
});

Deno.test("two requests that wait for the same thing log it once, and again if it changes", async () => {
  using scene = createScene();
  const work = Promise.withResolvers<void>();
  let wait = { subject: "the job", until: FAR_FUTURE, hint: "Press Ctrl-C." };
  const waiting = [1, 2].map(() => scene.waits.wait(work.promise, () => wait));
  deepEqual(await scene.pass(HOUR_MS), [
    "info | Waiting for the job, with no time limit. Press Ctrl-C.",
  ]);
  wait = { ...wait, subject: "its client", until: addMs(scene.clock.now(), HOUR_MS) };
  deepEqual(await scene.pass(0), [
    "info | Waiting for its client, for up to 1h. Press Ctrl-C. | 1970-01-01T02:00:00.000Z",
  ]);
  work.resolve();
  await Promise.all(waiting);
});

Deno.test("the guard ends a hang outside any wait, but only after a request to stop", async () => {
  using scene = createScene();
  const stop = new AbortController();
  const guarded = scene.waits.guard(HANG, stop.signal);
  deepEqual(await scene.pass(HOUR_MS), []);
  stop.abort();
  equal((await scene.pass(2 * SECOND_MS)).length, 1);
  deepEqual(await scene.pass(STEP_MS), [
    "warning | Stopped waiting for the worker's disks and devices to respond after 17s",
  ]);
  await guarded;
});

Deno.test("the guard lets a job finish, and then limits the rest, also without a signal", async () => {
  using scene = createScene();
  const job = Promise.withResolvers<void>();
  let hasExited = false;
  void scene.waits.guard(HANG, new AbortController().signal).then(() => hasExited = true);
  const waiting = scene.waits.wait(job.promise, () => ({ subject: "the job", until: FAR_FUTURE }));
  await scene.pass(HOUR_MS);
  job.resolve();
  await waiting;
  await scene.pass(STEP_MS - 1);
  equal(hasExited, false);
  await scene.pass(1);
  equal(hasExited, true);
});
