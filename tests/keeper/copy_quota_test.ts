/** Tests a keeper's disk quota with real transfers. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { Failure } from "../../lib/base/failure.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import type { WorkerClient } from "../../lib/remote/room/worker_client.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { FileCache } from "../../lib/files/transfer/file_cache.ts";
import { sha256OfBytes } from "../../lib/files/transfer/file_digest.ts";
import { FileSender } from "../../lib/files/transfer/file_sender.ts";
import { fetchCheckpoints } from "../../lib/keeper/checkpoint_mirror.ts";
import { CopyQuota } from "../../lib/keeper/copy_quota.ts";
import { EMPTY_RECORD } from "../../lib/keeper/core/task_record.ts";
import { JobCopy } from "../../lib/keeper/job_copy.ts";
import { TaskIntake } from "../../lib/keeper/task_intake.ts";
import { TaskStore } from "../../lib/keeper/task_store.ts";
import { ResourceLocks } from "../../lib/os/resource_locks.ts";
import { begin, names, noise, outcome, write } from "../files/transfer/transfer_scene.ts";
import { MOVING_SPEC as spec } from "../protocol/job/mandate_scene.ts";
import { linkedPeers } from "../support/linked_peers.ts";
import { ONE } from "../worker/core/slot/slot_scene.ts";

type Files = Record<string, Uint8Array<ArrayBuffer>>;
const VIDEO = noise(2_000);

/** A keeper with 4,000 bytes free, and `VIDEO` on a mount. */
async function scene() {
  const root = await Deno.makeTempDir({ prefix: "sleap-rtc-test-" });
  const from = join(root, "sender");
  const copies = join(root, "copies");
  await write(root, { "lab/video": VIDEO });
  const mounts = await MountTable.open([{ label: "lab", path: join(root, "lab") }]);
  const cache = new FileCache(join(root, "cache"), 0);
  const quota = new CopyQuota(copies, Infinity, () => Promise.resolve(4_000));
  const store = Object.assign(new TaskStore(root, SILENT_LOG), { quota });
  const intake = new TaskIntake({
    store,
    partsFolder: join(root, "parts"),
    uploads: new ResourceLocks(),
    cache,
    mounts,
  });
  const manifestOf = (files: Files, more = {}) => ({
    files: Object.entries(files).map(([path, data]) => {
      return { path, bytes: data.length, sha256: sha256OfBytes(data), ...more };
    }),
  });
  const sending = (files: Files, carriedBytes: number): Pick<WorkerClient, "fetch"> => ({
    async fetch(_request, { accepts, ...receive }) {
      const manifest = manifestOf(files);
      equal(accepts(manifest), true);
      await write(from, files);
      const [, end] = await outcome(
        await begin(manifest, { from, to: root, receive, carriedBytes }),
      );
      if (end === "The connection closed") throw new Failure("worker_lost", end);
      if (end !== "done") throw new Error(end);
      return manifest;
    },
  });
  const copy = new JobCopy(join(copies, "one"), { spec, inputs: { files: [] } }, quota);
  return {
    quota,
    copy,
    checkpoints: (files: Files, carriedBytes = Infinity) =>
      fetchCheckpoints(sending(files, carriedBytes), copy, { job_id: ONE }),
    /** Copies inputs whose manifest claims that each is the file `path` on the mount. */
    async inputs(files: Files, path = "video") {
      const manifest = manifestOf(files, { shared: { mount: "lab", path } });
      const { client, worker } = await linkedPeers();
      const job_id = spec.run.mandate.job_id;
      await write(from, files);
      const pathOf = (index: number) => join(from, manifest.files[index]?.path ?? "");
      let sender: FileSender | undefined;
      worker.onMessage = (message) => "purpose" in message && intake.hear(worker.link, message);
      const { hello } = worker.link;
      worker.onData = (...data) => hello && intake.data(hello.peer_id, ...data);
      client.onMessage = (message) => {
        if ("purpose" in message) sender?.receive(message);
        if (message.type !== "task_wanted") return;
        sender = new FileSender(client.link, { jobId: job_id, purpose: "copy", manifest, pathOf });
      };
      const offer = {
        job_id,
        spec,
        inputs: manifest,
        record: EMPTY_RECORD,
        checkpoints: [],
        epochs: 0,
      };
      try {
        await intake.receive(
          worker.link,
          { type: "task_offer", ...offer, has_inputs: true },
          spec,
          undefined,
        );
      } finally {
        sender?.end(new Error("The test is over"));
        await Promise.allSettled([sender?.done, sender?.closed, intake.done()]);
        for (const { link } of [client, worker]) link.close("The test is over");
      }
    },
    [Symbol.asyncDispose]: () => Deno.remove(root, { recursive: true }),
  };
}

