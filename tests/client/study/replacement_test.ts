/** Tests what the real `export` makes of a study after `track --replace` has downloaded new predictions. */

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { existsSync, readdirSync, renameSync } from "node:fs";
import { join, relative } from "node:path";
import type { ExportOptions } from "../../../lib/api/contract.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";
import { findTrackings } from "../../../lib/client/study/tracking/video_trackings.ts";
import { replaceEarlier } from "../../../lib/client/study/tracking/replacement.ts";
import { VideoFolder } from "../../../lib/client/follow/video_folder.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { replacementFields } from "../../../lib/client/study/tracking/replacement_plan.ts";
import { requireTables } from "../../../lib/client/tables/study_export.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { readProvenance } from "../../../lib/results/provenance.ts";
import { hasFilesAt } from "../../../lib/results/safe_move.ts";
import { withFolder } from "../../support/condition.ts";
import { edit, Laptop, posesIn, savePoses, tableIn, write } from "./study_scene.ts";

const FIRST = "day1/predictions/a.predictions.slp";
const REPLACED = "day1/predictions/.replaced";

function studyIn(folder: string) {
  const laptop = new Laptop(join(folder, "home"));
  const at = (name: string) => join(folder, "project", name);
  const videoPath = at("day1/a.mp4");
  const usual = new VideoPlace(at("day1/predictions/a"));
  const track = (stem: string, model: number, part = "nose") =>
    laptop.track(stem, "a", { videoPath, model, part });
  /** Submits as a batch does, and returns the download of its results. */
  const submit = async (model: number, place = usual) => {
    const known = laptop.store.predictions;
    await using state = new StudyState(known, { findsVideos: true });
    const destination = { stem: usual.stem, output: undefined };
    const { all: trackings } = await findTrackings(state, videoPath, destination);
    const entry = {
      id: newJobId(),
      name: videoPath,
      package: videoPath,
      output_folder: place.folder,
      stem: place.stem,
      ...replacementFields(trackings, place.folder),
    };
    const setAside = async (path = "predictions.slp", target = place) => {
      const folder = new VideoFolder(target, entry.id);
      const staged = savePoses(join(folder.files, path), { video: "a", edits: [], model });
      const results = { files: [{ path, ...await digestFile(staged) }] };
      await replaceEarlier(entry, { folder, results }, known);
      await folder.finish();
    };
    const download = async () => {
      await setAside();
      await track(place.stem, model);
    };
    return {
      types: trackings.map((one) => one.replaceable ? "untouched" : "kept"),
      setAside,
      download,
    };
  };
  const run = (options?: ExportOptions) => laptop.tables(at("."), options);
  /** Returns the model and the edits of the table, after an export that asks nothing. */
  const exported = async (options?: ExportOptions) => {
    requireTables(await run(options));
    const { model, edits } = tableIn(at("tables/day1/a.csv"));
    return [model, ...edits];
  };
  const review = () => laptop.review(at("day1"), at("proofread"));
  return { at, usual, track, submit, run, exported, review };
}

function test(what: string, body: (study: ReturnType<typeof studyIn>) => Promise<void>): void {
  Deno.test(what, () =>
    withFolder(async (folder) => {
      const study = studyIn(folder);
      await study.track(study.usual.stem, 1);
      deepEqual(await study.exported(), [1]);
      await body(study);
    }));
}

test("the new predictions count, and the earlier ones keep their record", async (study) => {
  const { at, submit, exported } = study;
  const second = await submit(2);
  deepEqual(await exported(), [1]);
  await second.download();
  deepEqual(await exported(), [2]);
  const [job = "", ...others] = readdirSync(at(REPLACED));
  deepEqual(others, []);
  const record = await readProvenance(at(`${REPLACED}/${job}/a.predictions.slp.provenance.json`));
  equal(record?.job_id, job);
  equal(record.results.length, 3);
  ok(await hasFilesAt(at(`${REPLACED}/${job}`), record.results));

  await (await submit(3)).download();
  await second.setAside();
  deepEqual(await exported(), [3]);
  equal(readdirSync(at(REPLACED)).length, 2);
});

