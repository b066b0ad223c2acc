/** Tests submissions that are interrupted by the user, a lost link, or the worker's exit. */

import { deepEqual, equal, fail, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { Failure } from "../../../lib/base/failure.ts";
import type { JobId } from "../../../lib/base/id.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { WINDOW_BYTES } from "../../../lib/files/core/credit_window.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { noise } from "../../files/transfer/transfer_scene.ts";
import { until } from "../../support/condition.ts";
import {
  asStranger,
  attachOptionsOf,
  endJob,
  fetchResults,
  followJob,
  type LabRequest,
  recordsOf,
  submit,
} from "./job_lab.ts";
import { endOf, leftovers, SCRIPTED, test, WAITS, WRITES } from "./submission_scene.ts";

test("no events are delivered after an abort", `seq 200; ${WAITS}`, async (scene) => {
  const { signaling, request } = scene;
  const controller = new AbortController();
  const told: string[] = [];
  const watch = (event: SubmissionEvent) => {
    if (event.type !== "output") return;
    told.push(event.text);
    controller.abort("SIGINT");
  };
  const submission = submit(signaling, { ...request, signal: controller.signal, watch });
  equal(await endOf(submission), "SIGINT");
  deepEqual(told, ["1"]);
});

const stages: [SubmissionEvent["type"], string, string][] = [
  ["worker_chosen", WRITES, "available"],
  ["linked", WRITES, "available"],
  ["leased", WRITES, "available"],
  ["uploaded", WRITES, "available"],
  ["started", WAITS, "busy"],
  ["trained", WRITES, "available"],
];
for (const [stage, script, status] of stages) {
  test(`an abort at \`${stage}\` ends it and leaves nothing`, script, async (scene) => {
    const { signaling, worker, request } = scene;
    const controller = new AbortController();
    const watch = (event: SubmissionEvent) => {
      if (event.type === stage) controller.abort("SIGINT");
    };
    const submission = submit(signaling, { ...request, signal: controller.signal, watch });
    equal(await endOf(submission), "SIGINT");
    deepEqual(await leftovers(request.folder), []);
    // A running job continues, but a reservation is released immediately.
    await until(`a worker that is ${status}`, () => worker.status === status);
  });
}

for (
  const [what, start] of [
    ["is lost", () => {}],
    ["arrives but loses its answer", (hear: () => void) => hear()],
  ] as const
) {
  test(`a start request that ${what} is retried`, WRITES, async (scene) => {
    const { signaling, worker, request } = scene;
    worker.onStart = (hear) => {
      worker.onStart = undefined;
      worker.cutOff();
      start(hear);
    };
    const events: string[] = [];
    const watch = ({ type }: SubmissionEvent) => events.push(type);
    const result = await endOf(submit(signaling, { ...request, watch, reattachMs: 30_000 }));
    ok(!(result instanceof Error), String(result));
    equal(events.filter((type) => type === "started").length, 1);
    equal(worker.statuses.filter((status) => status === "busy").length, 1);
  });
}

test(
  "a start that is lost for good ends as a lost run, and frees its slot",
  WRITES,
  async (scene) => {
    const { signaling, worker, request } = scene;
    worker.onStart = () => worker.cutOff();
    const error = await endOf(submit(signaling, request));
    ok(error instanceof Failure, String(error));
    equal(error.kind, "job_failed");
    match(error.message, /its worker no longer has it/);
    deepEqual(await recordedStates(request), ["failed"]);
    deepEqual(worker.statuses, ["reserved", "available"]);
  },
);

test(
  "a job with an unreadable record on its worker is not retried on another",
  WAITS,
  async (scene) => {
    const { signaling, worker, request } = scene;
    worker.onStart = (hear) => {
      worker.onStart = undefined;
      worker.cutOff();
      hear();
      for (const { name } of Deno.readDirSync(join(worker.folder, "jobs"))) {
        Deno.writeTextFileSync(join(worker.folder, "jobs", name, "job.json"), "spoilt");
      }
    };
    const error = await endOf(submit(signaling, { ...request, reattachMs: 30_000 }));
    ok(error instanceof Failure, String(error));
    match(error.message, /The worker cannot read the job/);
    deepEqual(await recordedStates(request), ["running"]);
    deepEqual(worker.statuses, ["reserved", "busy"]);
  },
);

test(
  "an abort during the start request withdraws the job, although it has started",
  WAITS,
  async (scene) => {
    const { signaling, worker, request } = scene;
    const controller = new AbortController();
    worker.onStart = (hear) => {
      controller.abort("SIGINT");
      setTimeout(hear, 50);
    };
    equal(await endOf(submit(signaling, { ...request, signal: controller.signal })), "SIGINT");
    deepEqual(await recordedStates(request), ["cancelled"]);
    await until("the start", () => worker.statuses.includes("busy"));
    await until("a free worker", () => worker.status === "available");
  },
);

test(
  "partial results are kept, and `results` resumes the download",
  WRITES,
  async (scene) => {
    const { signaling, request } = scene;
    const controller = new AbortController();
    const identity = temporaryIdentity();
    let jobId: JobId | undefined;
    const watch = (event: SubmissionEvent) => {
      if (event.type === "started") jobId = event.jobId;
      if (event.type === "downloaded" && event.bytes > 0) controller.abort("SIGINT");
    };
    const ours = { ...request, identity, watch, signal: controller.signal };
    equal(await endOf(submit(signaling, ours)), "SIGINT");
    ok(jobId !== undefined);
    deepEqual(await leftovers(request.folder), [`.results.${jobId}.incomplete`]);
    // A failed attempt in between must not discard the partial download.
    const nowhere = await asStranger(attachOptionsOf(signaling, request, identity));
    await endOf(
      followJob({
        jobId,
        outputFolder: join(request.folder, "results"),
        isFromStart: true,
        reattachMs: 0,
      }, nowhere),
    );
    deepEqual(await leftovers(request.folder), [`.results.${jobId}.incomplete`]);
    await fetchResults(
      jobId,
      join(request.folder, "results"),
      attachOptionsOf(signaling, request, identity),
    );
    deepEqual(await leftovers(request.folder), ["results"]);
  },
);

test(
  "a worker that leaves during training fails the submission immediately",
  WAITS,
  async (scene) => {
    const { signaling, worker, request } = scene;
    let stopping: Promise<void> | undefined;
    const watch = (event: SubmissionEvent) => {
      if (event.type === "output") stopping ??= worker.leave();
    };
    const error = await endOf(submit(signaling, { ...request, watch }));
    await stopping;
    ok(error instanceof Failure, String(error));
    equal(error.kind, "worker_lost");
    deepEqual(await leftovers(request.folder), []);
  },
);

test("a worker that shuts down cleanly reports the run as lost", WAITS, async (scene) => {
  const { signaling, worker, request } = scene;
  let stopping: Promise<void> | undefined;
  const watch = (event: SubmissionEvent) => {
    if (event.type === "output") stopping ??= worker.jobService.stop();
  };
  const error = await endOf(submit(signaling, { ...request, watch }));
  await stopping;
  ok(error instanceof Failure, String(error));
  equal(error.kind, "job_failed");
  match(error.message, /was lost: The worker was stopped/);
});

test(
  "an upload resumes after a lost link",
  `${WRITES}; cp -a inputs seen`,
  async (scene) => {
    const { signaling, worker, request } = scene;
    // The sender is at most one window ahead, so the upload cannot be complete at the cut.
    const frames = noise(2 * BLOCK_BYTES + WINDOW_BYTES + 9);
    await Deno.writeFile(request.packagePath, frames);
    const wanted: number[] = [];
    let lost = 0;
    const watch = (event: SubmissionEvent) => {
      if (event.type === "worker_lost") lost++;
      if (event.type !== "uploaded") return;
      if (wanted.at(-1) !== event.bytesMax) wanted.push(event.bytesMax);
      if (lost === 0 && event.bytes > 1.5 * BLOCK_BYTES) worker.cutOff();
    };
    const result = await endOf(submit(signaling, { ...request, watch, reattachMs: 20_000 }));
    ok(!(result instanceof Error), String(result));
    equal(lost, 1);
    // The worker had confirmed half of the second block, and must keep that too.
    const [first, second = 0] = wanted;
    deepEqual([wanted.length, first], [2, frames.length], wanted.join());
    ok(second < frames.length - 1.5 * BLOCK_BYTES, `${second} bytes again`);
    const [job] = await Array.fromAsync(Deno.readDir(join(worker.folder, "jobs")));
    const arrived = join(worker.folder, "jobs", job?.name ?? "", "seen", SCRIPTED.package);
    deepEqual(await Deno.readFile(arrived), frames);
  },
);

/** Returns the state of each job that the laptop has recorded. */
async function recordedStates(request: LabRequest): Promise<string[]> {
  const store = new LocalStore(recordsOf(request).folder);
  const jobs = await store.submissions(fail);
  return await Promise.all(jobs.map(async ({ job_id }) => (await store.tasks.read(job_id)).state));
}

test("a job is recorded before its upload, which outlasts the retries", WRITES, async (scene) => {
  const { signaling, worker, request } = scene;
  const frames = noise(2 * BLOCK_BYTES + WINDOW_BYTES + 9);
  await Deno.writeFile(request.packagePath, frames);
  const wanted: number[] = [];
  let wasRecorded: boolean | undefined;
  let isCut = false;
  const watch = (event: SubmissionEvent) => {
    if (event.type === "leased") {
      wasRecorded ??= new LocalStore(recordsOf(request).folder).hasSubmission(event.jobId);
    }
    if (event.type !== "uploaded") return;
    wanted.push(event.bytesMax);
    if (isCut || event.bytes <= 1.5 * BLOCK_BYTES) return;
    isCut = true;
    worker.cutOff();
  };
  await submit(signaling, { ...request, watch, mayWait: true });
  equal(wasRecorded, true);
  ok(Number(wanted.at(-1)) <= frames.length - BLOCK_BYTES, `${wanted.at(-1)} bytes again`);
  deepEqual(await recordedStates(request), ["succeeded"]);
});

test("an upload that ends for good leaves no job that could still run", WRITES, async (scene) => {
  const { signaling, worker, request } = scene;
  const interrupt = new AbortController();
  const at = (act: () => void) => ({ type }: SubmissionEvent) => type === "leased" && act();
  const watch = at(() => interrupt.abort("SIGINT"));
  const interrupted = { ...request, mayWait: true, signal: interrupt.signal, watch };
  equal(await endOf(submit(signaling, interrupted)), "SIGINT");
  await until("a free worker", () => worker.status === "available");
  const error = await endOf(submit(signaling, { ...request, watch: at(() => worker.cutOff()) }));
  ok(error instanceof Failure, String(error));
  equal(error.kind, "worker_lost");
  deepEqual(await recordedStates(request), ["failed", "cancelled"]);
});

test("another command can cancel a job during its upload", WRITES, async (scene) => {
  const { signaling, worker, request } = scene;
  const identity = temporaryIdentity();
  const leased = Promise.withResolvers<JobId>();
  const watch = (event: SubmissionEvent) => event.type === "leased" && leased.resolve(event.jobId);
  worker.takesData = false;
  const ended = endOf(submit(signaling, { ...request, identity, watch, mayWait: true }));
  await endJob(await leased.promise, "cancel", attachOptionsOf(signaling, request, identity));
  const error = await ended;
  ok(error instanceof Failure, String(error));
  equal(error.kind, "job_cancelled");
  await until("a free worker", () => worker.status === "available");
  ok(!worker.statuses.includes("busy"));
});
