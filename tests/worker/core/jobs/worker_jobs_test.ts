/**
 * Tests the worker's job state machine: leases, event delivery, access and recovery after a
 * restart.
 */

import { deepEqual, equal } from "node:assert/strict";
import type { RecordedJob, VerdictEvent } from "../../../../lib/files/core/job_record.ts";
import { publicKeySchema } from "../../../../lib/protocol/member/pass.ts";
import type { JobInput } from "../../../../lib/worker/core/jobs/job_input.ts";
import { ADA, ADA_AGAIN, ASK, BOB, INPUTS, ONE, SPEC, TWO } from "../slot/slot_scene.ts";
import { DONE, LEFT, linkOf, NOTHING_TOLD, RESERVE, WorkerScene } from "./worker_scene.ts";

const START = { type: "job_start", request_id: ASK, job_id: ONE } as const;
const CANCEL = { type: "job_cancel", request_id: ASK, job_id: ONE } as const;
const FOLLOW = { type: "job_follow", request_id: ASK, job_id: ONE, after_sequence: 1 } as const;
const FETCH = { type: "job_fetch", job_id: ONE } as const;
const OFFER = {
  type: "transfer_offer",
  job_id: ONE,
  purpose: "inputs",
  manifest: INPUTS,
} as const;
const UNKNOWN = "unknown_job: The job is not on this worker, or belongs to someone else";
const UNEXPECTED = "The worker only accepts inputs for a reserved job";

function printed(text: string): JobInput {
  return { type: "printed", jobId: ONE, stream: "stdout", text, reported: NOTHING_TOLD };
}

/** Builds the stored record of Ada's job, with a verdict of `type`. */
function recordOf(type?: VerdictEvent["type"]): RecordedJob {
  const stamp = { job_id: ONE, attempt: 1, sequence: 4, duration_ms: 1 };
  const verdicts = {
    job_done: { type: "job_done", ...stamp, results: INPUTS, stopped_early: false },
    job_failed: { type: "job_failed", ...stamp, exit_code: 1, reason: "no" },
    job_cancelled: { type: "job_cancelled", ...stamp },
    job_lost: { type: "job_lost", ...stamp, reason: "gone" },
  } as const;
  const verdict = type === undefined ? undefined : verdicts[type];
  return { state: "found", owner: { client_id: ADA }, verdict };
}

Deno.test("worker jobs: a job from its reservation to its results", () => {
  const scene = new WorkerScene();
  deepEqual(scene.come(ADA, "ada"), []);
  deepEqual(scene.inquire(ADA), ["examine"]);
  deepEqual(scene.examined(), [
    "prepare job-one11111",
    "tell ada job_lease",
    "status reserved ada",
    "wake 15000",
  ]);
  deepEqual(scene.say(ADA, OFFER), ["receive ada"]);
  deepEqual(scene.step({ type: "inputs_complete", jobId: ONE }), []);
  deepEqual(scene.say(ADA, START), [
    "status busy ada",
    "note 1 job_accepted",
    "tell ada job_accepted",
    "run job-one11111",
  ]);
  deepEqual(scene.step(printed("one")), ["note 2 job_log", "tell ada job_log"]);
  deepEqual(scene.step(DONE), [
    "note 3 job_done",
    "tell ada job_done",
    "status available -",
    "release job-one11111",
  ]);
  deepEqual(scene.say(ADA, FETCH), ["look_up"]);
  deepEqual(scene.lookedUp(recordOf("job_done")), ["send_results ada"]);
});