test("predictions in another folder of the study are replaced, unless they are of another subject", async (study) => {
  const { at, track, submit, exported } = study;
  const trial = await track(at("trial/a"), 5);
  const arena = await track(at("arena/a"), 6, "corner");
  await (await submit(2)).download();
  deepEqual(await exported(), [2]);
  deepEqual([trial, arena].map((path) => existsSync(path)), [false, true]);
});

test("an unchanged proofreading copy does not compete", async ({ review, submit, exported }) => {
  await review();
  await (await submit(2)).download();
  deepEqual(await exported(), [2]);
});

test("partial results, and a download to another folder, replace nothing", async (study) => {
  const { at, submit } = study;
  const { setAside } = await submit(2);
  await setAside("partial.predictions.slp");
  await setAside("predictions.slp", new VideoPlace(at("../elsewhere/a")));
  equal(existsSync(at(REPLACED)), false);
});

test("an interrupted move is finished, and an edited export stays", async (study) => {
  const { at, submit, usual } = study;
  const { setAside } = await submit(2);
  const job = await usual.maker();
  const notes = write(at("day1/predictions/a.predictions.csv"), "my notes");
  await Deno.mkdir(at(`${REPLACED}/${job}`), { recursive: true });
  renameSync(at(FIRST), at(`${REPLACED}/${job}/a.predictions.slp`));
  await setAside();
  deepEqual(readdirSync(at(`${REPLACED}/${job}`)).sort(), [
    "a.predictions.slp",
    "a.predictions.slp.provenance.json",
    "a.sleap-rtc-quality.json",
  ]);
  ok(existsSync(notes));
});

test("a move that fails says how to continue", async ({ at, submit }) => {
  write(at(REPLACED), "a file");
  await rejects((await submit(2)).setAside(), /Cannot move .* run `sleap-rtc results job-/);
  ok(existsSync(at(FIRST)));
});

test("corrections that have left the study keep their predictions", async (study) => {
  const { at, submit, exported } = study;
  const corrected = edit(at(FIRST), [7], at("day1/predictions/checked.slp"));
  await exported();
  renameSync(corrected, at("../archived.slp"));
  deepEqual((await submit(2)).types, ["kept"]);
});

const CORRECTIONS: Record<string, (study: ReturnType<typeof studyIn>) => Promise<string> | string> =
  {
    "in place": ({ at }) => edit(at(FIRST), [7]),
    "beside the predictions": ({ at }) => edit(at(FIRST), [7], at("day1/predictions/checked.slp")),
    "in a review's copy": async ({ at, review }) => {
      await review();
      return edit(at("proofread/a.predictions.slp"), [7]);
    },
  };

for (const [where, correct] of Object.entries(CORRECTIONS)) {
  for (const when of ["before", "during"]) {
    test(`corrections ${where}, made ${when} the job, stay until the user chooses`, async (study) => {
      const { usual, submit, track, run, exported } = study;
      const early = when === "before" ? await correct(study) : undefined;
      const job = await submit(2, early ? usual.successor : usual);
      deepEqual(job.types, [early ? "kept" : "untouched"]);
      const corrected = early ?? await correct(study);
      await job.setAside();
      const place = existsSync(usual.predictions) ? usual.successor : usual;
      const next = await track(place.stem, 2);
      deepEqual(posesIn(corrected).edits, [7]);
      const report = await run();
      throws(() => requireTables(report));
      equal(tableIn(study.at("tables/day1/a.csv")).model, 1);
      const offers = report.problems.filter((line) => line.includes("--use")).join("\n");
      for (const path of [corrected, next]) {
        ok(offers.includes(relative(study.at("."), path)), offers);
      }
      deepEqual(await exported({ use: [corrected] }), [1, 7]);
      deepEqual(await exported({ use: [next] }), [2]);
      await (await submit(3, place)).download();
      deepEqual(await exported(), [3]);
      deepEqual(posesIn(corrected).edits, [7]);
    });
  }
}
