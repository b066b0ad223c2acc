/** Tests what `export` leaves in a study's folder after each thing that its owner does. */

import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import {
  copyFileSync,
  cpSync,
  existsSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { parse } from "csv-parse/sync";
import { Dataset, File, Group } from "h5wasm/node";
import type { ExportOptions } from "../../../lib/api/contract.ts";
import { DAY_MS } from "../../../lib/base/time.ts";
import { recordedPath } from "../../../lib/client/study/local_paths.ts";
import { ledgerSchema } from "../../../lib/client/study/core/ledger.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";
import { requireTables } from "../../../lib/client/tables/study_export.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { LabelTable } from "../../../lib/sleap/labels/slp/label_table.ts";
import { withLabelsFile } from "../../../lib/sleap/labels/slp/labels_file.ts";
import { assessQuality } from "../../../lib/sleap/quality/quality_rules.ts";
import { qualityCsv } from "../../../lib/sleap/quality/quality_table.ts";
import { withoutResults } from "../../../lib/sleap/quality/result_quality.ts";
import { writeTables } from "../../sleap/labels/label_tables.ts";
import { withFolder } from "../../support/condition.ts";
import {
  edit,
  exchange,
  type JobFacts,
  Laptop,
  posesIn,
  savePoses,
  tableIn,
  write,
} from "../study/study_scene.ts";
import { findMovedVideos } from "../../../lib/client/review/moved_videos.ts";
import { requestOf } from "../../../lib/client/review/prediction_origin.ts";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { findLocalVideos } from "../../../lib/sleap/labels/videos/local_videos.ts";
import { QUALITY_NAME, TABLES_RECORD } from "../../../lib/sleap/runner/result_files.ts";
import { fixture } from "../../fixtures/fixture.ts";

const FIRST = "day1/predictions/cage1.predictions.slp";
const COPY = "proofread/cage1.predictions.slp";

class Scene {
  readonly laptop: Laptop;
  root: string;

  constructor(folder: string) {
    this.laptop = new Laptop(join(folder, "home"));
    this.root = join(folder, "project");
  }

  readonly at = (name: string) => join(this.root, name);

  /** Tracks a video such as `day1/cage1`, whose content depends on its name. */
  readonly track = (name: string, facts: JobFacts & { output?: string } = {}) => {
    const [day = "", cage = ""] = name.split("/");
    const stem = this.at(`${facts.output ?? `${day}/predictions`}/${cage}`);
    return this.laptop.track(stem, day + cage, { videoPath: this.at(`${name}.mp4`), ...facts });
  };

  readonly review = () => this.laptop.review(this.at("day1"), this.at("proofread"));
  readonly run = (options?: ExportOptions, folder = ".") =>
    this.laptop.tables(this.at(folder), options);

  /** Returns the model and the edits of each table. */
  readonly tables = () => {
    const folder = this.at("tables");
    const names = existsSync(folder)
      ? readdirSync(folder, { recursive: true, encoding: "utf8" })
      : [];
    return Object.fromEntries(
      names.map((name) => join(folder, name)).filter((path) => statSync(path).isFile()).map(
        (path) => {
          const { model = 0, edits } = tableIn(path);
          return [recordedPath(folder, path), [model, ...edits].join()];
        },
      ),
    );
  };

  readonly index = () =>
    parse<Record<string, string>>(Deno.readTextFileSync(this.at("tables-index.csv")), {
      columns: true,
    });
}

const PLAIN = { "day1/cage1.csv": "0", "day1/cage2.csv": "0" };

/** Each starts with two videos that were tracked with an export, in a project that has models. */
const STORIES: Record<string, (scene: Scene) => Promise<void>> = {
  async "tables that exist are copied, and a second export does nothing"({ run, tables, index }) {
    const { sent, problems, warnings } = await run();
    deepEqual([sent, problems, warnings, tables()], [[], [], [], PLAIN]);
    const { job, ...row } = index()[0] ?? {};
    match(job ?? "", /^job-/);
    deepEqual(row, {
      video: "day1/cage1",
      csv: "tables/day1/cage1.csv",
      problem: "",
      corrected: "false",
      source_file: FIRST,
      video_file: "day1/cage1.mp4",
      model: "model0",
      fps: "30",
      flags: "",
      warnings: "",
      flag_state: "measured",
      frames_tracked: "1000",
      frames_total: "48",
      times: "video",
    });
    deepEqual((await run()).written, []);
  },
  async "a skipped export counts as empty only if the video has no animals"(
    { laptop, run, track, tables },
  ) {
    await track("day1/empty", { isEmpty: true, isBare: true });
    const unfinished = async () =>
      (await run({ formats: ["nwb"] })).recordings.flatMap(({ name, problem }) =>
        problem ? name : []
      );
    laptop.skipsExports = true;
    deepEqual(await unfinished(), ["day1/cage1", "day1/cage2"]);
    laptop.skipsExports = false;
    equal((await run()).sent.length, 2);
    deepEqual(tables(), { "day1/cage1.nwb": "0", "day1/cage2.nwb": "0" });
  },
  async "a model has one name, whether or not its job has waited for the training"(
    { at, run, track, index },
  ) {
    const [first = "", second = ""] = ["cage1", "cage2"].map((cage) =>
      at(`day1/predictions/${cage}.predictions.slp.provenance.json`)
    );
    const [waited, later] = [first, second].map((path) => JSON.parse(Deno.readTextFileSync(path)));
    const job = "job-aaaaaaaaaaaa";
    const sha256 = "a".repeat(64);
    Object.assign(waited.request, { models: { files: [] }, model_job: job });
    later.request.models.files[0].sha256 = sha256;
    write(first, JSON.stringify(waited));
    write(second, JSON.stringify(later));
    await run();
    deepEqual(index().map(({ model }) => model), [job, "model0"]);
    const results = [{ path: "best.ckpt", bytes: 1, sha256 }];
    write(
      at("models/model0/provenance.json"),
      JSON.stringify({ ...later, job_id: `${job}t1`, results }),
    );
    await track("day2/cage1", { model: 1 });
    match((await run()).warnings.join(), /2 different models: 2 videos such as day1.cage1, and 1/);
    deepEqual(index().map(({ model }) => model), ["model0", "model0", "model1"]);
  },
  async "a correction renews one table, and a save without an edit none"(
    { at, run, review, tables, index },
  ) {
    await review();
    await run();
    deepEqual((await run({}, "proofread")).written, []);
    edit(at(COPY), [1]);
    deepEqual((await run({}, "day1")).sent, [at(COPY)]);
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "0,1" });
    deepEqual(index().map(({ corrected }) => corrected), ["true", "false"]);
    edit(at(COPY), []);
    deepEqual((await run()).sent, []);
  },
  async "a file that is saved during the job is exported again"({ laptop, at, review, tables }) {
    await review();
    const edits = [[2], [3], [4], [5]];
    const save = () => edits.splice(0, 1).map((frames) => edit(at(COPY), frames));
    edit(at(COPY), [1]);
    const { recordings } = await laptop.tables(at("."), { formats: ["nwb"] }, save);
    deepEqual([recordings[0]?.problem, tables()], ["unfinished", { "day1/cage2.nwb": "0" }]);
    deepEqual((await laptop.tables(at("."), { formats: ["nwb"] }, save)).problems, []);
    equal(tables()["day1/cage1.nwb"], "0,1,2,3,4,5");
  },
  async "an interrupted job's tables are kept"({ laptop, at, review, tables }) {
    await review();
    edit(at(COPY), [1]);
    const report = await laptop.tables(
      at("."),
      { formats: ["nwb"] },
      () => Promise.reject(new Error("lost")),
    );
    throws(() => requireTables(report), /lost/);
    equal(tables()["day1/cage1.nwb"], "0,1");
  },
  async "every folder leads to the whole study, with the videos tracked after the review"(
    { at, run, review, track, tables },
  ) {
    await review();
    await track("day2/cage1", { isBare: true });
    for (const folder of ["proofread", "day1/predictions", "day2", "models"]) {
      rmSync(at("tables"), { recursive: true, force: true });
      rmSync(at(TABLES_RECORD), { force: true });
      await run({}, folder);
      deepEqual(tables(), { ...PLAIN, "day2/cage1.csv": "0" }, folder);
    }
  },
  async "track --export names the videos that a folder of copies lacks"(
    { laptop, at, review, track },
  ) {
    await review();
    deepEqual(await laptop.partialWarnings(at("proofread")), []);
    await track("day2/cage3");
    match(
      (await laptop.partialWarnings(at("proofread"))).join(),
      /no copy of 1 tracked video.*cage3/,
    );
  },
  async "track --export also names tracked poses whose video is unconfirmed"({ laptop, at }) {
    rmSync(at("day1"), { recursive: true });
    const track = (video: string) => {
      const poses = savePoses(at(`poses/${video}.slp`), { video, edits: [], origin: video });
      return laptop.trackPoses(at(`tracked/${video}`), poses, 1);
    };
    await track("a");
    await laptop.review(at("tracked"), at("proofread"));
    deepEqual(await laptop.partialWarnings(at("proofread")), []);
    await track("b");
    match(
      (await laptop.partialWarnings(at("proofread"))).join(),
      /no copy of 1 tracked video, such as .*tracked.b\.predictions\.slp/,
    );
  },
  async "a second tracking is a conflict until one is chosen"(
    { laptop, at, run, review, track, tables },
  ) {
    await review();
    edit(at(COPY), [1]);
    await run();
    for (const name of ["day1/cage1", "day1/cage2"]) {
      await track(name, { output: "second", model: 1 });
    }
    const report = await run();
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "0,1" });
    match(
      report.problems.join("\n"),
      /^2 recordings were tracked more than once.*\n +1 of 2 corrected, from the model model0:\n.*--use \S*day1\n +Not corrected, from the model model1:\n.*--use \S*second$/,
    );
    throws(() => requireTables(report), { kind: "bad_input", message: /2 of 2 recordings/ });
    const { copies } = await laptop.review(at("second"), at("proofread"));
    deepEqual(copies?.map(({ kept }) => kept), [true, true]);
    match(
      (await run({ use: [at("second")] })).warnings.join(),
      /proofread.cage1.* no longer count/,
    );
    deepEqual(tables(), { "day1/cage1.csv": "1", "day1/cage2.csv": "1" });
    await run({ use: [at("day1")] });
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "0,1" });
  },
  async "the folders of several days are offered as one choice"({ run, track }) {
    await track("day2/cage1");
    for (const day of ["day1", "day2"]) {
      await track(`${day}/cage1`, { output: `second/${day}`, model: 1 });
    }
    match((await run()).problems.join("\n"), /--use \S*day1 --use \S*day2\n.*\n.*--use \S*second$/);
  },
  async "each job's results stand for themselves while nothing is corrected or chosen"(
    { laptop, at, run, track },
  ) {
    const second = await track("day1/cage1", { output: "second", model: 1 });
    for (const file of [at(FIRST), second]) equal((await laptop.state(file)).file, file);
    await laptop.export(at("."));
    equal(Deno.readTextFileSync(at("quality.csv")).match(/"conflict"/g)?.length, 1);
    await run({ use: [second] });
    equal((await laptop.state(at(FIRST))).file, second);
  },
  async "the same results twice are no conflict"({ at, run, review, track, tables }) {
    await review();
    edit(at(COPY), [1]);
    await track("day1/cage1", { output: "second" });
    deepEqual([(await run()).problems, tables()], [[], { ...PLAIN, "day1/cage1.csv": "0,1" }]);
  },
  async "predictions that were chosen again compete with a later tracking"(
    { at, run, track },
  ) {
    const corrected = edit(at(FIRST), [1], at("corrected/a.slp"));
    await run({ use: [corrected] });
    rmSync(corrected);
    requireTables(await run({ use: [at(FIRST)] }));
    await track("day1/cage1", { output: "second", model: 1 });
    equal((await run()).recordings[0]?.problem, "conflict");
  },
  async "one choice settles a second round of proofreading"({ laptop, at, run, tables }) {
    for (const [edits, round] of ["round1", "round2"].entries()) {
      await laptop.review(at("day1"), at(round));
      edit(at(`${round}/cage1.predictions.slp`), [edits]);
      edit(at(`${round}/cage2.predictions.slp`), [edits], at(`${round}/final.slp`));
    }
    match((await run()).problems.join(), /^2 recordings were corrected in .*--use \S*round2$/);
    requireTables(await run({ use: [at("round2")] }));
    deepEqual(tables(), { "day1/cage1.csv": "0,0,1", "day1/cage2.csv": "0,0,1" });
  },
  async "Save As and more edits is settled by one choice"({ at, run, review, tables }) {
    await review();
    const saved = edit(edit(at(COPY), [1]), [7, 8, 20], at("proofread/cage1.predictions copy.slp"));
    match(
      (await run()).problems[0] ?? "",
      /^day1\/cage1 has 2 versions, which differ in frames 7-8, 20\. /,
    );
    await rejects(run({ use: [saved, at(COPY)] }), /only one of them/);
    await run({ use: [saved] });
    edit(saved, [9]);
    await run();
    equal(tables()["day1/cage1.csv"], "0,1,7,8,9,20");
    renameSync(saved, at("../archived.slp"));
    deepEqual((await run()).recordings.map(({ problem }) => problem), ["lost", null]);
    renameSync(at("../archived.slp"), saved);
    edit(at(COPY), [2]);
    deepEqual((await run()).recordings.map(({ problem }) => problem), ["conflict", null]);
  },
  async "a user's files are never replaced or removed"({ at, run, review }) {
    await review();
    await run();
    const own = [
      write(at("tables/day1/cage1.csv"), "edited"),
      write(at("tables/notes.csv"), "own"),
    ];
    match((await run()).problems.join(), /cage1\.csv was edited/);
    edit(at(COPY), [1]);
    equal((await run({ formats: ["h5"] })).problems.length, 1);
    deepEqual(own.map((path) => Deno.readTextFileSync(path)), ["edited", "own"]);
    rmSync(at("tables/day1/cage1.csv"));
    deepEqual((await run()).problems, []);
    write(at("tables-index.csv"), "edited");
    match((await run()).problems.join(), /tables-index\.csv was edited/);
  },
  async "formats are remembered, and others replace them"({ run, tables }) {
    await run({ formats: ["csv", "h5"] });
    deepEqual([(await run()).written, Object.keys(tables()).length], [[], 4]);
    equal((await run({ formats: ["h5"] })).removed.length, 2);
    deepEqual(Object.keys(tables()).sort(), ["day1/cage1.analysis.h5", "day1/cage2.analysis.h5"]);
  },
  async "the number of animals is remembered, and changes the flags"({ run, index }) {
    await run({ maxTracks: 3 });
    await run();
    match(index()[0]?.["flags"] ?? "", /lost_animal/);
  },
  async "a recording that has vanished is missed until it is dropped"({ at, run, track, tables }) {
    await track("day2/cage1");
    await run();
    rmSync(at("day2"), { recursive: true });
    for (let round = 0; round < 2; round++) {
      match((await run()).problems.join(), /day2\/cage1: .* no longer in .*--drop day2\/cage1/);
    }
    await rejects(run({ drop: ["day1"] }), /has predictions/);
    await rejects(run({ drop: ["day3"] }), /nothing to drop at day3/);
    deepEqual([(await run({ drop: ["day2"] })).problems, tables()], [[], PLAIN]);
  },
  async "a colleague learns of a failed video from the quality table, even without its flag"(
    { at, run },
  ) {
    write(at("day1/cage3.mp4"), "damaged");
    const failed = { video: "day1/cage3.mp4", taskId: undefined, ...withoutResults("failed") };
    write(
      at("day1/predictions/quality.csv"),
      qualityCsv(assessQuality([failed], ["no_predictions"])),
    );
    const report = await run();
    deepEqual(report.recordings.map(({ problem }) => problem), [null, null, "failed"]);
    throws(() => requireTables(report), { kind: "job_failed", message: /day1\/cage3/ });
  },
  async "a moved or copied study needs no worker, and a renamed day renames its tables"(scene) {
    const { at, run, review, tables } = scene;
    await review();
    edit(at(COPY), [1]);
    await run();
    cpSync(at("."), scene.root = at("../disk"), { recursive: true });
    deepEqual((await run()).written, []);
    renameSync(at("day1"), at("monday"));
    const { sent, problems } = await run();
    deepEqual([sent, problems, tables()], [[], [], {
      "monday/cage1.csv": "0,1",
      "monday/cage2.csv": "0",
    }]);
    rmSync(at("monday/cage1.mp4"));
    deepEqual((await run()).written, [], "an archived video keeps its table's name");
  },
  async "tables are recognized after their record was lost"({ at, run, review }) {
    await review();
    edit(at(COPY), [1]);
    await run();
    write(at(TABLES_RECORD), "{");
    await rejects(run(), /is damaged/);
    rmSync(at(TABLES_RECORD));
    deepEqual((await run()).problems, []);
  },
  async "two copies of one video are two recordings"({ laptop, at, run, tables }) {
    copyFileSync(at("day1/cage1.mp4"), write(at("day2/cage1.mp4"), ""));
    await laptop.track(at("day2/predictions/cage1"), "day1cage1", {
      videoPath: at("day2/cage1.mp4"),
    });
    await run();
    deepEqual(tables(), { ...PLAIN, "day2/cage1.csv": "0" });
  },
  async "a subfolder with its own tables is a study"({ at, run, track }) {
    await track("day2/cage1");
    Deno.mkdirSync(at("day2/tables"));
    const { folder, recordings } = await run({}, "day2");
    deepEqual([folder, recordings.map(({ name }) => name)], [at("day2/tables"), ["cage1"]]);
    write(at("../other/notes.txt"), "");
    await rejects(run({}, "../other"), /has no results/);
  },
  async "the combined table is renewed until it is deleted, and never covers a part"(
    { at, run, track },
  ) {
    equal((await run({ combined: true })).combined, at("tables-combined.csv"));
    equal((await run()).hasCombined, false);
    await track("day1/cage1", { output: "second", model: 1 });
    const before = Deno.readTextFileSync(at("tables-combined.csv"));
    equal((await run()).combined, null);
    equal(Deno.readTextFileSync(at("tables-combined.csv")), before);
    equal((await run({ use: [at("second")] })).hasCombined, true);
    rmSync(at("tables-combined.csv"));
    equal((await run()).combined, null);
  },
  async "a correction that cannot be read keeps its table and the combined table"(
    { laptop, at, run, review, tables },
  ) {
    await review();
    edit(at(COPY), [1]);
    await run({ combined: true });
    rmSync(at(COPY));
    symlinkSync(at("../unmounted"), at(COPY), "junction");
    const report = await run();
    throws(() => requireTables(report), {
      kind: "bad_input",
      message: /Cannot read .*proofread.cage1/,
    });
    match(report.warnings.join(), /tables-combined.csv was not renewed/);
    deepEqual((await laptop.state(at(FIRST))).file, null);
    await rejects(run({ use: [at(FIRST)] }), /Cannot read/);
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "0,1" });
    ok(existsSync(at("tables-combined.csv")));
  },
  async "an unknown folder fails the export until it is dropped"({ at, run, track, tables }) {
    for (const name of ["2026.01.02", "lost+found"]) {
      symlinkSync(at("../usb"), at(name), "junction");
    }
    const { problems, combined } = await run({ combined: true });
    match(problems.join("\n"), /^Cannot read .*2026\.01\.02: .*\n.*--drop 2026\.01\.02$/);
    deepEqual([combined, tables()], [null, PLAIN]);
    await run({ drop: ["2026.01.02"] });
    deepEqual((await run()).problems, []);
    Deno.mkdirSync(at("../usb"));
    await track("2026.01.02/cage1");
    equal((await run()).recordings.length, 3);
  },
  async "without a room, corrections get their tables, and their flags later"(
    { laptop, at, run, review, tables, index },
  ) {
    await review();
    edit(at(COPY), [1]);
    laptop.hasRoom = false;
    match(
      requireTables(await run({ formats: ["h5"] })).warnings.join(),
      /day1.cage1 are unmeasured/,
    );
    deepEqual(tables(), { "day1/cage1.analysis.h5": "0,1", "day1/cage2.analysis.h5": "0" });
    deepEqual(index().map((row) => row["flag_state"]), ["unmeasured", "measured"]);
    laptop.hasRoom = true;
    const { sent, written, warnings } = await run();
    deepEqual([sent, written, warnings], [[at(COPY)], [], []]);
    deepEqual(index().map((row) => row["flag_state"]), ["measured", "measured"]);
  },
  async "a table of an earlier release is renewed only if it may lack poses"({ at, run, review }) {
    await review();
    await withLabelsFile(at(COPY), "a", (file) => {
      LabelTable.open(file, "instances")?.rewrite("track", ["track"], (_, row) => row ? 0 : -1);
    });
    await run({ formats: ["csv", "h5"] });
    const record = at(TABLES_RECORD);
    const text = Deno.readTextFileSync(record);
    Deno.writeTextFileSync(record, text.replace(/("revision": ?)\d+/g, "$11"));
    requireTables(await run());
    const { tables } = ledgerSchema.parse(JSON.parse(Deno.readTextFileSync(record)));
    const renewed = Object.keys(tables).filter((name) => tables[name]?.revision !== 1);
    deepEqual(renewed, ["day1/cage1.analysis.h5"]);
  },
  async "tables stay until a worker has made those of a new format"({ laptop, run, tables }) {
    await run();
    laptop.hasRoom = false;
    const report = await run({ formats: ["nwb"] });
    throws(() => requireTables(report), /Not in a room/);
    deepEqual(tables(), PLAIN);
    laptop.hasRoom = true;
    await run();
    deepEqual(tables(), { "day1/cage1.nwb": "0", "day1/cage2.nwb": "0" });
  },
  async "tables follow videos that exchange their names, also outside the study"(
    { at, run, track },
  ) {
    for (const day of ["day2", "day3"]) {
      await track(`${day}/cage1`, { videoPath: at(`../nas/${day}/cage1.mp4`) });
    }
    const owners = () =>
      ["day1", "day2"].map((day) => tableIn(at(`tables/${day}/cage1.csv`)).video);
    await run();
    for (const expected of [["day1cage2", "day3cage1"], ["day1cage1", "day2cage1"]]) {
      exchange(at("day1/cage1.mp4"), at("day1/cage2.mp4"));
      exchange(at("../nas/day2/cage1.mp4"), at("../nas/day3/cage1.mp4"));
      deepEqual([(await run()).problems, owners()], [[], expected]);
    }
  },
  async "an analysis file names its video after a rename"({ at, run }) {
    await run({ formats: ["h5"] });
    renameSync(at("day1/cage1.mp4"), at("day1/drug.mp4"));
    await run();
    const text = Deno.readTextFileSync(at("tables/day1/drug.analysis.h5")).replace(
      /"source_file": ".*?"/,
      "",
    );
    ok(text.includes("day1/drug.mp4") && !text.includes("cage1.mp4"));
  },
  async "no worker draws poses on the video that has taken their video's name"({ at, run }) {
    exchange(at("day1/cage1.mp4"), at("day1/cage2.mp4"));
    const { sent, problems } = await run({ formats: ["mp4"] });
    deepEqual(sent, []);
    match(problems.join(), /Replace Videos/);
  },
  async "a video that is archived within the study keeps its table's name"(
    { at, run, tables, index },
  ) {
    await run();
    renameSync(at("day1/cage1.mp4"), write(at("archive/cage1.mp4"), ""));
    deepEqual([(await run()).warnings, tables()], [[], PLAIN]);
    equal(index()[0]?.["video_file"], "archive/cage1.mp4");
  },
  async "another video under a table's name must be accepted or tracked"(
    { laptop, at, run, tables },
  ) {
    await run();
    write(at("day1/cage1.mp4"), "compressed");
    match((await run()).problems.join(), /cage1\.mp4 is not the video that was tracked/);
    await run({ use: [at(FIRST)] });
    deepEqual([requireTables(await run()).warnings, tables()], [[], PLAIN]);
    await laptop.track(at("second/cage1"), "new", { videoPath: at("day1/cage1.mp4"), model: 1 });
    await run();
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "1", "day1/cage1 (replaced).csv": "0" });
  },
  async "pose files that exchange their names are not each other's corrections"(
    { at, run, track },
  ) {
    const second = await track("day2/cage1");
    exchange(at(FIRST), second);
    requireTables(await run());
    edit(at(FIRST), [2]);
    edit(second, [1]);
    requireTables(await run({ use: [at(FIRST), second] }));
    deepEqual(["day1", "day2"].map((day) => tableIn(at(`tables/${day}/cage1.csv`))), [
      { video: "day1cage1", model: 0, edits: [1] },
      { video: "day2cage1", model: 0, edits: [2] },
    ]);
  },
  async "every export names what its tables do not cover"({ at, run }) {
    const record = JSON.parse(Deno.readTextFileSync(at(`${FIRST}.provenance.json`)));
    record.request.options.frames = "0-9";
    const measures = at(`day1/predictions/cage1.${QUALITY_NAME}`);
    write(
      measures,
      Deno.readTextFileSync(measures).replace(/"frames_read":\d+/, '"frames_read":10'),
    );
    write(at(`${FIRST}.provenance.json`), JSON.stringify(record));
    await run();
    write(at("day1/washout.mp4"), "late");
    write(at("labels.v001.slp"), "damaged");
    savePoses(at("final/cage1 fixed.slp"), { video: "day1cage1", edits: [1] });
    const { warnings, files, problems } = await run();
    match(warnings.join("\n"), /^1 video .*washout.mp4.\nOnly a part .* day1.cage1 \(10 of 48\).$/);
    match(problems.join("\n"), /cage1 fixed.slp has poses[^]*labels.v001.slp is damaged/);
    const reasons = ["video", "video", "poses", "poses", "untracked"];
    deepEqual(files.map(({ reason }) => reason), [...reasons, "unlinked", "unreadable"]);
    const dropped = requireTables(await run({ drop: ["final", "labels.v001.slp"] }));
    deepEqual(dropped.files.map(({ reason }) => reason), [...reasons, "dropped", "dropped"]);
  },
  async "a review follows a video that the study has found, and a training is offered it"(
    { laptop, at, run },
  ) {
    const old = at("day2/cage3.mp4");
    await laptop.track(at("day2/predictions/cage3"), "day2cage3", { videoPath: old });
    const moved = write(at("treated/rat7.mp4"), "");
    renameSync(old, moved);
    requireTables(await run());
    await using labels = new ForeignLabels();
    const file = at("day2/predictions/cage3.predictions.slp");
    await using study = new StudyState(laptop.store.predictions, { findsVideos: true });
    deepEqual([...await findMovedVideos(file, await requestOf(file), { labels, study })], [[0, [
      moved,
    ]]]);
    const [listed = []] = await labels.listVideos([file]);
    const place = { labelsPath: edit(file, [], at("fixes.slp")), scope: 0, isNeeded: true };
    const [found] = await findLocalVideos(listed.map((one) => ({ ...one, ...place })), {}, labels);
    deepEqual([found?.match, found?.unconfirmed.map(({ paths }) => paths)], [undefined, [[moved]]]);
  },
  async "an export names a file once, when it starts to count as a correction"(
    { laptop, at, run, track },
  ) {
    const named = async () => {
      laptop.notes.length = 0;
      await run();
      return laptop.notes.filter((note) => note.startsWith("Using")).join().split(/[\\/]/).at(-1);
    };
    equal(await named(), "");
    edit(at(FIRST), [1]);
    equal(await named(), "cage1.predictions.slp");
    edit(at(FIRST), [2]);
    equal(await named(), "");
    edit(at("day1/predictions/cage2.predictions.slp"), [1], at("day1/predictions/final.slp"));
    equal(await named(), "final.slp");
    await track("day2/cage1");
    edit(at("day2/predictions/cage1.predictions.slp"), [1], at("day2/predictions/first.slp"));
    equal(await named(), "first.slp");
  },
  async "a stray version holds the combined table back"({ at, run, track }) {
    await run({ combined: true });
    const before = Deno.readTextFileSync(at("tables-combined.csv"));
    await track("day2/cage1");
    savePoses(at("merged.slp"), { video: "day1cage1", edits: [1] });
    equal((await run()).combined, null);
    equal(Deno.readTextFileSync(at("tables-combined.csv")), before);
    equal((await run({ drop: ["merged.slp"] })).hasCombined, true);
  },
  async "a labels project never stops an export, but a whole video with labels does"({ at, run }) {
    const saveProject = (name: string, step: number) => {
      const file = new File(savePoses(at(name), { video: "day1cage1", edits: [step] }), "a");
      file.create_group("points").create_dataset({ name: "x", data: Float64Array.of(1) });
      const frames = file.get("frames/frame_idx");
      ok(frames instanceof Dataset);
      frames.write_slice([[0, 48]], Float64Array.from({ length: 48 }, (_, row) => row * step));
      file.close();
    };
    saveProject("labels.v001.slp", 10);
    saveProject("labels.v002.slp", 3);
    equal(requireTables(await run()).files.at(-1)?.reason, "labels");
    saveProject("merged.slp", 1);
    match((await run()).problems.join(), /merged\.slp has poses that are in no table/);
  },
  async "the videos behind labels are not missed, unless they lie beside tracked ones"(
    { at, run },
  ) {
    const videos = ["videos/mice.mp4", "day1/washout.mp4"]
      .map((video) => ({ backend: { filename: write(at(video), video) } }));
    const empty = { frames: { frame_id: [] }, instances: { instance_type: [], frame_id: [] } };
    await writeTables(at("mice.slp"), { videos, tables: empty });
    write(at("day2/mice.mp4"), "a namesake");
    const { warnings, files } = requireTables(await run());
    match(warnings.join("\n"), /^2 videos .*: \S*day1.washout.mp4.*day2.mice.mp4\.$/);
    deepEqual(files.at(-1), {
      file: at("videos/mice.mp4"),
      state: "left_out",
      reason: "labelled_video",
      recording: null,
    });
  },
  async "times become the video's own when it returns, and stay so without it"(
    { at, run, track, index },
  ) {
    const content = Deno.readFileSync(fixture("dropped.mp4"));
    await track("day2/cage1", { videoPath: at("../usb/day2/cage1.mp4"), content, isBare: true });
    const lastRow = () =>
      Deno.readTextFileSync(at("tables-combined.csv")).trim().split("\n").at(-1) ?? "";
    renameSync(at("../usb"), at("../unplugged"));
    const { warnings } = await run({ combined: true, formats: ["nwb"] });
    match(warnings.join("\n"), /time_s is empty for day2.cage1, because the video is not here/);
    match(lastRow(), /^"day2.cage1",,/);
    renameSync(at("../unplugged"), at("../usb"));
    deepEqual((await run()).written, [at("tables/day2/cage1.nwb")]);
    const timed = lastRow();
    match(timed, /^"day2.cage1",\d/);
    rmSync(at("../usb"), { recursive: true });
    rmSync(at("tables-combined.csv"));
    await run({ combined: true });
    deepEqual([lastRow(), index().at(-1)?.["times"]], [timed, "video"]);
  },
  async "a worker's export is told where a video is now"({ laptop, at }) {
    renameSync(at("day1/cage1.mp4"), at("day1/drug.mp4"));
    const { maps } = await laptop.tables(at("."), { formats: ["nwb"] });
    deepEqual(
      maps.map(({ from, to }) => [resolve(from), to]),
      [[at("day1/cage1.mp4"), at("day1/drug.mp4")]],
    );
  },
  async "an animal and its arena each get a table"({ laptop, at, run, track, tables }) {
    await run();
    const arena = await track("day1/cage1", { output: "arena", model: 1, part: "corner" });
    edit(at(FIRST), [1]);
    deepEqual(requireTables(await run()).warnings, []);
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "0,1", "day1/cage1 (corner).csv": "1" });
    equal((await laptop.state(arena)).file, arena);
  },
  async "a study within another stays separate"({ at, run, track, tables }) {
    await track("day2/cage1");
    await run();
    await track("day1/cage1", { output: "day2/again", model: 1 });
    Deno.mkdirSync(at("day2/tables"));
    equal(requireTables(await run({}, "day2")).recordings.length, 2);
    match((await run()).problems.join(), /day2 has become a study of its own.*--drop day2.cage1/);
    const { warnings } = requireTables(await run({ drop: ["day2"] }));
    match(warnings.join(), /day2, because .* a study of its own/);
    deepEqual(tables(), PLAIN);
  },
  async "an inner study is named by every export"({ at, run, track }) {
    await track("day2/cage1");
    Deno.mkdirSync(at("day2/tables"));
    await run({}, "day2");
    await run();
    match((await run()).warnings.join(), /day2, because .* a study of its own/);
  },
  async "of equal results, the one that is chosen is the source"({ at, run, track, index }) {
    await track("day1/cage1", { output: "check" });
    const sourceWith = async (
      options: ExportOptions,
    ) => (await run(options), index()[0]?.["source_file"]);
    equal(await sourceWith({}), "check/cage1.predictions.slp");
    equal(await sourceWith({ use: [at("day1")] }), FIRST);
    equal(await sourceWith({}), FIRST);
    equal(await sourceWith({ use: [at("check")] }), "check/cage1.predictions.slp");
  },
  async "a name that looks like a formula gets an apostrophe, and a warning"(
    { run, track, index },
  ) {
    await track("+CNO/m1");
    match(requireTables(await run()).warnings.join(), /apostrophe before \+CNO\/m1,/);
    deepEqual([index()[0]?.["video"], index()[0]?.["csv"]], ["'+CNO/m1", "tables/+CNO/m1.csv"]);
  },
  async "predictions that end in zeros are damaged, and keep their table"({ at, run, tables }) {
    await run();
    const file = new File(at(FIRST), "a");
    for (const column of ["x", "y", "visible"]) {
      const points = file.get(`pred_points/${column}`);
      if (points instanceof Dataset) points.write_slice([[40, 48]], new Float64Array(8));
    }
    file.close();
    const { recordings } = await run();
    deepEqual([recordings.map(({ problem }) => problem), tables()], [
      ["export_failed", null],
      PLAIN,
    ]);
  },
  async "predictions in a later format are refused by name, and keep their table"(
    { at, run, tables },
  ) {
    await run();
    const file = new File(at(FIRST), "a");
    const metadata = new Group(file.file_id, "/metadata");
    metadata.delete_attribute("format_id");
    metadata.create_attribute("format_id", 4, [], "<d");
    file.close();
    const { recordings, problems } = await run();
    match(problems.join(), /cage1.predictions.slp has SLEAP's format 4\.0,/);
    deepEqual([recordings[0]?.problem, tables()], ["export_failed", PLAIN]);
  },
  async "a table that another program has open holds only its own recording"(
    { at, run, track, tables },
  ) {
    const third = await track("day1/cage3");
    await run({ combined: true });
    for (const file of [at(FIRST), third]) edit(file, [1]);
    const { rename } = Deno;
    const open = [at("tables/day1/cage1.csv"), at("tables-index.csv")];
    Deno.rename = (from, to) =>
      open.includes(String(to)) ? Promise.reject(new Deno.errors.Busy()) : rename(from, to);
    const { problems } = await run().finally(() => Deno.rename = rename);
    match(
      problems.join("\n"),
      /^day1.cage1: .*cage1.csv is open in another .*\n.*index.csv is open/,
    );
    deepEqual(tables(), { ...PLAIN, "day1/cage3.csv": "0,1" });
    requireTables(await run());
    equal(tables()["day1/cage1.csv"], "0,1");
  },
  async "an export that is interrupted at any step is completed by the next"(
    { at, run, tables },
  ) {
    await run({ combined: true });
    const { rename } = Deno;
    for (let step = 1, left = -1; left < 0; step++) {
      exchange(at("day1/cage1.mp4"), at("day1/cage2.mp4"));
      const { edits } = posesIn(edit(at(FIRST), [step]));
      left = step - 1;
      Deno.rename = (from, to) =>
        String(to).startsWith(at(".")) && left-- <= 0
          ? Promise.reject(new Error("power cut"))
          : rename(from, to);
      await run().catch((error) => match(error.message, /power cut/))
        .finally(() => Deno.rename = rename);
      ok(step > 1 || left < 0);
      requireTables(await run());
      const corrected = `day1/cage${1 + step % 2}.csv`;
      deepEqual(tables(), { ...PLAIN, [corrected]: `0,${edits}` });
    }
    ok(!existsSync(at("tables-old")));
  },
  async "the index names a body part that was never found"({ at, run, index }) {
    const file = new File(savePoses(at(FIRST), { ...posesIn(at(FIRST)), hasTail: true }), "a");
    const points = file.get("pred_points/x");
    ok(points instanceof Dataset);
    points.write_slice([[0, 96]], Float64Array.from({ length: 96 }, (_, at) => at % 2 ? NaN : at));
    file.close();
    await run();
    deepEqual(index().map(({ warnings }) => warnings), ["Body parts never found: tail.", ""]);
  },
  async "two trackers of the same foreign poses compete before their video is confirmed"(
    { laptop, at },
  ) {
    const poses = savePoses(at("poses/a.slp"), { video: "a", edits: [], origin: "elsewhere" });
    const first = await laptop.trackPoses(at("first/a"), poses, 1);
    const second = edit(await laptop.trackPoses(at("second/a"), poses, 2), [3]);
    deepEqual((await laptop.state(first)).versions, [first, second]);
  },
  async "a file of an unknown tracking is no correction of the one that it replaces"(
    { at, run, tables },
  ) {
    await run();
    const path = at("day1/cage1.mp4");
    savePoses(at(FIRST), { video: "lastweek", edits: [1], path, origin: "last week" });
    deepEqual([(await run()).recordings[0]?.problem, tables()], ["lost", PLAIN]);
  },
  async "without any provenance, a file belongs to the tracking of its video"(
    { at, run, track, tables },
  ) {
    const predictions = await track("day2/cage1", { hasOrigin: false });
    const saved = edit(predictions, [1], at("corrected/final.slp"));
    deepEqual((await run()).recordings.map(({ problem }) => problem), [null, null, "conflict"]);
    requireTables(await run({ use: [saved] }));
    deepEqual(tables(), { ...PLAIN, "day2/cage1.csv": "0,1" });
  },
  async "a script's copy needs a choice, even if it has left most poses alone"(
    { at, run, tables },
  ) {
    const file = new File(edit(at(FIRST), [], at("filled/a.slp")), "a");
    const points = file.get("pred_points/y");
    if (points instanceof Dataset) points.write_slice([[0, 12]], new Float64Array(12).fill(0.5));
    file.close();
    match((await run()).problems.join(), /differ in frames 0-11.*--drop filled$/);
    requireTables(await run({ drop: ["filled"] }));
    deepEqual(tables(), PLAIN);
  },
  async "a conflict stays one until it is settled"({ at, run }) {
    const moved = write(at("moved/a.slp"), "");
    renameSync(at(FIRST), moved);
    await run();
    savePoses(at(FIRST), { ...posesIn(edit(moved, [1])), model: 0.5 });
    for (let round = 0; round < 2; round++) equal((await run()).recordings[0]?.problem, "conflict");
  },
  async "a backup of a day changes no table"({ at, run, tables }) {
    cpSync(at("day1"), at("backup"), { recursive: true });
    edit(at(FIRST), [1]);
    for (let round = 0; round < 2; round++) requireTables(await run());
    deepEqual(tables(), { ...PLAIN, "day1/cage1.csv": "0,1" });
  },
  async "an unchanged copy gives way to further corrections of its base"(
    { at, run, review, tables },
  ) {
    const saved = edit(at(FIRST), [1], at("day1/predictions/final.slp"));
    await review();
    edit(saved, [2]);
    requireTables(await run());
    equal(tables()["day1/cage1.csv"], "0,1,2");
  },
  async "two trackings that exchange their files still compete"({ at, run, track }) {
    exchange(at(FIRST), await track("day1/cage1", { output: "second", model: 1 }));
    equal((await run()).recordings[0]?.problem, "conflict");
  },
  async "all versions are offered once the predictions have gone, or were replaced"(
    { at, run, track },
  ) {
    const one = edit(at(FIRST), [1], at("one/a.slp"));
    edit(at(FIRST), [2], at("two/a.slp"));
    rmSync(at(FIRST));
    match((await run()).problems.join(), /cage1 has 2 versions/);
    await run({ use: [one] });
    await track("day1/cage1", { model: 1 });
    edit(one, [3], at("three/a.slp"));
    match((await run()).problems.join(), /cage1 has 3 versions/);
  },
  async "predictions that a review has taken for its copy stay with their own recording"(
    { laptop, at, run, track },
  ) {
    cpSync(at("day1"), at("day2"), { recursive: true });
    await laptop.review(at("day2"), at("day1/predictions"));
    const second = await track("day1/cage1", { output: "second", model: 1 });
    requireTables(await run({ use: [second] }));
  },
  async "tracked poses from other software need one confirmation, whatever their dates"(
    { laptop, at, run, tables },
  ) {
    rmSync(at("day1"), { recursive: true });
    for (const [days, video] of ["a", "b"].entries()) {
      const path = write(at(`videos/${video}.mp4`), video);
      const poses = savePoses(at(`poses/${video}.slp`), { video, edits: [], path });
      const saved = new Date(Date.now() - days * DAY_MS);
      utimesSync(poses, saved, saved);
      await laptop.trackPoses(at(`tracked/${video}`), poses, 1);
    }
    match(
      (await run()).problems.join(),
      /a.predictions.slp with \S*a.mp4.*b.predictions.slp with \S*b.mp4/,
    );
    ok(!existsSync(at("tables")));
    requireTables(await run({ use: [at("tracked")] }));
    deepEqual(tables(), { "videos/a.csv": "0,1", "videos/b.csv": "0,1" });
  },
  async "a file without its origin counts once its video is confirmed"({ at, run, tables }) {
    const save = (path: string) => savePoses(at(FIRST), { video: "day1cage1", edits: [1], path });
    renameSync(at("day1/cage1.mp4"), at("day1/rat7.mp4"));
    save("/worker/input.mp4");
    await rejects(run({ use: [at(FIRST)] }), /select the video/);
    renameSync(at("day1/rat7.mp4"), at("day1/cage1.mp4"));
    save(at("day1/cage1.mp4"));
    match((await run()).problems.join(), /cage1.predictions.slp with \S*cage1.mp4/);
    requireTables(await run({ use: [at(FIRST)] }));
    equal(tables()["day1/cage1.csv"], "0,1");
  },
  async "a choice is not undone by an older one against a script's copy"({ at, run, tables }) {
    savePoses(at("smoothed/a.slp"), { ...posesIn(at(FIRST)), model: 0.5 });
    renameSync(edit(at(FIRST), [1]), write(at("first/a.slp"), ""));
    requireTables(await run({ use: [at("first/a.slp")], drop: ["smoothed"] }));
    requireTables(await run({ use: [edit(at("first/a.slp"), [2], at("second/a.slp"))] }));
    equal(tables()["day1/cage1.csv"], "0,1,2");
  },
  async "the answer to a conflict does not accept a replaced video"({ at, run }) {
    const use = [edit(at(FIRST), [1], at("corrected/final.slp"))];
    write(at("day1/cage1.mp4"), "next week");
    match((await run({ use })).problems.join(), /cage1\.mp4 is not the video that was tracked/);
  },
  async "a second download does not make a corrected recording untouched"(
    { laptop, at, run, review },
  ) {
    await review();
    edit(at(COPY), [1]);
    await run();
    cpSync(at("day1/predictions"), at("../far/away/again"), {
      recursive: true,
      filter: (path) => !path.endsWith("study.json"),
    });
    const { state, versions } = await laptop.state(at("../far/away/again/cage1.predictions.slp"));
    deepEqual([state, versions], ["corrected", [at(COPY)]]);
  },
};

Deno.test("the tables of a study", async (t) => {
  await using _reader = borrowResultReader();
  for (const [name, story] of Object.entries(STORIES)) {
    await t.step(name, () =>
      withFolder(async (folder) => {
        const scene = new Scene(folder);
        Deno.mkdirSync(scene.at("models"), { recursive: true });
        for (const name of ["day1/cage1", "day1/cage2"]) await scene.track(name);
        await story(scene);
      }));
  }
});
