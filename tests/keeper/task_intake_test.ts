/**
 * Tests which files an incoming task uploads, and that it always ends, so that it cannot block
 * other uploads or a shutdown.
 */

import { deepEqual, rejects } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { FileCache } from "../../lib/files/transfer/file_cache.ts";
import { sha256OfBytes } from "../../lib/files/transfer/file_digest.ts";
import { FileSender } from "../../lib/files/transfer/file_sender.ts";
import { EMPTY_RECORD } from "../../lib/keeper/core/task_record.ts";
import { COPY_INFO_NAME, type JobCopy } from "../../lib/keeper/job_copy.ts";
import { TaskIntake } from "../../lib/keeper/task_intake.ts";
import { TaskStore } from "../../lib/keeper/task_store.ts";
import { ResourceLocks } from "../../lib/os/resource_locks.ts";
import { taskIdIn } from "../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { noise, write } from "../files/transfer/transfer_scene.ts";
import { MOVING_SPEC as spec } from "../protocol/job/mandate_scene.ts";
import { withFolder } from "../support/condition.ts";
import { CLIENT, linkedPeers } from "../support/linked_peers.ts";

function intakeIn(folder: string, store: TaskStore, uploads = new ResourceLocks()): TaskIntake {
  return new TaskIntake({
    store,
    partsFolder: join(folder, "parts"),
    uploads,
    cache: new FileCache(join(folder, "cache"), 0),
    mounts: MountTable.none,
  });
}

Deno.test("an upload ends if its offer and the closing of its link arrive together", () =>
  withFolder(async (folder) => {
    const uploads = new ResourceLocks();
    const intake = intakeIn(folder, new TaskStore(folder, SILENT_LOG), uploads);
    const { job_id } = spec.run.mandate;
    const inputs = { files: [{ path: "video", bytes: 100, sha256: sha256OfBytes(noise(100)) }] };
    const { client, worker } = await linkedPeers();
    // A busy worker reads both frames at once, and handles them before any promise continues.
    client.onMessage = () => {
      intake.hear(worker.link, {
        type: "transfer_offer",
        job_id,
        purpose: "copy",
        manifest: inputs,
      });
      worker.link.close("The operation has ended");
      intake.leave(worker.link);
    };
    const task = { job_id, spec, inputs, record: EMPTY_RECORD, checkpoints: [], epochs: 0 };
    const offer = { type: "task_offer" as const, ...task, has_inputs: true };
    await rejects(intake.receive(worker.link, offer, spec, undefined), /The connection closed/);
    await intake.done();
    await uploads.released();
  }));

Deno.test("a lost input is uploaded again, not linked from a task that shares the damaged file", () =>
  withFolder(async (folder) => {
    const store = new TaskStore(folder, SILENT_LOG);
    const intake = intakeIn(folder, store);
    const laptop = join(folder, "laptop");
    const model = noise(100);
    await write(laptop, { model });
    const inputs = { files: [{ path: "model", bytes: 100, sha256: sha256OfBytes(model) }] };
    const idOf = (number: number) => taskIdIn(jobIdSchema.parse("job-batch0000000"), number);
    const modelOf = (number: number) => join(store.folderOf(idOf(number)), "inputs", "model");

    /** Offers a task of the batch, and returns the paths that the intake has asked for. */
    const upload = async (number: number, earlier?: JobCopy) => {
      const job_id = idOf(number);
      const own = { ...spec, run: { ...spec.run, mandate: { ...spec.run.mandate, job_id } } };
      const { client, worker } = await linkedPeers();
      let sender: FileSender | undefined;
      client.onMessage = (message) => {
        if ("purpose" in message) sender?.receive(message);
        if (message.type !== "task_wanted") return;
        sender = new FileSender(client.link, {
          jobId: job_id,
          purpose: "copy",
          manifest: { files: inputs.files.filter(({ path }) => message.paths.includes(path)) },
          pathOf: () => join(laptop, "model"),
        });
      };
      worker.onMessage = (message) => "purpose" in message && intake.hear(worker.link, message);
      worker.onData = (...data) => intake.data(CLIENT.peerId, ...data);
      const task = { job_id, spec: own, inputs, record: EMPTY_RECORD, checkpoints: [], epochs: 0 };
      const offer = { type: "task_offer" as const, ...task, has_inputs: true };
      await intake.receive(worker.link, offer, own, earlier);
      await Promise.all([sender?.done, intake.done()]);
      client.link.close("The task is held");
      return client.heard.flatMap((message) => message.type === "task_wanted" ? message.paths : []);
    };

    deepEqual([await upload(1), await upload(2)], [["model"], []]);
    for (const number of [1, 2]) {
      await Deno.chmod(modelOf(number), 0o600);
      await Deno.writeFile(modelOf(number), noise(100, 2));
    }
    deepEqual(await upload(1, await store.copy(idOf(1))), ["model"]);
    deepEqual(await Deno.readFile(modelOf(1)), model);
  }));

Deno.test("an offer without inputs removes those of an earlier, unfinished upload", () =>
  withFolder(async (folder) => {
    const store = new TaskStore(folder, SILENT_LOG);
    const { job_id } = spec.run.mandate;
    await write(join(store.folderOf(job_id), "inputs"), { video: noise(100) });
    const inputs = { files: [] };
    const task = { job_id, spec, inputs, record: EMPTY_RECORD, checkpoints: [], epochs: 0 };
    const offer = { type: "task_offer" as const, ...task, has_inputs: false };
    const { client, worker } = await linkedPeers();
    await intakeIn(folder, store).receive(worker.link, offer, spec, undefined);
    client.link.close("The task is held");
    deepEqual(readdirSync(store.folderOf(job_id)), [COPY_INFO_NAME]);
  }));
