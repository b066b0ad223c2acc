/** Tests how exports of existing files are named, renewed and reported, with text in place of poses. */

import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { basename, join } from "node:path";
import { renewQualityTable } from "../../../lib/client/follow/renewed_table.ts";
import { ExportPlace } from "../../../lib/client/local/export_place.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";
import { hasCurrentExports } from "../../../lib/client/study/current_exports.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { filesToExport, requireExportOptions } from "../../../lib/planning/export_files.ts";
import { parseDescription } from "../../../lib/planning/job_description.ts";
import { exportStems } from "../../../lib/planning/result_stems.ts";
import { isRenderedVideo, QUALITY_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { withFolder } from "../../support/condition.ts";
import { Laptop, savePoses, write } from "../study/study_scene.ts";

const read = Deno.readTextFileSync;

const laptop = () => new Laptop("home");

/** Saves the results of a job, each of which has the text of its input. */
function download(place: VideoPlace, endings = ["csv"], input = place.predictions) {
  const names = [...endings.map((ending) => `predictions.${ending}`), QUALITY_NAME];
  return laptop().download(
    place,
    input,
    Object.fromEntries(names.map((name) => [name, read(input)])),
  );
}

async function isCurrent(place: ExportPlace, format: "csv" | "h5" = "csv", max_tracks = 2) {
  await using study = new StudyState(laptop().store.predictions, { exportPlaces: [place] });
  return await hasCurrentExports(place, study, { exports: [format], options: { max_tracks } });
}

const warningsOf = (place: VideoPlace) => laptop().report(place);

function test(name: string, body: (at: (name: string) => string) => Promise<void>): void {
  Deno.test(`exports: ${name}`, () => withFolder((folder) => body((name) => join(folder, name))));
}

test("a file is exported again after an edit, a deletion or a change of options", async (at) => {
  const place = new ExportPlace(write(at("a.slp"), "one"));
  await download(place);
  const names = (await namesIn(at("."))).toSorted();
  deepEqual([
    await isCurrent(place),
    await isCurrent(place, "h5"),
    await isCurrent(place, "csv", 3),
  ], [true, false, false]);
  write(at("a.slp"), "two");
  equal(await isCurrent(place), false);
  await download(place);
  deepEqual([read(at("a.csv")), (await namesIn(at("."))).toSorted()], ["two", names]);
  Deno.removeSync(at("a.csv"));
  equal(await isCurrent(place), false);
});

test("an edited table stays, with one current table beside it", async (at) => {
  const place = new ExportPlace(write(at("a.slp"), "one"));
  const tables = async () =>
    (await namesIn(at("."))).filter((name) => name.endsWith(".csv")).toSorted().map((name) =>
      read(at(name))
    );
  await download(place);
  write(at("a.csv"), "own");
  for (const version of ["two", "three"]) {
    write(at("a.slp"), version);
    await download(place);
    deepEqual(await tables(), ["own", version]);
  }
  match(await warningsOf(place), /^a\.csv was not replaced.* sleap-rtc export/);
  Deno.removeSync(at("a.csv"));
  equal(await isCurrent(place), false);
  await download(place);
  deepEqual([await tables(), read(at("a.csv"))], [["three"], "three"]);
});

test("a batch warns of each stale or missing export until it is renewed", async (at) => {
  const tracked = new VideoPlace(at("a"));
  const place = new ExportPlace(tracked.predictions);
  await download(tracked, ["csv", "analysis.h5", "slp"], write(at("a.mp4"), "one"));
  const later = new Date(Date.now() + 60_000);
  Deno.utimeSync(tracked.predictions, later, later);
  equal(await warningsOf(tracked), "");
  Deno.utimeSync(savePoses(tracked.predictions, { video: "a", edits: [1] }), later, later);
  match(
    await warningsOf(tracked),
    /are older than .*a\.predictions\.slp.* --format csv --format h5$/,
  );
  await download(place);
  for (const one of [tracked, place]) {
    match(await warningsOf(one), /^a\.predictions\.analysis\.h5 is older/);
  }
  await download(place, ["analysis.h5"]);
  deepEqual([await warningsOf(tracked), read(at("a.predictions.csv"))], [
    "",
    read(tracked.predictions),
  ]);
  Deno.removeSync(at("a.predictions.csv"));
  match(await warningsOf(tracked), /^a\.predictions\.csv is missing/);
});

test("only edited predictions lose the measurements of their own job", async (at) => {
  await download(new VideoPlace(at("a")), ["slp"], write(at("a.mp4"), "one"));
  for (const [version, stem] of Object.entries({ one: "a", two: "a.predictions.export" })) {
    const place = new ExportPlace(write(at("a.predictions.slp"), version));
    await download(place);
    equal((await place.results()).files.at(-1)?.path, `${stem}.${QUALITY_NAME}`);
    ok(await isCurrent(place));
  }
});

test("one file's exports never replace another's", async (at) => {
  const placeOf = (name: string) =>
    new ExportPlace(write(at(name), name), exportStems([at(name)], at("out"))[0]);
  await download(placeOf("a.slp"));
  equal(read(at("out/predictions.csv")), "a.slp");
  await rejects(isCurrent(placeOf("b.slp")), /would replace those of .*a\.slp/);
});

test("the quality table keeps other files' rows, and an edited one stays", async (at) => {
  await using state = new StudyState(laptop().store.predictions);
  const renew = (name: string) =>
    renewQualityTable(at("."), [{ name, predictions: write(at(name), ""), measured: at("none") }], {
      ignored: [],
      state,
      recognize: () => Promise.resolve(undefined),
    });
  for (const name of ["a", "b", "a"]) equal(await renew(name), at("quality.csv"));
  write(at("quality.csv"), "own");
  Deno.removeSync(at("b"));
  for (const name of ["c", "d"]) equal(await renew(name), at("quality.export.csv"));
  deepEqual(read(at("quality.export.csv")).match(/^"\w"/gm), ['"a"', '"c"', '"d"']);
  equal(read(at("quality.csv")), "own");
});

test("a folder, a wildcard and a list name only the .slp files", async (at) => {
  const files = ["in/a.slp", "in/day2/a.slp"].map((name) => write(at(name), "one"));
  const place = new ExportPlace(at("in/a.slp"));
  await download(place, ["csv", "analysis.h5", "rendered.mp4"]);
  ok(isRenderedVideo(basename(place.pathOf("predictions.rendered.mp4"))));
  write(at("in/quality.csv"), "video");
  const wildcard = (await namesIn(at("in"))).toSorted().map((name) => at(`in/${name}`));
  for (const named of [[at("in")], wildcard, [write(at("list.txt"), files.join("\n"))]]) {
    deepEqual(await filesToExport(named), { files, subfolders: ["", "day2"], notes: [] });
  }
  await rejects(filesToExport([write(at("videos/a.mp4"), "")]), /No model was given/);
  await rejects(filesToExport([at("videos")]), /No model was given/);
});

Deno.test("exports: options that would change poses are refused", () => {
  const check = (more: object) => {
    const description = parseDescription({ kind: "track", files: ["a.slp"], ...more });
    ok(description.kind === "track");
    requireExportOptions(description);
  };
  check({ options: { max_tracks: 2, tracking: false } });
  throws(
    () => check({ frames: "0-9", videoIndex: 0, options: { filter_overlapping: true } }),
    /--frames, --video-index, --filter-overlapping\./,
  );
});
