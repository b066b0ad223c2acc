/** Tests what `why TABLE` finds in a study's files. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { optionWords } from "../../../lib/client/study/core/track_words.ts";
import { tableOrigin } from "../../../lib/client/tables/table_origin.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { fingerprintFile } from "../../../lib/sleap/labels/fingerprint.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { withFolder } from "../../support/condition.ts";
import { edit, Laptop, write } from "../study/study_scene.ts";

Deno.test("a colleague's copy of a study says how a table was made", () =>
  withFolder(async (folder) => {
    await using _reader = borrowResultReader();
    const own = (name: string) => join(folder, "ann/lab/study", name);
    const at = (name: string) => join(folder, "ben/lab/copy", name);
    const ann = new Laptop(join(folder, "home"));
    const predictions = await ann.track(own("day1/predictions/a"), "a", {
      videoPath: own("day1/a.mp4"),
      isBare: true,
    });
    const weights = write(own("models/first/best.ckpt"), "weights");
    const record = JSON.parse(Deno.readTextFileSync(`${predictions}.provenance.json`));
    const fingerprint = await fingerprintFile(weights);
    record.request.models.files = [
      { path: weights, ...await digestFile(weights), fingerprint, modified: null },
    ];
    record.worker.sleap_nn_version = "0.3.5";
    write(`${predictions}.provenance.json`, JSON.stringify(record));
    edit(predictions, [1], own("day1/predictions/checked.slp"));
    renameSync(own("day1/a.mp4"), own("day1/rat7.mp4"));
    await ann.tables(own("."));
    cpSync(own("."), at("."), { recursive: true });
    rmSync(own("."), { recursive: true });

    const { predictions: known } = new Laptop(join(folder, "other")).store;
    const table = at("tables/day1/rat7.csv");
    const { steps: [step], ...origin } = await tableOrigin(table, known);
    deepEqual(origin, {
      table,
      video: at("day1/rat7.mp4"),
      file: at("day1/predictions/checked.slp"),
      corrected: true,
      model: "first",
    });
    deepEqual(step?.command, [
      ...["sleap-rtc", "track", at("day1/rat7.mp4"), "--model", at("models/first")],
      ...["--tracking", "--max-tracks", "2", "--trainer-version", "0.3.5"],
    ]);

    write(at("models/first/best.ckpt"), "retrained");
    const [retrained] = (await tableOrigin(table, known)).steps;
    equal(retrained?.command, null);
    match(retrained.obstacle ?? "", /its model is no longer here/);
    edit(origin.file, [2]);
    await rejects(tableOrigin(table, known), /its poses have changed/);
    await rejects(tableOrigin(at("tables-index.csv"), known), /not the table of a recording/);
  }));

Deno.test("recorded options become flags of track, or are named if they have none", () => {
  const options = { kind: "track", frames: "0-9", peak_threshold: 0, mot_param: "a=1" };
  deepEqual(optionWords(options), {
    words: ["--peak-threshold", "0", "--frames", "0-9"],
    others: ["mot_param"],
  });
});
