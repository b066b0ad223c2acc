/** Tests that a job on a worker with three GPUs affects only its own slots. */

import { deepEqual } from "node:assert/strict";
import { ADA, BOB, ONE, SPEC, TWO } from "../slot/slot_scene.ts";
import { DONE, LEFT, RESERVE, WorkerScene } from "./worker_scene.ts";

const statuses = (lines: string[]) => lines.filter((line) => line.startsWith("status"));
const BOBS = { ...LEFT, jobId: TWO, order: { owner: { client_id: BOB }, spec: SPEC } };

Deno.test("job slots: a job's leftover processes block only its own GPUs", () => {
  const scene = new WorkerScene(3);
  scene.step({ type: "started", left: [{ ...LEFT, slots: [0, 2] }] });
  deepEqual(scene.step({ type: "obstructed", by: ONE, reason: "A process", slots: [0, 2] }), []);
  deepEqual(statuses(scene.step(DONE)), ["status maintenance -, available -, maintenance -"]);
  deepEqual(scene.step({ type: "cleared", by: ONE }), [
    "status available -, available -, available -",
  ]);
});

Deno.test("job slots: a job on a GPU that is no longer offered takes no other job's slot", () => {
  const left = [{ ...LEFT, slots: [] }, { ...BOBS, slots: [0] }];
  const told = statuses(new WorkerScene(3).step({ type: "started", left }));
  deepEqual(told.at(-1), "status busy bob, busy ada, available -");
});

Deno.test("job slots: a worker has drained when its last job has ended", () => {
  const scene = new WorkerScene(3);
  scene.step({ type: "started", left: [LEFT, BOBS] });
  scene.step({ type: "draining", notice: "It stops", limitMs: Infinity });
  const ends = [ONE, TWO].map((jobId) =>
    scene.step({ type: "ended", jobId, verdict: { type: "cancelled" } })
  );
  deepEqual(ends.map((lines) => lines.includes("drained")), [false, true]);
});

Deno.test("job slots: a job for more GPUs than there are is refused for good", () => {
  const scene = new WorkerScene(3);
  scene.come(ADA, "ada");
  deepEqual(scene.inquire(ADA, { ...RESERVE, spec: { ...SPEC, gpus: 4 } }), [
    "tell ada unsuitable: The job needs 4 GPUs, but the worker has 3",
  ]);
});

Deno.test("job slots: a lease that expired during a pause frees its slot for the queue, not for a late request", () => {
  const scene = new WorkerScene();
  scene.come(ADA, "ada");
  scene.come(BOB, "bob");
  scene.inquire(BOB, { ...RESERVE, job_id: TWO });
  const late = scene.asked;
  scene.inquire(ADA);
  scene.examined();
  scene.now = 20_000;
  deepEqual(scene.examined(undefined, {}, late), [
    `discard ${ONE}`,
    "status available -",
    "examine",
  ]);
  deepEqual(scene.examined(undefined, { queueRefusals: ["Held"] }), ["tell bob busy: Held"]);
});
