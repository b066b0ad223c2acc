/** Tests the state machine that a client runs for one job on one worker. */

import { equal, match } from "node:assert/strict";
import { addMs, msBetween } from "../../../lib/base/time.ts";
import type { JobOperation } from "../../../lib/remote/core/job_operation.ts";
import { unsupportedRequestFailure } from "../../../lib/remote/core/message_translation.ts";
import { peer } from "../../mesh/peers.ts";
import { INPUTS, SPEC } from "../../worker/core/slot/slot_scene.ts";
import { ClientScene, type Happening, RUN } from "./client_scene.ts";

const FOLLOW: JobOperation = { type: "follow" };
const FETCH: JobOperation = { type: "fetch" };
const CANCEL: JobOperation = { type: "end", how: "cancel" };
/** How long the client keeps trying to reconnect to a lost worker. */
const REATTACH_MS = 30_000;

/** Input sequences that reach each phase: uploading, starting, running and done. */
const SENDING = ["started", "linked", "lease"] as const;
const STARTING = [...SENDING, "inputs sent"] as const;
const RUNNING = [...STARTING, "runs"] as const;
const DONE = [...RUNNING, "done"] as const;

/** Returns the scene after `happenings`. */
function sceneAfter(
  aim: JobOperation,
  happenings: readonly Happening[],
  reattachMs = 0,
): ClientScene {
  const scene = new ClientScene(aim, reattachMs);
  for (const happening of happenings) scene.after(happening);
  return scene;
}

const WHOLE: readonly (readonly [Happening, string])[] = [
  ["started", "link"],
  ["linked", "job_reserve"],
  ["lease", "tell leased, send inputs"],
  ["inputs sent", "job_start"],
  ["runs", "settled, tell started"],
  ["learns", "tell epoch"],
  ["done", "tell trained, hold folder"],
  ["folder held", "job_fetch"],
  ["offer", "receive"],
  ["results home", "close, done"],
  ["lost", ""],
  ["time", ""],
];
Deno.test("client job: from reservation to downloaded results", () => {
  const scene = new ClientScene(RUN);
  for (const [happening, expected] of WHOLE) equal(scene.after(happening), expected, happening);
});

const LOST_UPLOAD = [...SENDING, "lost", "time"] as const;
const LOST_START = [...STARTING, "lost", "time"] as const;
const LOST_JOB = [...RUNNING, "lost", "time"] as const;
const ASKED = ["started", "linked"] as const;
const FETCHING = [...DONE, "folder held"] as const;