const reason = "No";
const refusals: [string, (scene: WorkerScene) => string[], string[]][] = [
  [
    "a missing runner, before examining the machine",
    (scene) =>
      scene.inquire(ADA, { ...RESERVE, spec: { ...SPEC, runner: "sleap-nn", config_content: "" } }),
    ["tell ada no_runner: The worker does not have the runner sleap-nn (available: demo)"],
  ],
  [
    "a GPU that has failed",
    (scene) => scene.inquire(ADA, RESERVE, { gpuFault: reason, trainerFault: "Neither" }),
    ["tell ada closed: No"],
  ],
  [
    "a trainer that fails",
    (scene) => scene.inquire(ADA, RESERVE, { trainerFault: reason }),
    ["tell ada no_runner: demo failed its self-test on the worker: No"],
  ],
  [
    "a failed examination with its refusal",
    (scene) => [...scene.inquire(ADA), ...scene.examined({ code: "too_large", reason })],
    ["examine", "tell ada too_large: No"],
  ],
  [
    "busy if another job's turn came during the examination",
    (scene) => [...scene.inquire(ADA), ...scene.examined(undefined, { queueRefusals: [reason] })],
    ["examine", "tell ada busy: No"],
  ],
  [
    "an inquiry without leasing a slot",
    (scene) => [...scene.inquire(ADA, { ...RESERVE, type: "job_inquire" }), ...scene.examined()],
    ["examine", "tell ada job_suitable"],
  ],
  [
    "nothing to a client that released the job meanwhile",
    (scene) => {
      scene.inquire(ADA);
      return [...scene.say(ADA, { type: "job_release", job_id: ONE }), ...scene.examined()];
    },
    [],
  ],
  [
    "nothing to a client that reconnected meanwhile",
    (scene) => {
      scene.inquire(ADA);
      return [...scene.come(ADA, "ada2"), ...scene.examined()];
    },
    ["close_link ada"],
  ],
  [
    "nothing to a client that is not connected",
    (scene) => scene.inquire(BOB),
    [],
  ],
];
for (const [what, act, expected] of refusals) {
  Deno.test(`worker jobs: answers ${what}`, () => {
    const scene = new WorkerScene();
    scene.come(ADA, "ada");
    deepEqual(act(scene), expected);
  });
}

Deno.test("worker jobs: naming another member's job does not affect that job", () => {
  const scene = new WorkerScene();
  for (const [client, link] of [[BOB, "bob"], [ADA, "ada"]] as const) scene.come(client, link);
  scene.inquire(ADA);
  const asked = scene.asked;
  scene.inquire(BOB);
  deepEqual(scene.examined(undefined, {}, asked)[1], "tell ada job_lease");
});

Deno.test("worker jobs: only the lease holder can upload, and only the reserved inputs", () => {
  const scene = new WorkerScene();
  for (const [client, link] of [[ADA, "ada"], [BOB, "bob"]] as const) scene.come(client, link);
  deepEqual(scene.say(ADA, OFFER), [`tell ada failed: ${UNEXPECTED}`]);
  scene.inquire(ADA);
  scene.examined();
  deepEqual(scene.say(BOB, OFFER), [`tell bob failed: ${UNEXPECTED}`]);
  deepEqual(scene.say(ADA, { ...OFFER, manifest: { files: [] } }), [
    `tell ada failed: ${UNEXPECTED}`,
  ]);
  deepEqual(scene.say(ADA, OFFER), ["receive ada"]);
});

Deno.test("worker jobs: a reconnected client gets missed events before new ones", () => {
  const scene = new WorkerScene();
  scene.run();
  scene.leave(ADA, "ada");
  deepEqual(scene.step(printed("missed")), ["note 2 job_log"]);
  scene.come(ADA_AGAIN, "again");
  deepEqual(scene.say(ADA_AGAIN, FOLLOW), ["look_up"]);
  deepEqual(scene.lookedUp(recordOf()), ["tell again job_following", "replay again after 1"]);
  deepEqual(scene.step(printed("new")), ["note 3 job_log"]);
  scene.step({ type: "caught_up", client: ADA_AGAIN, linkId: linkOf("again") });
  deepEqual(scene.step(printed("newer")), ["note 4 job_log", "tell again job_log"]);
});

Deno.test("worker jobs: a closed or replaced link gets no more events, and its late close is ignored", () => {
  const scene = new WorkerScene();
  scene.run();
  scene.say(ADA, FOLLOW);
  scene.lookedUp(recordOf());
  deepEqual(scene.come(ADA, "newer"), ["end_replay ada", "close_link ada"]);
  scene.say(ADA, FOLLOW);
  deepEqual(scene.leave(ADA, "ada"), []);
  deepEqual(scene.lookedUp(recordOf()), ["tell newer job_following", "replay newer after 1"]);
  deepEqual(scene.leave(ADA, "newer"), ["end_replay newer"]);
});

Deno.test("worker jobs: a client that is ahead of the stored log gets a full replay", () => {
  const scene = new WorkerScene();
  scene.come(ADA, "ada");
  scene.say(ADA, { ...FOLLOW, after_sequence: 5 });
  deepEqual(scene.lookedUp(recordOf("job_lost")), ["tell ada job_following", "replay ada after 0"]);
});

Deno.test("worker jobs: a job that ends during its lookup is still replayed to its end", () => {
  const scene = new WorkerScene();
  scene.run();
  scene.say(ADA, FOLLOW);
  scene.step(DONE);
  deepEqual(scene.lookedUp(recordOf()), ["tell ada job_following", "replay ada after 1"]);
});

