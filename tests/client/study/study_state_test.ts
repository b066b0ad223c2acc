/** Tests which of a video's files counts, and which of its tables are current. */

import { deepEqual, doesNotMatch, equal, match, rejects } from "node:assert/strict";
import { copyFileSync, cpSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { ExportPlace } from "../../../lib/client/local/export_place.ts";
import { OLD_COPY_RECORD } from "../../../lib/client/study/compat/old_records.ts";
import { FOLDER_RECORD } from "../../../lib/client/study/core/file_names.ts";
import { recordedPath } from "../../../lib/client/study/local_paths.ts";
import { readPoseSignature } from "../../../lib/sleap/labels/pose_hashing.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";
import { edit, Laptop, posesIn, savePoses, write } from "./study_scene.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";

const TRACKED = "tracked/cage1.predictions.slp";
const COPY = "proofread/cage1.predictions.slp";
const SAVED_AS = "proofread/cage1.predictions copy.slp";
const tableOf = (file: string) => file.replace(/slp$/, "csv");

interface Scene {
  readonly laptop: Laptop;
  at(name: string): string;
  /** Returns a video's state, the files that count or compete, and its current exports. */
  summary(name?: string): Promise<string[]>;
  review(): ReturnType<Laptop["review"]>;
}

/** Each starts with one video that was tracked with an export, and copied for proofreading. */
const STORIES: Record<string, (scene: Scene) => Promise<void>> = {
  async "a corrected copy counts, and both quality tables say so"({ laptop, at, summary }) {
    equal(await laptop.report(at(TRACKED)), "");
    edit(at(COPY), [1]);
    deepEqual(await summary(), ["corrected", COPY]);
    match(
      await laptop.report(at(TRACKED)),
      /csv is older than the corrections in .*sleap-rtc export/,
    );
    await laptop.export(at("proofread"));
    deepEqual(await summary(), ["corrected", COPY, tableOf(COPY)]);
    const cells = (folder: string) =>
      Deno.readTextFileSync(at(`${folder}/quality.csv`)).trim().split(",").slice(-4).join();
    equal(
      cells("tracked"),
      `"corrected","../${COPY}","../${tableOf(COPY)}","cage1.predictions.csv"`,
    );
    equal(
      cells("proofread"),
      `"corrected","cage1.predictions.slp","cage1.predictions.csv","../${tableOf(TRACKED)}"`,
    );
    equal(await laptop.report(at(TRACKED)), "", "a current table has replaced the stale one");
    rmSync(at(tableOf(TRACKED)));
    doesNotMatch(await laptop.report(at(TRACKED)), /missing|renew/);
  },
  async "saving without an edit corrects nothing"({ at, summary }) {
    for (const name of [TRACKED, COPY]) edit(at(name), []);
    deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
  },
  async "of two corrected versions, neither counts until they agree"(
    { laptop, at, summary, review },
  ) {
    edit(at(COPY), [1]);
    await laptop.export(at("proofread"));
    edit(at(TRACKED), [2]);
    deepEqual(await summary(COPY), ["conflict", TRACKED, COPY]);
    doesNotMatch((await review()).warnings.join(), /away/);
    match((await laptop.review(at("tracked"), at("second"))).warnings.join(), /different versions/);
    deepEqual(await summary(), ["conflict", TRACKED, COPY]);
    copyFileSync(at(COPY), at(TRACKED));
    deepEqual(await summary(), ["corrected", TRACKED, tableOf(COPY)]);
  },
  async "a new copy starts from the corrections"({ laptop, at, summary, review }) {
    edit(at(TRACKED), [1]);
    await review();
    deepEqual(posesIn(at("proofread/.replaced/cage1.predictions.earlier.slp")).edits, []);
    deepEqual(posesIn(edit(at(COPY), [2])).edits, [1, 2]);
    deepEqual(await summary(), ["conflict", TRACKED, COPY]);
    await laptop.tables(at("tracked"), { use: [at("proofread")] });
    await laptop.review(at("tracked"), at("second"));
    deepEqual(posesIn(at("second/cage1.predictions.slp")).edits, [1, 2]);
  },
  async "after Save As, only the new file is exported and has a row"(
    { laptop, at, summary, review },
  ) {
    await laptop.export(at("proofread"));
    edit(at(COPY), [1], at(SAVED_AS));
    deepEqual(await laptop.export(at("proofread")), [at(SAVED_AS)]);
    equal(Deno.readTextFileSync(at("proofread/quality.csv")).trim().split("\n").length, 2);
    renameSync(at(SAVED_AS), at("proofread/final.slp"));
    rmSync(at(COPY));
    deepEqual((await summary()).slice(0, 2), ["corrected", "proofread/final.slp"]);
    deepEqual((await review()).copies?.map(({ file, kept }) => [file, kept]), [[
      at("proofread/final.slp"),
      true,
    ]]);
  },
  async "other poses under a similar name are no version"({ laptop, at, summary }) {
    savePoses(at("tracked/cage1.labels.slp"), { video: "cage1", edits: [], model: 1 });
    deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
    savePoses(at(COPY), { video: "cage2", edits: [1] });
    deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
    match((await laptop.tables(at("tracked"))).problems.join(), /proofread.cage1\S* has gone/);
  },
  async "no file counts beside a version that is damaged"({ laptop, at, summary }) {
    write(at(SAVED_AS), "damaged");
    deepEqual(await summary(), ["unrecorded"]);
    match(await laptop.report(at(TRACKED)), /copy\.slp is damaged/);
    await rejects(laptop.review(at("tracked"), at("second")), /copy\.slp is damaged/);
  },
  async "tracking again discards no correction, and finds none in the old result"(
    { laptop, at, summary },
  ) {
    renameSync(at(TRACKED), at("tracked/cage1.old.slp"));
    rmSync(at(tableOf(TRACKED)));
    await laptop.track(at("tracked/cage1"), "cage1", { model: 1 });
    deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
    edit(at(COPY), [1]);
    deepEqual(await summary(), ["conflict", TRACKED, COPY]);
  },
  async "another video of the same name gets its own copy"({ laptop, at, review }) {
    rmSync(at("tracked"), { recursive: true });
    await laptop.track(at("tracked/cage1"), "other");
    deepEqual((await review()).copies?.map(({ file }) => file), [at(`proofread/${TRACKED}`)]);
  },
  async "an old table that was put back is replaced, and an edited one is not"(
    { laptop, at, summary },
  ) {
    await laptop.export(edit(at(COPY), [1]));
    copyFileSync(at(tableOf(TRACKED)), at(tableOf(COPY)));
    deepEqual(await summary(), ["corrected", COPY]);
    await laptop.export(at(COPY));
    deepEqual(await summary(), ["corrected", COPY, tableOf(COPY)]);
    write(at(tableOf(COPY)), "own");
    await laptop.export(at(COPY));
    equal(Deno.readTextFileSync(at(tableOf(COPY))), "own");
    match((await summary()).slice(2).join(), /^proofread.cage1\.predictions\.job-\w+\.csv$/);
  },
  async "archived corrections still outdate the predictions"({ laptop, at, summary, review }) {
    await laptop.export(edit(at(COPY), [1]));
    rmSync(at(COPY));
    deepEqual(await summary(), ["corrected", COPY, tableOf(COPY)]);
    await rejects(review(), /no longer with these/);
    rmSync(at("proofread"), { recursive: true });
    match((await review()).warnings.join(), /no longer with these/);
    deepEqual(await summary(), ["corrected", COPY]);
    match(await laptop.report(at(TRACKED)), /--use .*tracked.cage1\.predictions\.slp$/);
    await laptop.tables(at("tracked"), { use: [at(TRACKED)] });
    deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
  },
  async "exports in another folder belong to the study"({ laptop, at, summary }) {
    const place = new ExportPlace(edit(at(COPY), [1]), at("tables/cage1.export"));
    await laptop.download(place, at(COPY), { "predictions.csv": "one" });
    await laptop.report(place);
    deepEqual(await summary(), ["corrected", COPY, "tables/cage1.csv"]);
    edit(at(COPY), [2]);
    match(await laptop.report(at(TRACKED)), /tables.cage1\.csv are older than the corrections/);
  },
  async "an earlier release's NWB files and corrected tables are outdated"({ laptop, at }) {
    const old = { exportRevision: 0 };
    equal(await laptop.report(await laptop.track(at("tracked/b"), "b", old)), "");
    match(
      await laptop.report(await laptop.track(at("other/c"), "c", { ...old, ending: "nwb" })),
      /an earlier release.* --format nwb/,
    );
    await laptop.export(at(COPY), old);
    deepEqual(await laptop.export(at(COPY)), []);
    await laptop.export(edit(at(COPY), [1]), old);
    deepEqual([await laptop.export(at(COPY)), await laptop.export(at(COPY))], [[at(COPY)], []]);
  },
  async "an export of 0.7.0 is current if its poses all have tracks, unless it is NWB"(
    { laptop, at },
  ) {
    const reportOf = async (ending: string) =>
      laptop.report(await laptop.track(at(`${ending}/c`), "c", { exportRevision: 1, ending }));
    equal(await reportOf("analysis.h5"), "");
    match(await reportOf("nwb"), /an earlier release.* --format nwb/);
  },
  async "a study of 0.3.0 opens on a second disk"({ laptop, at, summary, review }) {
    rmSync(at("."), { recursive: true });
    await laptop.track(at("tracked/cage1"), "cage1", { version: "0.3.0" });
    await review();
    for (const folder of ["tracked", "proofread"]) rmSync(at(`${folder}/${FOLDER_RECORD}`));
    write(
      at(`proofread/${OLD_COPY_RECORD}`),
      JSON.stringify({ [at(TRACKED)]: "cage1.predictions.slp" }),
    );
    cpSync(at("."), at("../disk"), { recursive: true });
    edit(at(`../disk/${COPY}`), [1]);
    for (let round = 0; round < 2; round++) {
      deepEqual(await summary(`../disk/${TRACKED}`), ["corrected", `../disk/${COPY}`]);
      deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
      const { copies } = await laptop.review(at("../disk"), at("../disk/proofread"));
      deepEqual(copies?.map(({ kept }) => kept), [true]);
    }
  },
  async "a damaged record is reported, and is rebuilt from the files"(
    { laptop, at, summary, review },
  ) {
    edit(at(COPY), [1]);
    const record = write(at(`proofread/${FOLDER_RECORD}`), "{");
    match(await laptop.report(at(TRACKED)), /is damaged/);
    await rejects(review(), /is damaged/);
    rmSync(record);
    await review();
    deepEqual(await summary(), ["corrected", COPY]);
  },
  async "a copy and its predictions find each other after either folder was renamed"(
    { at, summary },
  ) {
    edit(at(TRACKED), [1]);
    renameSync(at("tracked"), at("results"));
    deepEqual(await summary(COPY), ["corrected", "results/cage1.predictions.slp"]);
    renameSync(at("results"), at("tracked"));
    copyFileSync(edit(at(TRACKED), [2]), at(COPY));
    edit(at(COPY), [3]);
    renameSync(at("proofread"), at("checked"));
    deepEqual(await summary(), ["conflict", TRACKED, "checked/cage1.predictions.slp"]);
  },
  async "a second round competes with the first, because it may have undone it"(
    { laptop, at, summary },
  ) {
    const first = posesIn(edit(at(COPY), [1, 2, 3, 4]));
    await laptop.review(at("tracked"), at("second"));
    savePoses(at("second/final.slp"), { ...first, edits: [1] });
    deepEqual(await summary(), ["conflict", COPY, "second/final.slp"]);
  },
  async "the files in a worker's folder are no versions"({ at, summary }) {
    write(at("gpu/incarnation"), "1\n");
    edit(at(TRACKED), [1], at("gpu/jobs/job-1/output/predictions.slp"));
    deepEqual(await summary(), ["untouched", TRACKED, tableOf(TRACKED)]);
  },
  async "a review takes no copy of another day's identical video"({ laptop, at }) {
    for (const day of ["day1", "day2"]) {
      await laptop.track(at(`${day}/predictions/a`), "a", { videoPath: at(`${day}/a.mp4`) });
      const [{ file = "", kept } = {}] = (await laptop.review(at(day), at("copies"))).copies ?? [];
      deepEqual([kept, posesIn(edit(file, [1])).edits], [false, [1]]);
    }
  },
  async "two models in one study are named"({ laptop, at }) {
    const second = await laptop.track(at("tracked/b"), "b", { model: 1 });
    match(await laptop.report(at(TRACKED), second), /2 different models: 1 video such as .*cage1/);
  },
};

Deno.test("the state of a study", async (t) => {
  await using _reader = borrowResultReader();
  for (const [name, story] of Object.entries(STORIES)) {
    await t.step(name, () =>
      withFolder(async (folder) => {
        const laptop = new Laptop(join(folder, "home"));
        const at = (name: string) => join(folder, "study", name);
        const review = () => laptop.review(at("tracked"), at("proofread"));
        const summary = async (name = TRACKED) => {
          const { state, file, versions, exports } = await laptop.state(at(name));
          const current = exports.flatMap((one) => one.state === "current" ? one.file : []);
          return [
            state,
            ...[...file ? [file] : versions, ...current].map((path) => recordedPath(at("."), path)),
          ];
        };
        await laptop.track(at("tracked/cage1"), "cage1");
        equal((await review()).animals, 2);
        await story({ laptop, at, summary, review });
      }));
  }
});

Deno.test("the signature that studies have recorded stays the same", async () => {
  const { digest, sample } = await readPoseSignature(fixture("predictions.slp"));
  deepEqual([digest, sample[0]], ["a70d4ebc020b98e739dd2e6046e8cecd", 13189505]);
});

Deno.test("a job's search stays out of links and the rest of the home folder", async () => {
  await using study = new StudyState(new Laptop(homedir()).store.predictions);
  const at = (name: string) => join(homedir(), name);
  for (const name of ["Documents/mice", "results", "study/models", "study/tracked"]) {
    Deno.mkdirSync(at(name), { recursive: true });
  }
  Deno.symlinkSync(at("Documents"), at("study/videos"), { type: "junction" });
  const around = async (name: string) => [...(await study.around(at(name))).scan.folders.keys()];
  deepEqual(await around("study/tracked"), ["study", "study/models", "study/tracked"].map(at));
  deepEqual(await around("results"), [at("results")]);
  deepEqual(await around("."), [at(".")]);
});
