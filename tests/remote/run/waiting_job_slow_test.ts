/**
 * Tests jobs that queue for the only workers that can run them, with a real server and werift
 * links. sleap-nn is a script that waits until the test releases it.
 */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { dryRun } from "../../../lib/remote/run/dry_run.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { RefusedByWorkers } from "../../../lib/remote/run/refusal.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { until, withFolder } from "../../support/condition.ts";
import { writeOutsideLabels } from "../../support/outside_labels.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { InProcessWorker, recordsOf, submit } from "./job_lab.ts";

/** werift's timers and DNS lookups outlive its links by up to a second. */
const WITH_WERIFT = { sanitizeOps: false, sanitizeResources: false };
const WAITS = "while [ ! -e go ]; do sleep 0.02; done; echo weights > output/best.ckpt";
const VIDEO = "/home/ann/fly/clip.mp4";
const SPEC: JobSpec = {
  kind: "train",
  runner: "sleap-nn",
  package: "labels.slp",
  run_name: "fly",
  config_content: SAMPLE_CONFIG,
  maps: [{ from: "/home/ann", to: "lab:" }],
};

interface Scene {
  readonly signaling: SignalingLab;
  readonly folder: string;
  /** The worker that runs the first job until it is released. It has the mount `lab`. */
  readonly busy: InProcessWorker;
  readonly mount: string;
  /** The second job's labels, which reference an external video. */
  readonly packagePath: string;
  /** Starts a free worker, whose `lab` is `mount`, or else an empty folder. */
  join(mount?: string): Promise<InProcessWorker>;
}

function test(what: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test({
    name: `a job that waits: ${what}`,
    ignore: Deno.build.os === "windows",
    ...WITH_WERIFT,
    fn: () =>
      SignalingLab.with((signaling) =>
        withFolder(async (given) => {
          const folder = await Deno.realPath(given);
          const mount = join(folder, "mount");
          const empty = join(folder, "empty");
          for (const path of [mount, empty]) await Deno.mkdir(path);
          const busy = await InProcessWorker.start(join(folder, "busy"), WAITS, signaling, mount);
          const joined: InProcessWorker[] = [];
          const enter = async (its = empty) => {
            const place = join(folder, `free${joined.length}`);
            const free = await InProcessWorker.start(place, WAITS, signaling, its);
            joined.push(free);
            // A client's first answer must list both.
            const knows = (one: InProcessWorker, other: InProcessWorker) =>
              one.peer.view.entries.has(other.peerId) &&
              one.peer.view.liveness.get(other.peerId) === "alive";
            await until("the mesh", () => knows(busy, free) && knows(free, busy));
            return free;
          };
          try {
            const first = submit(signaling, await requestOf(join(folder, "first"), []))
              .then(() => "trained", String);
            await until("a busy worker", () => busy.status === "busy");
            const { packagePath } = await requestOf(join(folder, "second"), [VIDEO]);
            await body({ signaling, folder, busy, mount, packagePath, join: enter });
            await busy.letGo();
            equal(await first, "trained");
          } finally {
            for (const worker of [busy, ...joined]) await worker.stop();
          }
        })
      ),
  });
}

async function requestOf(folder: string, videos: readonly string[]) {
  await Deno.mkdir(folder);
  const packagePath = join(folder, SPEC.package);
  if (videos.length === 0) await Deno.writeTextFile(packagePath, "frames");
  else await writeOutsideLabels(packagePath, videos);
  return { folder, packagePath, spec: SPEC };
}

/** Puts the second job's video on the busy worker's mount. */
async function bringVideo(mount: string): Promise<void> {
  await Deno.mkdir(join(mount, "fly"));
  await Deno.writeTextFile(join(mount, "fly", "clip.mp4"), "frames");
}

interface WaitingJob {
  readonly events: readonly SubmissionEvent[];
  /** Returns the outcome, once the job has ended. */
  ended(): string | undefined;
  /** Counts the listeners on the job's abort signal. */
  listeners(): number;
}

/** Tracks the number of listeners on `signal`. */
function countListeners(signal: AbortSignal): () => number {
  const listening = new Set<unknown>();
  const watched = {
    addEventListener: (listener: unknown) => listening.add(listener),
    removeEventListener: (listener: unknown) => listening.delete(listener),
  };
  for (const name of ["addEventListener", "removeEventListener"] as const) {
    const original = signal[name];
    const value = (...args: unknown[]) => {
      watched[name](args[1]);
      Reflect.apply(original, signal, args);
    };
    Object.defineProperty(signal, name, { value });
  }
  return () => listening.size;
}