Deno.test("an input is exempt from the quota only if the mount really has it", {
  ignore: Deno.build.os === "windows",
}, async () => {
  await using at = await scene();
  await rejects(at.inputs({ absent: VIDEO }, "absent"), /within --inputs-max and 25 %/);
  await rejects(at.inputs({ longer: noise(2_001) }), /within --inputs-max and 25 %/);
  await rejects(at.inputs({ different: noise(2_000, 2) }), /within --inputs-max and 25 %/);
  await rejects(at.inputs({ once: VIDEO, twice: VIDEO }), /within --inputs-max and 25 %/);
  await at.inputs({ video: VIDEO });
});

Deno.test("checkpoints beyond the quota are refused, and the last ones stay", async () => {
  await using at = await scene();
  await at.checkpoints({ "m.1.ckpt": noise(1_500) });
  await rejects(at.checkpoints({ "m.2.ckpt": noise(1_500, 2) }), /within --inputs-max and 50 %/);
  await rejects(at.inputs({ small: noise(10) }), /within --inputs-max and 25 %/);
  equal(at.copy.resumption.epochs, 1);
});

Deno.test("checkpoints that are not held do not pile up", async () => {
  await using at = await scene();
  await at.checkpoints({ "m.9.ckpt": noise(10) });
  await at.checkpoints({ "m.1.ckpt": noise(20) });
  deepEqual(await names(at.copy.folder), ["copy.json", "held"]);
});

Deno.test("checkpoints arrive on a line that drops out, and an outdated part frees its quota", async () => {
  await using at = await scene();
  const lost = { kind: "worker_lost" };
  await rejects(at.checkpoints({ "m.1.ckpt": noise(1_900) }, 1_800), lost);
  const next = { "m.2.ckpt": noise(500, 2), "n.2.ckpt": noise(650, 3) };
  await rejects(at.checkpoints(next, 400), lost);
  await rejects(at.checkpoints(next, 400), lost);
  await at.checkpoints(next, 400);
  equal(at.copy.info.checkpoints.length, 2);
  deepEqual(await names(at.copy.folder), ["copy.json", "held"]);
});

Deno.test("transfers at the same time share the quota, and each is within --inputs-max", async () => {
  await using at = await scene();
  {
    using first = at.quota.reserve("inputs");
    await first.admit(600);
    await rejects(at.inputs({ second: noise(600) }), /within --inputs-max and 25 %/);
  }
  await at.inputs({ second: noise(600) });
  using limited = new CopyQuota(at.copy.folder, 100).reserve("checkpoints");
  await limited.admit(100);
  await rejects(limited.admit(1), /--inputs-max/);
});

Deno.test("copies that have filled the user's quota limit later ones, unlike one that is too large", async () => {
  await using at = await scene();
  const exceed = async (bytes: number) => {
    using space = at.quota.reserve("inputs");
    await space.admit(bytes);
    await space.exceeded();
  };
  await exceed(900);
  await at.checkpoints({ "m.1.ckpt": noise(400) });
  await exceed(100);
  await rejects(exceed(1), /25 % of the space within the disk quota/);
});