/** Each row: title, aim, earlier inputs, next input, and the expected effects. */
const STEPS: readonly (readonly [string, JobOperation, readonly Happening[], Happening, string])[] =
  [
    ["a worker refuses", RUN, ASKED, "busy", "job_release, close, rejected: busy"],
    ["a worker is unreachable", RUN, ["started"], "lost", "close, rejected: worker_lost"],
    ["a worker does not answer", RUN, ASKED, "time", "job_release, close, rejected: worker_lost"],

    ["an upload is lost", RUN, SENDING, "lost", "close, tell worker_lost"],
    ["after a lost upload", RUN, LOST_UPLOAD, "linked", "job_reserve"],
    [
      "the slot was taken during the reconnect",
      RUN,
      [...LOST_UPLOAD, "linked"],
      "busy",
      "job_release, close, rejected: busy",
    ],

    ["a start is lost", RUN, STARTING, "lost", "close, tell worker_lost"],
    ["a start has no answer", RUN, STARTING, "time", "close, tell worker_lost"],
    ["a start is refused", RUN, STARTING, "unsuitable", "job_release, close, failed: job_refused"],
    ["after a lost start", RUN, LOST_START, "linked", "job_follow"],
    ["the lost start had arrived", RUN, [...LOST_START, "linked"], "following", "settled"],
    [
      "the lost start had not arrived",
      RUN,
      [...LOST_START, "linked"],
      "unknown_job",
      "job_reserve",
    ],
    [
      "the job is still waiting for its start",
      RUN,
      [...LOST_START, "linked"],
      "unsuitable",
      "job_reserve",
    ],

    ["a job is lost", RUN, RUNNING, "lost", "close, tell worker_lost"],
    ["after a lost job", RUN, LOST_JOB, "linked", "job_follow"],
    ["the job is still running after a reconnect", RUN, [...LOST_JOB, "linked"], "following", ""],
    [
      "the job ended without a verdict",
      RUN,
      [...LOST_JOB, "linked"],
      "over",
      "close, failed: job_failed",
    ],
    ["it was cancelled", RUN, RUNNING, "cancelled", "close, failed: job_cancelled"],

    ["results are lost", RUN, [...FETCHING, "offer", "lost", "time"], "linked", "hold folder"],
    ["different results are offered", RUN, FETCHING, "another offer", "close, failed: corrupt"],
    ["the worker has no results", RUN, FETCHING, "no results", "close, failed: job_refused"],
    ["the results offer times out", RUN, FETCHING, "time", "close, tell worker_lost"],

    ["a job is followed", FOLLOW, ASKED, "following", "settled"],
    ["the followed job is about to start", FOLLOW, [...ASKED, "not started"], "time", "job_follow"],
    ["this session may have left a lease", FOLLOW, ASKED, "not started", "job_release"],
    ["an event of an earlier subscription precedes the answer", FOLLOW, ASKED, "learns", ""],
    [
      "the job to cancel has not started",
      CANCEL,
      ASKED,
      "not started",
      "close, rejected: job_refused",
    ],
    ["the followed job is unknown", FOLLOW, ASKED, "unknown_job", "close, rejected: job_refused"],
    ["the followed job was lost", FOLLOW, ASKED, "over", "close, failed: job_failed"],
    ["a job is cancelled", CANCEL, ["started"], "linked", "job_cancel"],
    ["the job to cancel has already ended", CANCEL, ASKED, "over", "close, rejected: job_refused"],
    [
      "the job succeeds before the cancel",
      CANCEL,
      [...ASKED, "following"],
      "done",
      "tell trained, close, done",
    ],
    ["results are wanted", FETCH, ["started"], "linked", "hold folder"],
    [
      "the results are on another worker",
      FETCH,
      [...ASKED, "folder held"],
      "no results",
      "close, rejected: job_refused",
    ],
  ];
for (const [what, aim, before, happening, expected] of STEPS) {
  Deno.test(`client job: ${what}: ${expected}`, () => {
    equal(sceneAfter(aim, before, REATTACH_MS).after(happening), expected);
  });
}

/** Each row: title, the inputs before the user gives up, and the expected effects. */
const GIVEN_UP: readonly (readonly [string, readonly Happening[], string])[] = [
  ["without a link", ["started"], "close, failed: SIGINT"],
  ["with a slot asked for", ASKED, "job_release, close, failed: SIGINT"],
  ["with a slot", SENDING, "job_release, close, failed: SIGINT"],
  ["with a job", RUNNING, "close, failed: SIGINT"],
  ["while the worker is away", LOST_JOB.slice(0, -1), "close, failed: SIGINT"],
];
for (const [what, before, expected] of GIVEN_UP) {
  Deno.test(`client job: given up ${what}: ${expected}`, () => {
    equal(sceneAfter(RUN, before, REATTACH_MS).after("given up"), expected);
  });
}

/** Inputs that can arrive while the start request is pending, and their effects. */
const ANSWERS: readonly (readonly [Happening, string])[] = [
  ["runs", "settled, tell started, close, failed: SIGINT"],
  ["unknown_job", "job_release, close, failed: SIGINT"],
  ["lost", "job_release, close, failed: SIGINT"],
  ["time", "job_release, close, failed: SIGINT"],
];
for (const [answer, expected] of ANSWERS) {
  Deno.test(`client job: giving up with a start request pending, followed by ${answer}`, () => {
    const scene = sceneAfter(RUN, STARTING);
    equal(scene.after("given up"), "");
    equal(scene.after("given up"), "");
    equal(scene.after(answer), expected);
  });
}