/** Submits the second job, and asserts that it is queued. */
async function waits({ signaling, folder, mount, packagePath }: Scene): Promise<WaitingJob> {
  await bringVideo(mount);
  const events: SubmissionEvent[] = [];
  const { signal } = new AbortController();
  const listeners = countListeners(signal);
  let end: string | undefined;
  submit(signaling, {
    signal,
    folder: join(folder, "second"),
    packagePath,
    spec: { ...SPEC, videos: [VIDEO] },
    mayWait: true,
    watch: (event) => events.push(event),
  }).then(() => end = "trained", (error) => end = String(error));
  const isWaiting = () => events.some(({ type }) => type === "waiting");
  await until("a job that waits", () => isWaiting() || end !== undefined);
  equal(end, undefined);
  return { events, ended: () => end, listeners };
}

/** Asserts that the second job queues, and that the busy worker eventually trains it. */
async function waitsAndRuns(
  scene: Scene,
  meanwhile: (events: readonly SubmissionEvent[]) => Promise<void>,
): Promise<void> {
  const { busy } = scene;
  const { events, ended, listeners } = await waits(scene);
  await meanwhile(events);
  while (ended() === undefined) {
    await busy.letGo();
    await until("the next job", () => ended() !== undefined || busy.status === "busy");
  }
  equal(ended(), "trained");
  const chosen = events.flatMap((event) => event.type === "worker_chosen" ? [event.worker] : []);
  equal(chosen.at(-1)?.peer_id, busy.peerId);
  equal(busy.statuses.filter((status) => status === "busy").length, 2);
  equal(listeners(), 0);
}

test("a dry run predicts queueing exactly when the job would queue", async (scene) => {
  const { signaling, folder, packagePath, mount } = scene;
  await bringVideo(mount);
  const ask = (mayWait: boolean) =>
    dryRun({
      packagePath,
      spec: { ...SPEC, videos: [VIDEO] },
      outputFolder: join(folder, "results"),
      reattachMs: 0,
      mayWait,
    }, {
      room: signaling.room,
      identity: temporaryIdentity(),
      rtc: "werift",
      iceServers: [],
      jobsFolder: recordsOf({ folder }).folder,
      log: SILENT_LOG,
      signal: new AbortController().signal,
    });
  const { answers, chosen, queueStatus } = await ask(true);
  deepEqual([answers.map(({ refusal }) => refusal), chosen], [["is busy"], undefined]);
  deepEqual([queueStatus?.position, queueStatus?.waiting], [1, 1]);
  equal((await ask(false)).queueStatus, undefined);
  await Deno.remove(join(mount, "fly"), { recursive: true });
  equal((await ask(true)).queueStatus, undefined, "nobody would ever find the video");
});

test("the free worker does not find the video, and the busy one does", async (scene) => {
  await scene.join();
  await waitsAndRuns(scene, () => Promise.resolve());
});

test("a job restricted to some workers still tries a worker that joins later", async (scene) => {
  await scene.join();
  const { events, ended } = await waits(scene);
  const later = await scene.join(scene.mount);
  await until(
    "the job at the one that came",
    () => later.status === "busy" || ended() !== undefined,
  );
  await later.letGo();
  await until("its end", () => ended() !== undefined);
  equal(ended(), "trained");
  equal(events.filter(({ type }) => type === "waiting").length > 0, true);
  equal(scene.busy.statuses.filter((status) => status === "busy").length, 1);
});

test("a new worker that lacks the video does not fail the job", (scene) =>
  waitsAndRuns(scene, async (events) => {
    const { peerId } = await scene.join();
    // Its turn can pass between two reports, but the job excludes it only after its refusal.
    const isExcluded = (event: SubmissionEvent) =>
      event.type === "waiting" &&
      event.queueStatus.waitReasons.some(({ worker, kind }) =>
        worker === peerId && kind === "unfit"
      );
    await until("the free one's refusal", () => events.some(isExcluded));
  }));

test("a job fails without queueing if no worker can find its video", async (scene) => {
  const { signaling, folder, packagePath } = scene;
  await scene.join();
  const events: SubmissionEvent[] = [];
  const error = await submit(signaling, {
    folder: join(folder, "second"),
    packagePath,
    spec: { ...SPEC, videos: [VIDEO] },
    mayWait: true,
    watch: (event) => events.push(event),
  }).catch((failure) => failure);
  ok(error instanceof RefusedByWorkers, String(error));
  equal(error.lists.length, 2);
  deepEqual(events.filter(({ type }) => type === "waiting"), []);
});
