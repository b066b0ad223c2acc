/** Tests that the tables and provenance records that a download writes never replace a file. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { requireNewFolder } from "../../lib/os/folder_occupant.ts";
import {
  readProvenance,
  requestFactsSchema,
  saveProvenance,
} from "../../lib/results/provenance.ts";
import { moveIfAbsent, saveWithoutOverwriting } from "../../lib/results/safe_move.ts";
import { replaceText, withStagingFile } from "../../lib/results/staging_file.ts";
import { namesIn } from "../../lib/os/folder_content.ts";
import { jobIdSchema, peerIdSchema, sha256Schema } from "../../lib/protocol/name/name.ts";
import { withFolder } from "../support/condition.ts";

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

const none = { files: [] };
const request_facts = requestFactsSchema.parse({
  submitted_at: "",
  sleap_rtc_version: "",
  worker_videos: [],
  options: {},
  inputs: none,
  models: none,
  videos: none,
});

Deno.test("predictions get the record, whatever else a plain trainer leaves beside them", () =>
  withFolder(async (folder) => {
    const sha256 = sha256Schema.parse("0".repeat(64));
    const files = ["arguments.json", "predictions.slp"].map((path) => ({ path, bytes: 1, sha256 }));
    const job = { jobId: jobIdSchema.parse("job-aaaaaaaaaaaa"), worker: peerIdSchema.parse("gpu") };
    await saveProvenance({ ...job, folder, files }, { request_facts }, { isShared: true });
    deepEqual(await namesIn(folder), ["predictions.slp.provenance.json"]);
  }));

Deno.test("a download fails if its record cannot be written", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "file"), "");
    const files = [{ path: "a.slp", bytes: 1, sha256: sha256Schema.parse("0".repeat(64)) }];
    const job = { jobId: jobIdSchema.parse("job-aaaaaaaaaaaa"), worker: peerIdSchema.parse("gpu") };
    const results = { ...job, folder: join(folder, "file"), files };
    await rejects(saveProvenance(results, { request_facts }, { isShared: true }), {
      kind: "no_place",
      message: /a\.slp\.provenance\.json cannot be written/,
    });
  }));

Deno.test("the record of results that were moved away is kept next to the new one", () =>
  withFolder(async (folder) => {
    const files = [{ path: "a.slp", bytes: 1, sha256: sha256Schema.parse("0".repeat(64)) }];
    for (const id of ["job-aaaaaaaaaaaarun2xvxczt", "job-aaaaaaaaaaaa", "job-bbbbbbbb"]) {
      const results = {
        jobId: jobIdSchema.parse(id),
        worker: peerIdSchema.parse("gpu"),
        folder,
        files,
      };
      await saveProvenance(results, { request_facts }, { isShared: true });
    }
    const makers = [];
    for (const name of (await namesIn(folder)).toSorted()) {
      makers.push([name, (await readProvenance(join(folder, name)))?.job_id]);
    }
    deepEqual(makers, [
      ["a.slp.provenance.job-aaaaaaaaaaaa.json", "job-aaaaaaaaaaaa"],
      ["a.slp.provenance.json", "job-bbbbbbbb"],
    ]);
  }));

Deno.test("without hard links, a move takes over the claim of a killed one, and no other file", () =>
  withFolder(async (folder) => {
    const at = (name: string) => join(folder, name);
    const { link } = Deno;
    Deno.link = () => Promise.reject(new Deno.errors.NotSupported("No hard links"));
    try {
      const texts = { new: "results", claimed: "", taken: "mine" };
      for (const [name, text] of Object.entries(texts)) await Deno.writeTextFile(at(name), text);
      equal(await moveIfAbsent(at("new"), at("taken")), false);
      equal(await moveIfAbsent(at("new"), at("claimed")), true);
      equal(await Deno.readTextFile(at("claimed")), "results");
      equal(await Deno.readTextFile(at("taken")), "mine");
    } finally {
      Deno.link = link;
    }
  }));

Deno.test("the next writer removes the temporary file of one that never finished", () =>
  withFolder(async (folder) => {
    const path = join(folder, `${"long".repeat(62)}.csv`);
    const writers = [() => saveWithoutOverwriting(path, "job", "a"), () => replaceText(path, "b")];
    for (const write of writers) {
      await new Promise((resolve) =>
        withStagingFile(path, (staged) => {
          resolve(Deno.writeTextFile(staged, "half"));
          return new Promise(() => {});
        })
      );
      await write();
      deepEqual(await namesIn(folder), [basename(path)]);
    }
  }));

Deno.test("simultaneous writers of one name each save their text, and leave nothing else", () =>
  withFolder(async (folder) => {
    const texts = [..."abcdefgh"];
    const paths = await Promise.all(
      texts.map((text) => saveWithoutOverwriting(join(folder, "sweep.csv"), "job", text)),
    );
    deepEqual(paths.map((path) => Deno.readTextFileSync(path)), texts);
    equal((await namesIn(folder)).length, texts.length);
  }));

Deno.test("results take the place of a folder with only system files, which are kept", () =>
  withFolder(async (folder) => {
    const staged = join(folder, "staged");
    const results = join(folder, "results");
    await Deno.mkdir(staged);
    await Deno.mkdir(join(results, ".Trashes"), { recursive: true });
    for (
      const path of [
        "staged/a.slp",
        "results/.DS_Store",
        "results/Thumbs.db",
        "results/.Trashes/old",
      ]
    ) {
      await Deno.writeTextFile(join(folder, path), "x");
    }
    await requireNewFolder(results);
    equal(await moveIfAbsent(staged, results), true);
    deepEqual(readdirSync(results).toSorted(), [".DS_Store", ".Trashes", "Thumbs.db", "a.slp"]);
    deepEqual(readdirSync(join(results, ".Trashes")), ["old"]);
    await rejects(requireNewFolder(results), /not empty \(it contains a\.slp\)/);
  }));
