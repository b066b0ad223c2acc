/** Tests reattaching to jobs, with a real server, werift links and real processes. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { Failure } from "../../../lib/base/failure.ts";
import type { JobId } from "../../../lib/base/id.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { removeTree } from "../../../lib/os/folder_content.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { type PeerIdentity, temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { until, withFolder } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import {
  asStranger,
  attachOptionsOf,
  endJob,
  fetchResults,
  followJob,
  InProcessWorker,
  type LabRequest,
  recordsOf,
  submit,
} from "./job_lab.ts";

/** werift's timers and DNS lookups outlive its links by up to a second. */
const WITH_WERIFT = { sanitizeOps: false, sanitizeResources: false };
const SPEC: JobSpec = {
  kind: "train",
  runner: "sleap-nn",
  package: "labels.pkg.slp",
  run_name: "labels",
  config_content: SAMPLE_CONFIG,
};
const LEARNS = `echo epoch,train_loss,val_loss > output/training_log.csv
  echo 0,0.5,0.4 >> output/training_log.csv; echo one; sleep 0.5; echo up
  while [ ! -e go ]; do sleep 0.02; done
  echo 1,0.25,0.2 >> output/training_log.csv; echo two; echo weights > output/best.ckpt`;
const isUp = (event: SubmissionEvent) => event.type === "output" && event.text === "up";

/** A running job whose client has detached. */
class Scene {
  readonly signaling: SignalingLab;
  readonly worker: InProcessWorker;
  readonly identity: PeerIdentity;
  readonly request: LabRequest;
  readonly jobId: JobId;
  readonly events: SubmissionEvent[] = [];

  constructor(parts: Pick<Scene, "signaling" | "worker" | "identity" | "request" | "jobId">) {
    this.signaling = parts.signaling;
    this.worker = parts.worker;
    this.identity = parts.identity;
    this.request = parts.request;
    this.jobId = parts.jobId;
  }

  get options() {
    const watch = (event: SubmissionEvent) => void this.events.push(event);
    return attachOptionsOf(this.signaling, { ...this.request, watch }, this.identity);
  }

  /** Returns the options of an installation that has no record of the job. */
  forgetful(identity = this.identity) {
    const elsewhere = { ...this.request, folder: join(this.request.folder, "worker", "elsewhere") };
    return attachOptionsOf(this.signaling, elsewhere, identity);
  }

  get follow() {
    const outputFolder = join(this.request.folder, "results");
    return { jobId: this.jobId, outputFolder, isFromStart: false, reattachMs: 0 };
  }

  get lines(): string[] {
    return this.events.flatMap((event) => event.type === "output" ? [event.text] : []);
  }
}

function test(what: string, script: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test({
    name: `job attachment: ${what}`,
    ignore: Deno.build.os === "windows",
    ...WITH_WERIFT,
    fn: () =>
      SignalingLab.with((signaling) =>
        withFolder(async (folder) => {
          const worker = await InProcessWorker.start(join(folder, "worker"), script, signaling);
          try {
            await body(await detached(signaling, worker, folder));
          } finally {
            await worker.stop();
          }
        })
      ),
  });
}

/** Submits a job, waits until it prints "up", and detaches. */
async function detached(
  signaling: SignalingLab,
  worker: InProcessWorker,
  folder: string,
): Promise<Scene> {
  const packagePath = join(folder, SPEC.package);
  await Deno.writeTextFile(packagePath, "frames");
  const controller = new AbortController();
  const identity = temporaryIdentity();
  let jobId: JobId | undefined;
  const request = { folder, packagePath, spec: SPEC };
  const end = await endOf(submit(signaling, {
    ...request,
    identity,
    signal: controller.signal,
    watch: (event) => {
      if (event.type === "started") jobId = event.jobId;
      if (isUp(event)) controller.abort("SIGINT");
    },
  }));
  equal(end, "SIGINT");
  ok(jobId !== undefined);
  return new Scene({ signaling, worker, identity, request, jobId });
}

async function endOf(promise: Promise<unknown>): Promise<unknown> {
  try {
    return await promise;
  } catch (error) {
    return error;
  }
}

async function failureOf(promise: Promise<unknown>): Promise<Failure> {
  const end = await endOf(promise);
  ok(end instanceof Failure, String(end));
  return end;
}

test(
  "two terminals follow one job: the results are saved once, and both report it",
  LEARNS,
  async (scene) => {
    const { follow, options, request, worker } = scene;
    const both = [followJob(follow, options), followJob(follow, options)].map(endOf);
    const linked = () => scene.events.filter(({ type }) => type === "linked").length === 2;
    await until("both links", linked);
    await worker.letGo();
    const ends = await Promise.all(both);
    for (const end of ends) ok(!(end instanceof Error), String(end));
    equal(scene.events.filter(({ type }) => type === "saved").length, 2);
    const names = (await Array.fromAsync(Deno.readDir(request.folder))).map(({ name }) => name);
    deepEqual(names.filter((name) => name.startsWith(".")), []);
    equal(await Deno.readTextFile(join(request.folder, "results", "best.ckpt")), "weights\n");
  },
);