Deno.test("client job: a job that may have started is not offered to another worker", () => {
  equal(sceneAfter(RUN, STARTING).after("lost"), "job_release, close, failed: worker_lost");
  const there = [...LOST_START, "linked", "unsuitable"] as const;
  match(sceneAfter(RUN, there, REATTACH_MS).after("busy"), /failed: busy$/);
  const unknown = [...LOST_START, "linked", "unknown_job"] as const;
  match(sceneAfter(RUN, unknown, REATTACH_MS).after("busy"), /rejected: busy$/);
});

/** Loses the worker repeatedly, and returns how long the client kept reconnecting. */
function lookedForMs(scene: ClientScene): number {
  const lostAt = scene.now;
  while (scene.after("lost") === "close, tell worker_lost") {
    equal(scene.after("time"), "link");
    scene.now = addMs(scene.now, 2_000);
  }
  return msBetween(lostAt, scene.now);
}

for (
  const [what, before] of [["upload", SENDING], ["start", STARTING], ["job", RUNNING]] as const
) {
  Deno.test(`client job: after a lost ${what}, reconnecting continues for the whole reattach time`, () => {
    equal(lookedForMs(sceneAfter(RUN, before, REATTACH_MS)), REATTACH_MS);
  });
}

Deno.test("client job: a successful reattach resets the reconnect deadline", () => {
  const scene = sceneAfter(RUN, LOST_JOB, REATTACH_MS);
  scene.now = addMs(scene.now, REATTACH_MS - 2_000);
  scene.after("linked");
  scene.after("following");
  equal(lookedForMs(scene), REATTACH_MS);
});

Deno.test("client job: reconnecting without an answer does not reset the deadline", () => {
  const scene = sceneAfter(RUN, [...FETCHING, "time"], REATTACH_MS);
  scene.after("time");
  scene.after("linked");
  scene.after("folder held");
  equal(scene.after("time"), "close, failed: worker_lost");
});

Deno.test("client job: late messages and those for other jobs are ignored", () => {
  const scene = sceneAfter(RUN, ASKED);
  const late = { type: "woke", at: addMs(scene.now, 10_000) } as const;
  equal(scene.take({ type: "heard", message: scene.word("runs", 0, "other") }), "");
  scene.after("lease");
  scene.after("inputs sent");
  equal(scene.take({ type: "heard", message: scene.word("lease", 1) }), "");
  scene.after("runs");
  equal(scene.take(late), "");
  equal(scene.after("inputs sent"), "");
});

Deno.test("client job: a gap in the event sequence is a protocol failure", () => {
  const scene = sceneAfter(RUN, RUNNING, REATTACH_MS);
  const message = scene.word("learns");
  scene.after("learns");
  equal(scene.take({ type: "heard", message }), "close, failed: protocol");
});

Deno.test("client job: an unsupported request names the worker to update", () => {
  const scene = sceneAfter(CANCEL, ASKED);
  const message = {
    type: "unknown_request",
    request_id: scene.asked,
    asked: "job_cancel",
  } as const;
  equal(scene.take({ type: "heard", message }), "close, failed: protocol");
  const words = unsupportedRequestFailure(peer("gpu-a-aaaaaaaaaaaaaaaaaaaa"), message).message;
  equal(
    words,
    "gpu-a runs an older version that does not support job_cancel; update sleap-rtc on that worker",
  );
});

Deno.test("client job: a link that opens after the job has ended is closed", () => {
  equal(sceneAfter(RUN, ["started", "given up"]).after("linked"), "close");
});

Deno.test("client job: a reservation of many files gets the time that a slow line needs for it", () => {
  const files = INPUTS.files.slice(0, 1).flatMap((file) =>
    Array.from({ length: 1_000 }, (_, index) => ({ ...file, path: `${index}.mp4` }))
  );
  const scene = sceneAfter({ type: "run", spec: SPEC, inputs: { files } }, ASKED);
  const askedAt = scene.now;
  scene.after("time");
  const sendingMs = JSON.stringify(files).length / 4;
  equal(Math.abs(msBetween(askedAt, scene.now) - 10_000 - sendingMs) < 1_000, true);
});