Deno.test("worker jobs: other members can neither inspect nor end a job", () => {
  const scene = new WorkerScene();
  scene.run();
  scene.come(BOB, "bob", { name: "bob", key: "B".repeat(43), made_at: 1 });
  deepEqual(scene.say(BOB, CANCEL), [`tell bob ${UNKNOWN}`]);
  scene.say(BOB, FOLLOW);
  deepEqual(scene.lookedUp(recordOf()), [`tell bob ${UNKNOWN}`]);
  scene.say(BOB, FETCH);
  const none = "tell bob failed: The job's results are not on this worker: the job ID is wrong, " +
    "they were removed after download, or the job belongs to someone else";
  deepEqual(scene.lookedUp(recordOf("job_done")), [none]);
  const unreadable = { state: "unreadable", owner: { client_id: ADA }, why: "spoilt" } as const;
  scene.say(BOB, FOLLOW);
  deepEqual(scene.lookedUp(unreadable), [`tell bob ${UNKNOWN}`]);
  scene.say(ADA, FOLLOW);
  deepEqual(scene.lookedUp(unreadable), [
    "tell ada unsuitable: The worker cannot read the job: spoilt",
  ]);
});

Deno.test("worker jobs: a failed job's files can be fetched, if it wrote any", () => {
  const scene = new WorkerScene();
  scene.come(ADA, "ada");
  scene.say(ADA, FETCH);
  deepEqual(scene.lookedUp(recordOf("job_failed")), ["list_results"]);
  deepEqual(scene.listed(), ["send_results ada"]);
  deepEqual(scene.listed({ files: [] }), [
    "tell ada failed: The job has already failed, and its trainer wrote no files",
  ]);
});

Deno.test("worker jobs: after a restart, stored jobs are resumed in order, before new ones", () => {
  const scene = new WorkerScene();
  const lost = { ...LEFT, jobId: TWO, startedAt: undefined, isSupervised: false };
  deepEqual(scene.step({ type: "started", left: [LEFT, lost] }), [
    "take_up job-two22222",
    "status busy ada",
    "note 4 job_lost",
    "status available -",
    "release job-two22222",
    "take_up job-one11111",
    "status busy ada",
    "run job-one11111 after 2",
  ]);
  scene.come(BOB, "bob");
  equal(scene.inquire(BOB, { ...RESERVE, job_id: TWO })[0]?.startsWith("tell bob busy"), true);
});

Deno.test("worker jobs: a removed member's jobs are cancelled, including those from before a restart", () => {
  const key = publicKeySchema.parse("A".repeat(43));
  const out: JobInput = { type: "members_removed", isRevoked: ({ pass }) => pass?.name === "ann" };
  const scene = new WorkerScene();
  scene.come(ADA, "ada", { name: "ann", key, made_at: 1 });
  scene.inquire(ADA);
  deepEqual(scene.examined().slice(2), ["status reserved ann", "wake 15000"]);
  deepEqual(scene.step(out), ["discard job-one11111", "status available -"]);

  const next = new WorkerScene();
  next.step(out);
  const owner = { client_id: ADA, pass: { name: "ann", key, made_at: 1 } };
  deepEqual(next.step({ type: "started", left: [{ ...LEFT, order: { owner, spec: SPEC } }] }), [
    "take_up job-one11111",
    "status busy ann",
    "run job-one11111 after 2",
    "note 4 job_log",
    "end cancel",
  ]);
});

Deno.test("worker jobs: a stopping worker closes the link, so that the client fetches elsewhere", () => {
  const scene = new WorkerScene();
  scene.come(ADA, "ada");
  scene.step({ type: "stopping" });
  scene.say(ADA, FETCH);
  deepEqual(scene.lookedUp(recordOf("job_done")), ["close_link ada"]);
});

Deno.test("worker jobs: the log names a job's end by its kind", () => {
  const { runner, run_name, package: video } = SPEC;
  const prediction = { kind: "track", runner, run_name, package: video, models: ["m"] };
  const files = INPUTS.files.flatMap((file) => [file, { ...file, path: "m/best_model.json" }]);
  const lines = [SPEC, prediction].map((spec) => {
    const scene = new WorkerScene();
    scene.run({ ...RESERVE, spec, inputs: { files } });
    scene.step(DONE);
    return scene.logged.at(-1);
  });
  deepEqual(lines, ["Training ended: done", "Prediction ended: done"]);
});