test("a reattached client gets the remaining events and the results", LEARNS, async (scene) => {
  const { request, jobId, identity } = scene;
  const before = recordsOf(request).notesOn(jobId).run;
  ok(before !== undefined && before.heard.sequence >= 3);
  equal(before.standing, "running");
  equal(before.output_folder, join(request.folder, "results"));
  await scene.worker.letGo();
  const result = await followJob(scene.follow, scene.options);
  deepEqual(scene.lines, ["two"]);
  deepEqual([result.epochs, result.firstLoss, result.lastLoss], [2, 0.5, 0.25]);
  equal(await Deno.readTextFile(join(result.folder, "best.ckpt")), "weights\n");
  const after = recordsOf(request).notesOn(jobId).run;
  equal(after?.standing, "done");
  deepEqual(await new LocalStore(recordsOf(request).folder).tasks.results(jobId), result);

  const twice = await failureOf(followJob(scene.follow, scene.options));
  equal(twice.kind, "no_place");
  match(
    twice.message,
    /^job-\w+ has finished, and its results may already be downloaded: .*is not empty\. Choose a new or empty folder with --output\.$/,
  );

  // Following a fully seen job again replays it from the start instead of hanging.
  scene.events.length = 0;
  const outputFolder = join(request.folder, "again");
  await followJob({ ...scene.follow, outputFolder }, scene.options);
  deepEqual(scene.lines, ["one", "up", "two"]);

  const copy = join(request.folder, "copy");
  const { files } = await fetchResults(jobId, copy, scene.forgetful(identity));
  deepEqual(files.map(({ path }) => path), ["best.ckpt", "training_log.csv"]);
});

test("an installation that has forgotten the job finds it in the room", LEARNS, async (scene) => {
  await scene.worker.letGo();
  const result = await followJob(scene.follow, scene.forgetful());
  equal(result.epochs, 2);
  match(result.worker, /^gpu-/);
});

test("a job of another room is found if its worker is in this one", LEARNS, async (scene) => {
  const records = recordsOf(scene.request);
  const known = records.notesOn(scene.jobId).run;
  ok(known !== undefined);
  // An earlier release stored only the run's record.
  for (const name of ["tasks", "copies", "records"]) await removeTree(join(records.folder, name));
  const earlier = { ...known, room_id: roomOf("elsewhere1") };
  const job_id = jobIdSchema.parse("job-elsewhere000");
  records.saveRun({ ...earlier, job_id, worker: temporaryIdentity().peerIdOf("absent") });
  const { kind, message } = await failureOf(endJob(job_id, "cancel", scene.options));
  equal(kind, "no_worker");
  match(message, /job-\w+ was submitted to room elsewhere1/);
  equal(scene.worker.status, "busy");
  records.saveRun(earlier);
  equal((await endJob(scene.jobId, "cancel", scene.options)).ending.type, "cancelled");
});

test("a stranger can do nothing with the job", LEARNS, async (scene) => {
  const stranger = await asStranger(scene.forgetful());
  for (
    const attempt of [
      () => followJob(scene.follow, stranger),
      () => endJob(scene.jobId, "cancel", stranger),
      () => fetchResults(scene.jobId, join(scene.request.folder, "theirs"), stranger),
    ]
  ) {
    const { kind, message } = await failureOf(attempt());
    equal(kind, "job_refused");
    match(message, /^job-\w+ belongs to someone else \(\S+\)\. Ask them/);
  }
  equal(scene.worker.status, "busy");
});

test("a lost link is reconnected without losing events", LEARNS, async (scene) => {
  const { worker, events } = scene;
  const options = scene.options;
  const following = followJob({ ...scene.follow, isFromStart: true, reattachMs: 30_000 }, {
    ...options,
    watch: (event) => {
      options.watch(event);
      if (isUp(event)) worker.cutOff();
      if (event.type === "linked" && events.some(({ type }) => type === "worker_lost")) {
        void worker.letGo();
      }
    },
  });
  const result = await following;
  equal(events.filter(({ type }) => type === "worker_lost").length, 1);
  deepEqual(scene.lines, ["one", "up", "two"]);
  equal(result.epochs, 2);
});

test(
  "following times out if the worker does not return, and the job keeps running",
  LEARNS,
  async (scene) => {
    const options = scene.options;
    const following = followJob({ ...scene.follow, isFromStart: true, reattachMs: 1 }, {
      ...options,
      watch: (event) => {
        if (isUp(event)) void scene.worker.leave();
      },
    });
    equal((await failureOf(following)).kind, "worker_lost");
    equal(recordsOf(scene.request).notesOn(scene.jobId).run?.standing, "running");
  },
);

test("a cancel frees the worker and notifies followers", LEARNS, async (scene) => {
  const { jobId, worker } = scene;
  const following = failureOf(followJob(scene.follow, scene.options));
  await until("a follower", () => scene.events.some(({ type }) => type === "linked"));
  const { ending } = await endJob(jobId, "cancel", scene.options);
  deepEqual(ending, { type: "cancelled" });
  equal(recordsOf(scene.request).notesOn(jobId).run?.standing, "cancelled");
  equal((await following).kind, "job_cancelled");
  await until("a free worker", () => worker.status === "available");
  for (const options of [scene.options, scene.forgetful()]) {
    deepEqual((await endJob(jobId, "cancel", options)).ending, { type: "repeated" });
  }
  const late = await failureOf(fetchResults(jobId, join(scene.request.folder, "x"), scene.options));
  match(late.message, /The job was already cancelled and has no results/);
});

test(
  "a stop keeps the model trained so far",
  `echo best > output/best.ckpt; trap 'exit 1' INT; echo up; while :; do sleep 0.02; done`,
  async (scene) => {
    const { ending } = await endJob(scene.jobId, "stop", scene.options);
    deepEqual(ending, { type: "done", isStoppedEarly: true });
    equal(recordsOf(scene.request).notesOn(scene.jobId).run?.standing, "done");
    const result = await followJob(scene.follow, scene.options);
    equal(result.isStoppedEarly, true);
    deepEqual(result.files.map(({ path }) => path), ["best.ckpt"]);
  },
);
