/** Tests that a job prefers the workers that already have its inputs. */

import { deepEqual, fail } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { byCachedBytes, holdersFirst } from "../../../lib/remote/run/input_holders.ts";
import { discoverWorkers } from "../../../lib/remote/room/discovery.ts";
import { LinkedSession } from "../../../lib/remote/room/linked_session.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import type { WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { eventually } from "../../signaling/lab_peer.ts";
import { withFolder } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";
import { InProcessWorker, recordsOf, submit } from "./job_lab.ts";
import { SCRIPTED, WRITES } from "./submission_scene.ts";
import { view } from "./waiting_room.ts";

const NEVER = new AbortController().signal;
/** werift's timers and DNS lookups outlive its links by up to a second. */
const WITH_WERIFT = {
  ignore: Deno.build.os === "windows",
  sanitizeOps: false,
  sanitizeResources: false,
};

Deno.test("input holders: a worker with much more data ranks first, then the previous worker", () => {
  // Another program is using the last worker's GPU.
  const busy = { tags: [], properties: { gpu_in_use_by_others: true } };
  const workers = [view("a"), view("b"), view("c"), view("d", { metadata: busy })];
  const had = new Map(
    workers.map(({ peer_id }, at) => [peer_id, [10e6, 40e6, 900e6, 900e6][at] ?? 0]),
  );
  const order = byCachedBytes(workers, had, workers[1]?.peer_id).map(({ peer_id }) => peer_id);
  deepEqual(order, ["c", "b", "a", "d"]);
});

/** Runs `body` with two workers, once the room lists both. */
function withWorkers(
  body: (scene: {
    readonly signaling: SignalingLab;
    readonly folder: string;
    readonly workers: readonly InProcessWorker[];
    readonly listed: readonly WorkerView[];
  }) => Promise<void>,
): Promise<void> {
  return SignalingLab.with((signaling) =>
    withFolder(async (folder) => {
      const start = (name: string) =>
        InProcessWorker.start(join(folder, "worker", name), WRITES, signaling);
      const workers = [await start("one"), await start("other")];
      try {
        const asked = { identity: temporaryIdentity(), log: SILENT_LOG, signal: NEVER };
        const listed = await eventually("a room that knows both", async () => {
          const { list } = await discoverWorkers(signaling.room, {}, asked);
          return list.workers.length === 2 ? list.workers : undefined;
        });
        await body({ signaling, folder, workers, listed });
      } finally {
        for (const worker of workers) await worker.stop();
      }
    })
  );
}

Deno.test({
  name: "input holders: workers report their cached bytes, and the holder ranks first",
  ...WITH_WERIFT,
  fn: () =>
    withWorkers(async ({ signaling: { room }, folder, workers, listed }) => {
      const path = join(folder, SCRIPTED.package);
      await Deno.writeFile(path, new Uint8Array(60e6));
      const file = { path: SCRIPTED.package, ...await digestFile(path) };
      // This worker would otherwise be asked last.
      const holder = workers.find(({ peerId }) => peerId === listed[1]?.peer_id);
      const cache = join(holder?.folder ?? "", "cache");
      await Deno.mkdir(cache);
      await Deno.rename(path, join(cache, file.sha256));
      const patient = { rtc: "werift", iceServers: [], dialMs: [HANG_MS] } as const;
      const who = { room, identity: temporaryIdentity(), log: SILENT_LOG, signal: NEVER };
      const options = { ...who, ...patient, watch: () => {} };
      await using linked = await LinkedSession.open(options);
      const { session, backend } = linked;
      const request = { session, backend, options, spec: SCRIPTED, inputs: { files: [file] } };
      const order = await holdersFirst(listed, request, undefined, HANG_MS);
      deepEqual(order, listed.toReversed());
    }),
});

Deno.test({
  name: "input holders: a resubmitted package goes to the worker that had it before",
  ...WITH_WERIFT,
  fn: () =>
    withWorkers(async ({ signaling, folder, listed }) => {
      const packagePath = join(folder, SCRIPTED.package);
      const before = listed[1]?.peer_id;
      const chosen: string[] = [];
      const submitted = async (text: string) => {
        await Deno.writeTextFile(packagePath, text);
        const watch = (event: SubmissionEvent) => {
          if (event.type === "worker_chosen") chosen.push(event.worker.peer_id);
        };
        await submit(signaling, { folder, packagePath, spec: SCRIPTED, watch });
      };
      await submitted("frames");
      const records = recordsOf({ folder });
      for (const record of [...records.readAll(fail, () => true)].flatMap(([, { runs }]) => runs)) {
        deepEqual(record.package, packagePath);
        if (before !== undefined) records.saveRun({ ...record, worker: before });
      }
      await Deno.remove(join(folder, "results"), { recursive: true });
      await submitted("frames, corrected");
      deepEqual(chosen[1], before);
    }),
});
