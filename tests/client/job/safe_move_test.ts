/** Tests that the tables and provenance records that a download writes never replace a file. */

import { deepEqual, equal } from "node:assert/strict";
import { basename, join } from "node:path";
import {
  readProvenance,
  requestFactsSchema,
  saveProvenance,
} from "../../../lib/client/job/provenance.ts";
import { saveWithoutOverwriting } from "../../../lib/client/job/safe_move.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { jobIdSchema, peerIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("a text is saved once, under the first name that is free or has the same content", () =>
  withFolder(async (folder) => {
    const names = [];
    for (const text of ["a", "a", "b", "c", "b"]) {
      names.push(basename(await saveWithoutOverwriting(join(folder, "sweep.csv"), "job", text)));
    }
    deepEqual(names, [
      "sweep.csv",
      "sweep.csv",
      "sweep.job.csv",
      "sweep.job.2.csv",
      "sweep.job.csv",
    ]);
    equal((await namesIn(folder)).length, 3);
    equal(await Deno.readTextFile(join(folder, "sweep.csv")), "a");
  }));

Deno.test("the record of results that were moved away is kept next to the new one", () =>
  withFolder(async (folder) => {
    const none = { files: [] };
    const request_facts = requestFactsSchema.parse({
      ...{ submitted_at: "", sleap_rtc_version: "", worker_videos: [], options: {} },
      ...{ inputs: none, models: none, videos: none },
    });
    const files = [{ path: "a.slp", bytes: 1, sha256: sha256Schema.parse("0".repeat(64)) }];
    const log = { write: (_level: string, text: string) => equal(text, undefined) };
    for (const id of ["job-aaaaaaaa", "job-aaaaaaaa", "job-bbbbbbbb"]) {
      const results = {
        jobId: jobIdSchema.parse(id),
        worker: peerIdSchema.parse("gpu"),
        folder,
        files,
      };
      await saveProvenance(results, { request_facts }, { isShared: true, log });
    }
    const makers = [];
    for (const name of (await namesIn(folder)).toSorted()) {
      makers.push([name, (await readProvenance(join(folder, name)))?.job_id]);
    }
    deepEqual(makers, [
      ["a.slp.provenance.job-aaaaaaaa.json", "job-aaaaaaaa"],
      ["a.slp.provenance.json", "job-bbbbbbbb"],
    ]);
  }));
