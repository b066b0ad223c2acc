/** Tests when frames are held so that the listener gets a turn, with an injected clock. */

import { deepEqual, equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { AcceptPause } from "../../../signaling/http/accept_pause.ts";

/** An event loop whose frames are numbered in the order of their arrival. */
class Loop {
  readonly handled: (number | "closed")[] = [];
  readonly pause = new AcceptPause({
    clock: { now: () => instant(this.#now) },
    afterTurn: (callback) => void this.#callbacks.push(callback),
  });
  readonly #callbacks: (() => void)[] = [];
  #now = 0;
  #arrived = 0;

  /** Runs a turn of 50 ms, and returns the number of frames that are held after it. */
  turn(frames: number, bytesEach = 100): number {
    for (let count = 0; count < frames; count++) {
      const number = this.#arrived++;
      this.pause.frame(bytesEach, () => this.handled.push(number));
    }
    this.#now += 50;
    for (const callback of this.#callbacks.splice(0)) callback();
    return this.#arrived - this.handled.filter((event) => event !== "closed").length;
  }
}

Deno.test("accept pause: frames are held only after crowded turns, until turns are quiet", () => {
  const cases: readonly (readonly [string, frames: number[], held: number[]])[] = [
    ["steady and light", [40, 40, 40, 40, 40, 40], [0, 0, 0, 0, 0, 0]],
    ["bursts", [900, 0, 0, 10, 900, 0, 0, 10], [0, 0, 0, 0, 0, 0, 0, 0]],
    ["saturated", [200, 200, 80, 30, 5, 5, 200], [0, 0, 80, 110, 115, 0, 0]],
    ["saturated, with turns that poll nothing", [200, 0, 200, 0, 200], [0, 0, 0, 0, 200]],
    ["never quiet", Array(10).fill(100), [0, 0, 100, 200, 300, 400, 0, 0, 0, 100]],
  ];
  for (const [name, frames, held] of cases) {
    const loop = new Loop();
    deepEqual(frames.map((count) => loop.turn(count)), held, name);
    deepEqual(loop.handled, [...loop.handled.keys()], name);
  }
});

Deno.test("accept pause: a close waits for the frames before it", () => {
  const loop = new Loop();
  for (const frames of [100, 100, 100]) loop.turn(frames);
  loop.pause.inOrder(() => loop.handled.push("closed"));
  for (const frames of [1, 0, 0]) loop.turn(frames);
  deepEqual(loop.handled.slice(-3), [299, "closed", 300]);
});

Deno.test("accept pause: too many held bytes end a pause", () => {
  const loop = new Loop();
  for (const frames of [100, 100]) loop.turn(frames);
  equal(loop.turn(128, 64 * 1024), 128);
  equal(loop.turn(50, 1), 0);
});
