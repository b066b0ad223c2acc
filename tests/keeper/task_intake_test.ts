/** Tests that an incoming task always ends, so that it cannot block other uploads or a shutdown. */

import { rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { FileCache } from "../../lib/files/transfer/file_cache.ts";
import { sha256OfBytes } from "../../lib/files/transfer/file_digest.ts";
import { EMPTY_RECORD } from "../../lib/keeper/core/task_record.ts";
import { TaskIntake } from "../../lib/keeper/task_intake.ts";
import { TaskStore } from "../../lib/keeper/task_store.ts";
import { Claims } from "../../lib/os/claims.ts";
import { noise } from "../files/transfer/transfer_scene.ts";
import { MOVING_SPEC as spec } from "../protocol/job/mandate_scene.ts";
import { withFolder } from "../support/condition.ts";
import { linkedPeers } from "../support/linked_peers.ts";

Deno.test("an upload ends if its offer and the closing of its link arrive together", () =>
  withFolder(async (folder) => {
    const uploads = new Claims();
    const intake = new TaskIntake({
      store: new TaskStore(folder, SILENT_LOG),
      partsFolder: join(folder, "parts"),
      uploads,
      cache: new FileCache(join(folder, "cache"), 0),
      mounts: MountTable.none,
    });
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
