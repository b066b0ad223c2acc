/** Tests the simulated event loop of a worker. */

import { deepEqual } from "node:assert/strict";
import { SeededRandom } from "../../../../lib/base/random.ts";
import { Timeline } from "../base/timeline.ts";
import { WorkerProcess } from "./worker_process.ts";

Deno.test("a slow process that is paused keeps its inputs in order", () => {
  const timeline = new Timeline();
  const process = new WorkerProcess(timeline, new SeededRandom(1));
  const seen: string[] = [];
  process.slow(500);
  process.enqueue(() => seen.push("before the pause"));
  process.pause();
  process.enqueue(() => seen.push("during the pause"));
  timeline.at(1_000, () => process.resume());
  timeline.run(2_000);
  deepEqual(seen, ["before the pause", "during the pause"]);
});
