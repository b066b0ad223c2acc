/** Tests how runs that need no GPU move to a worker's CPU slots. */

import { deepEqual, ok } from "node:assert/strict";
import type { JobId } from "../../../../lib/base/id.ts";
import { ADA, ASK, BOB, ONE, SPEC, TWO } from "../slot/slot_scene.ts";
import { DONE, LEFT, NOTHING_TOLD, RESERVE, WorkerScene } from "./worker_scene.ts";

const BOBS = { ...LEFT, jobId: TWO, order: { owner: { client_id: BOB }, spec: SPEC } };
const unneeded = (jobId: JobId) => ({ type: "gpu_use", jobId, isNeeded: false } as const);

/** Ada's job is in the only CPU slot, and Bob's on the only GPU. */
function fullScene(): WorkerScene {
  const scene = new WorkerScene(1, 1);
  scene.step({ type: "started", left: [BOBS, { ...LEFT, isOnCpu: true }] });
  return scene;
}

Deno.test("CPU slots: a run is listed there before its GPU is offered, and its events go on", () => {
  const scene = new WorkerScene(1, 1);
  scene.run();
  deepEqual(scene.step(unneeded(ONE)), [
    `left_gpu ${ONE}`,
    `cpu_jobs ${ONE}`,
    "status available -",
  ]);
  deepEqual(scene.step(unneeded(ONE)), []);
  scene.come(BOB, "bob");
  scene.inquire(BOB, { ...RESERVE, job_id: TWO });
  ok(scene.examined().includes("tell bob job_lease"));
  const line = { stream: "stdout", text: "Tracking", reported: NOTHING_TOLD } as const;
  deepEqual(scene.step({ type: "printed", jobId: ONE, ...line }), [
    "note 2 job_log",
    "tell ada job_log",
  ]);
  deepEqual(scene.step(DONE), [
    "note 3 job_done",
    "tell ada job_done",
    "cpu_jobs",
    `release ${ONE}`,
  ]);
});

Deno.test("CPU slots: a job on several GPUs frees them all", () => {
  const scene = new WorkerScene(3, 1);
  scene.step({ type: "started", left: [{ ...LEFT, slots: [0, 2] }] });
  deepEqual(scene.step(unneeded(ONE)).at(-1), "status available -, available -, available -");
});

Deno.test("CPU slots: while all are taken, a run keeps its GPU", () => {
  const scene = fullScene();
  deepEqual(scene.step(unneeded(TWO)), []);
  deepEqual(scene.step(DONE).slice(-3), [
    `left_gpu ${TWO}`,
    `cpu_jobs ${TWO}`,
    "status available -",
  ]);
});

Deno.test("CPU slots: a run whose trainer has ended keeps its GPU for the review", () => {
  const scene = fullScene();
  scene.step(unneeded(TWO));
  scene.step({ type: "gpu_use", jobId: TWO, isNeeded: true });
  deepEqual(scene.step(DONE), ["note 4 job_done", "cpu_jobs", `release ${ONE}`]);
});

Deno.test("CPU slots: a restart adopts their runs at once, even if it has fewer of them", () => {
  const left = [BOBS, { ...LEFT, isOnCpu: true }];
  const lines = new WorkerScene(1, 0).step({ type: "started", left });
  deepEqual(lines.filter((line) => /^(run|status|cpu_jobs)/.test(line)), [
    "status busy bob",
    `run ${TWO} after 2`,
    `cpu_jobs ${ONE}`,
    `run ${ONE} after 2`,
  ]);
});

Deno.test("CPU slots: a run there can be stopped, cancelled and evicted", () => {
  for (const how of ["stop", "cancel"] as const) {
    const scene = fullScene();
    scene.come(ADA, "ada");
    ok(scene.say(ADA, { type: `job_${how}`, request_id: ASK, job_id: ONE }).includes(`end ${how}`));
  }
  const isRevoked = ({ client_id }: { client_id: string }) => client_id === ADA;
  ok(fullScene().step({ type: "members_removed", isRevoked }).includes("end cancel"));
});

Deno.test("CPU slots: a drain waits for their runs", () => {
  const scene = new WorkerScene(1, 1);
  scene.step({ type: "started", left: [LEFT] });
  scene.step({ type: "draining", notice: "It stops", limitMs: Infinity });
  deepEqual(scene.step(unneeded(ONE)), [`left_gpu ${ONE}`, `cpu_jobs ${ONE}`, "status draining -"]);
  deepEqual(scene.step(DONE).at(-1), "drained");
});

const EXPORT = {
  ...RESERVE,
  spec: {
    kind: "track",
    runner: "sleap-nn",
    package: SPEC.package,
    run_name: "a",
    models: [],
    export: ["csv"],
    export_only: true,
  },
} as const;

/** Bob's job is on the only GPU. */
function busyScene(): WorkerScene {
  const scene = new WorkerScene(1, 1, true);
  scene.step({ type: "started", left: [BOBS] });
  scene.come(ADA, "ada");
  return scene;
}

Deno.test("CPU slots: an export leases one beside a busy GPU, until the lease expires", () => {
  const scene = busyScene();
  scene.inquire(ADA, EXPORT);
  deepEqual(scene.examined(), [
    `cpu_jobs ${ONE}`,
    `prepare ${ONE}`,
    "tell ada job_lease",
    "wake 15000",
  ]);
  scene.now = 15_000;
  deepEqual(scene.step({ type: "woke", slot: ONE }), ["cpu_jobs", `discard ${ONE}`]);
});

Deno.test("CPU slots: an export waits for one, and leaves the GPU free", () => {
  const scene = new WorkerScene(1, 1, true);
  scene.run(EXPORT);
  deepEqual(scene.inquire(ADA, { ...EXPORT, job_id: TWO }), [
    "tell ada busy: All CPU slots of the worker are in use",
  ]);
  scene.inquire(ADA, { ...RESERVE, job_id: TWO });
  ok(scene.examined().includes("tell ada job_lease"));
});

Deno.test("CPU slots: a worker under maintenance takes no export", () => {
  const scene = busyScene();
  scene.step({ type: "obstructed", by: "maintenance", reason: "Upgrading" });
  scene.inquire(ADA, EXPORT);
  deepEqual(scene.examined(), ["tell ada closed: Upgrading"]);
});

Deno.test("CPU slots: one export starts although other runs have them all", () => {
  const scene = busyScene();
  scene.step(unneeded(TWO));
  scene.inquire(ADA, EXPORT);
  ok(scene.examined().includes("tell ada job_lease"));
});
