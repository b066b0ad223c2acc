/** Tests submissions that are interrupted by the user, a lost link, or the worker's exit. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { Failure } from "../../../lib/base/failure.ts";
import type { JobId } from "../../../lib/base/id.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { WINDOW_BYTES } from "../../../lib/files/core/credit_window.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { noise } from "../../files/transfer/transfer_scene.ts";
import { until } from "../../support/condition.ts";
import {
  asStranger,
  attachOptionsOf,
  fetchResults,
  followJob,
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
  "a start whose answer is lost is not retried on another worker",
  WRITES,
  async (scene) => {
    const { signaling, worker, request } = scene;
    worker.onStart = () => worker.cutOff();
    const error = await endOf(submit(signaling, request));
    ok(error instanceof Failure, String(error));
    equal(error.kind, "worker_lost");
    match(error.message, /may have started\. To check: sleap-rtc follow job-/);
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
    match(error.message, /may have started\. To check: sleap-rtc follow job-/);
  },
);

test(
  "an abort during the start request still records that the job started",
  WAITS,
  async (scene) => {
    const { signaling, worker, request } = scene;
    const controller = new AbortController();
    worker.onStart = (hear) => {
      controller.abort("SIGINT");
      setTimeout(hear, 50);
    };
    let jobId: JobId | undefined;
    const watch = (event: SubmissionEvent) => {
      if (event.type === "started") jobId = event.jobId;
    };
    equal(
      await endOf(submit(signaling, { ...request, signal: controller.signal, watch })),
      "SIGINT",
    );
    ok(jobId !== undefined);
    equal(recordsOf(request).notesOn(jobId).run?.standing, "running");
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
