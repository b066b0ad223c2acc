/** Tests downloading results from a slow or failing worker, with manual timers. */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../../lib/base/failure.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { JobState } from "../../../lib/remote/core/job_state.ts";
import { downloadedResults, driveJob } from "../../../lib/remote/run/job_driver.ts";
import { ResultFolder } from "../../../lib/results/result_folder.ts";
import { Session } from "../../../lib/remote/room/session.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { FileSender } from "../../../lib/files/transfer/file_sender.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { RoomMembership } from "../../../lib/net/room/room_membership.ts";
import { isClientMessage } from "../../../lib/protocol/link/link_message.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { jobOf } from "../../mesh/queued.ts";
import { selfOf } from "../../net/link/hello_self.ts";
import { ManualTimers } from "../../net/link/manual_timers.ts";
import { MemoryBackend } from "../../net/link/memory_backend.ts";
import { needsRoot } from "../../requirements.ts";
import { until, withFolder } from "../../support/condition.ts";
import { LinkEnd } from "../../support/linked_peers.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { mount, unmount } from "../../support/small_disk.ts";

const JOB = jobOf("offered1");
/** The timeout for a results offer. A worker may need this long to hash a failed job's files. */
const OFFER_MS = 300_000;

/** In-memory links to a passive worker that the test controls. */
class WorkerBackend implements LinkBackend {
  readonly name = "native";
  readonly #memory = new MemoryBackend();
  readonly #self: HelloSelf;
  #worker: LinkEnd | undefined;

  constructor(self: HelloSelf) {
    this.#self = self;
  }

  /** The worker's end of the latest link. */
  get worker(): LinkEnd {
    if (this.#worker === undefined) {
      throw new Error("The demo client did not connect to the worker");
    }
    return this.#worker;
  }

  /** The message types that the worker received on the latest link, if there is one. */
  get types(): readonly string[] {
    return this.#worker?.types ?? [];
  }

  create(options: Parameters<LinkBackend["create"]>[0]): ReturnType<LinkBackend["create"]> {
    const link = this.#memory.create(options);
    this.#worker = new LinkEnd(this.#memory, this.#self, options.id);
    return link;
  }

  dispose(): Promise<void> {
    return this.#memory.dispose();
  }
}

/** A worker that has just received `job_fetch`. */
interface Scene {
  readonly folder: string;
  readonly results: ResultFolder;
  readonly worker: LinkEnd;
  readonly timers: ManualTimers;
  readonly download: ReturnType<typeof driveJob>;
  readonly cleanup: AsyncDisposableStack;
  readonly controller: AbortController;
  /** Runs when the files are in place, as the code that saves their records does. */
  readonly hooks: { received(): Promise<void> };
}

function test(
  what: string,
  body: (scene: Scene) => Promise<void>,
  define = (name: string) => ({ name }),
): void {
  Deno.test(
    define(`job driver: ${what}`),
    () =>
      SignalingLab.with(({ room }) =>
        withFolder(async (folder) => {
          const controller = new AbortController();
          const { signal } = controller;
          const options = {
            room,
            identity: temporaryIdentity(),
            iceServers: [],
            log: SILENT_LOG,
            signal,
          };
          const session = await Session.open({ ...options, log: SILENT_LOG });
          const { roomId, secret } = room;
          const membership = new RoomMembership(room);
          const self = { ...selfOf("gpu", "b"), roomId, secret, membership };
          const backend = new WorkerBackend(self);
          const timers = new ManualTimers();
          const results = await ResultFolder.prepare(join(folder, "results"), JOB);
          const hooks = { received: () => Promise.resolve() };
          const download = driveJob(self.peerId, {
            session,
            backend,
            options: { ...options, watch: () => {} },
            jobId: JOB,
            aim: { type: "fetch" },
            state: new JobState(),
            folder: results,
            timers,
            received: () => hooks.received(),
          });
          try {
            await until("the question", () => backend.types.includes("job_fetch"));
            await using cleanup = new AsyncDisposableStack();
            await body({
              folder,
              results,
              worker: backend.worker,
              timers,
              download,
              controller,
              hooks,
              cleanup,
            });
          } finally {
            controller.abort();
            await Promise.allSettled([download]);
            await session.close();
          }
        })
      ),
  );
}

