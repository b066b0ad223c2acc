/** Tests the key by which a page notices a download. */

import { deepEqual, equal, notEqual } from "node:assert/strict";
import { join } from "node:path";
import type { JobContext } from "../../../lib/client/connection/job_context.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { lastDownload } from "../../../lib/client/tasks/last_download.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { jobIdSchema, peerIdSchema, roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { ResultFolder } from "../../../lib/results/result_folder.ts";
import { withFolder } from "../../support/condition.ts";

const JOB = jobIdSchema.parse("job-one11111");

Deno.test("the key of a download changes when its files become available", () =>
  withFolder(async (folder) => {
    const jobs = join(folder, "jobs");
    const results = join(folder, "fly");
    await Deno.mkdir(results);
    await Deno.writeTextFile(join(results, "best.ckpt"), "weights");
    const files = [{ path: "best.ckpt", ...await digestFile(join(results, "best.ckpt")) }];
    const { stagingFolder } = new ResultFolder(results, JOB);
    await Deno.mkdir(stagingFolder);
    new JobRecords(jobs).saveRun({
      job_id: JOB,
      room_id: roomIdSchema.parse("room12345"),
      worker: peerIdSchema.parse("gpu-a-aaaaaaaaaaaaaaaaaaaa"),
      run_name: "fly",
      output_folder: results,
      started_at_ms: 1,
      standing: "done",
      heard: { sequence: 9, epochs: 2, first_loss: 0.5, last_loss: 0.25, done: "whole" },
      home: { files },
    });
    const context = { store: new LocalStore(jobs) } as JobContext;

    const staged = await lastDownload(JOB, context);
    equal(await staged?.files(), undefined);
    await Deno.remove(stagingFolder);
    const ended = await lastDownload(JOB, context);

    deepEqual((await ended?.files())?.files, files);
    notEqual(ended?.key, staged?.key);
  }));