/** Offers one file, and returns its manifest. */
async function offerResults({ folder, worker, cleanup }: Scene) {
  const from = join(folder, "output");
  await Deno.mkdir(from);
  await Deno.writeTextFile(join(from, "model.json"), "weights");
  const manifest = await describeFolder(from);
  const sender = new FileSender(worker.link, {
    jobId: JOB,
    purpose: "results",
    manifest,
    pathOf: () => join(from, "model.json"),
  });
  worker.onMessage = (message) => {
    if (isClientMessage(message) && "purpose" in message) sender.receive(message);
  };
  cleanup.defer(async () => {
    sender.end(new Error("The test has ended"));
    await Promise.allSettled([sender.done, sender.closed]);
  });
  return manifest;
}

test("results are downloaded even if the worker hashes them for almost five minutes", async (scene) => {
  const { results, timers, download } = scene;
  timers.elapse(OFFER_MS - 1);
  const manifest = await offerResults(scene);
  deepEqual(downloadedResults(await download).results, manifest);
  deepEqual(await describeFolder(results.path), manifest);
  equal(timers.pending.size, 0);
});

const MOVED = new Failure("worker_lost", "gpu no longer has the job");
const LOSSES = {
  "the job moves": ({ controller }: Scene) => controller.abort(MOVED),
  "the link closes": ({ worker }: Scene) => worker.link.close("The worker has stopped"),
};

for (const [loss, cause] of Object.entries(LOSSES)) {
  test(`results count if ${loss} while they are saved`, async (scene) => {
    scene.hooks.received = async () => {
      cause(scene);
      await delay(20);
    };
    const manifest = await offerResults(scene);
    deepEqual(downloadedResults(await scene.download).results, manifest);
    deepEqual(await describeFolder(scene.results.path), manifest);
  });
}

test("results do not count if the job moves and their records cannot be saved", async (scene) => {
  scene.hooks.received = () => {
    scene.controller.abort(MOVED);
    return Promise.reject(new Error("The disk is full"));
  };
  await offerResults(scene);
  await rejects(scene.download, MOVED);
});

test("Ctrl-C while results are saved is still an interruption", async (scene) => {
  scene.hooks.received = () => Promise.resolve(scene.controller.abort());
  await offerResults(scene);
  await rejects(scene.download, { name: "AbortError" });
});

test(
  "a full disk is reported with the folder and the command to retry",
  async (scene) => {
    const { folder, results, worker, download } = scene;
    const from = join(folder, "output");
    await Deno.mkdir(from);
    await Deno.writeFile(join(from, "model.json"), new Uint8Array(50_000));
    const disk = dirname(results.files);
    await Deno.mkdir(disk);
    mount(disk, "16k");
    const sender = new FileSender(worker.link, {
      jobId: JOB,
      purpose: "results",
      manifest: await describeFolder(from),
      pathOf: () => join(from, "model.json"),
    });
    worker.onMessage = (message) => {
      if (isClientMessage(message) && "purpose" in message) sender.receive(message);
    };
    try {
      // Await both together, so that neither rejection is unhandled.
      await Promise.all([
        rejects(sender.done, /stopped the transfer/),
        rejects(download, {
          kind: "no_place",
          message:
            `Not enough disk space for ${results.path}: 50 kB needed, 16 kB free; free some ` +
            `space and run \`sleap-rtc results ${JOB}\``,
        }),
      ]);
    } finally {
      await unmount(disk);
    }
  },
  needsRoot,
);

test("results are saved even if the worker leaves right after sending them", async (scene) => {
  const { folder, results, worker, download } = scene;
  const from = join(folder, "output");
  await Deno.mkdir(from);
  await Deno.writeTextFile(join(from, "model.json"), "weights");
  const manifest = await describeFolder(from);
  const sender = new FileSender(worker.link, {
    jobId: JOB,
    purpose: "results",
    manifest,
    pathOf: () => join(from, "model.json"),
  });
  worker.onMessage = (message) => {
    if (!isClientMessage(message) || !("purpose" in message)) return;
    sender.receive(message);
    // Close asynchronously, as a network would, so that the client finishes sending first.
    if (message.type === "transfer_done") setTimeout(() => worker.link.close("The worker leaves"));
  };
  deepEqual(downloadedResults(await download).results, manifest);
  deepEqual(await describeFolder(results.path), manifest);
});

test("a worker that never offers results times out with an error", async (scene) => {
  const { results, timers, download } = scene;
  timers.elapse(OFFER_MS);
  const end = await download;
  ok(end.type === "rejected" && end.cause instanceof Failure);
  equal(end.cause.kind, "worker_lost");
  equal(
    end.cause.message,
    "The worker did not offer the results within 300000 ms",
  );
  await rejects(Deno.stat(results.path), Deno.errors.NotFound);
  equal(timers.pending.size, 0);
});
