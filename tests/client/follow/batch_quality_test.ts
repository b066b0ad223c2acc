/** Tests that a batch's quality table grows with the batch, and never replaces a user's work. */

import { deepEqual, equal, fail, match, rejects } from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import {
  appendQualityTable,
  makersOf,
  readPlacedVideos,
  saveBatchQuality,
  saveQualityTable,
} from "../../../lib/client/follow/batch_quality.ts";
import { reportBatch } from "../../../lib/client/follow/batch_report.ts";
import { saveDownloadedFlags } from "../../../lib/client/follow/downloaded_flags.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { savedFlags } from "../../../lib/client/local/saved_flags.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { withoutStudyColumns } from "../../../lib/client/study/study_columns.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";
import type { Provenance } from "../../../lib/results/provenance.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { studyOf } from "../../../lib/planning/study.ts";
import type { QualityInput } from "../../../lib/sleap/quality/quality_rules.ts";
import { withoutResults } from "../../../lib/sleap/quality/result_quality.ts";
import { provenancePathOf, QUALITY_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { framesFrom, measured, PICTURE } from "../../sleap/quality/sample_measures.ts";
import { withFolder } from "../../support/condition.ts";
import { spyOn } from "../../support/file_reads.ts";
import { failWrites, QUOTA_ERROR } from "../../support/quota.ts";

const A = measured("a.mp4");
const B = measured('b "2",.mp4');
/** Flagged only once the batch has three videos. */
const DARK = measured("dark.mp4", { picture: { ...PICTURE, brightness: 20 } });

async function save(folder: string, ...inputs: QualityInput[]): Promise<string> {
  return basename(await saveQualityTable(join(folder, "quality.csv"), "job-1", inputs));
}

Deno.test("an unedited table is replaced as videos finish, are retried or are added", () =>
  withFolder(async (folder) => {
    const names = [
      await save(folder, DARK, { ...B, ...withoutResults("queued") }),
      await save(folder, DARK, { ...B, ...withoutResults("failed") }),
      await save(folder, DARK, B),
      await save(folder, A, B, DARK),
      await save(folder, A, B, DARK),
    ];
    deepEqual(new Set(names), new Set(["quality.csv"]));
    const text = await Deno.readTextFile(join(folder, "quality.csv"));
    equal(text.trimEnd().split("\r\n").length, 4);
    equal([...Deno.readDirSync(folder)].length, 1);
  }));

Deno.test("a watch appends its predicted videos to a table that still has our columns", () =>
  withFolder(async (folder) => {
    const path = join(folder, "quality.csv");
    const append = async (video: QualityInput) => {
      const inputs = [{ ...video, predictions: "saved.slp" }, {
        ...B,
        ...withoutResults("failed"),
      }];
      return basename(await appendQualityTable(path, "job-1", inputs));
    };
    deepEqual([await append(A), await append(DARK)], ["quality.csv", "quality.csv"]);
    await append(A);
    const text = await Deno.readTextFile(path);
    deepEqual(text.match(/^[^,\r\n]+/gm), ["video", '"a.mp4"', '"dark.mp4"']);
    await Deno.writeTextFile(path, `notes,${text}`);
    equal(await append(A), "quality.job-1.csv");
  }));

const NEST = measured("nest.mp4", { animal_counts: [{ animals: 1, ...framesFrom(0, 299) }] });
const RELEASED = [
  "video,frames_expected,frames_read,animals_per_frame,missing_points,score_mean,score_p5,jumps," +
  "tracks,track_breaks,flags,worst_first,worst_last,unmeasured",
  '"nest.mp4",1000,1000,2,0.05,0.9,0.7,0,2,0,"fewer than 2 animals in 300 frames (frames 0-299)",0,299,',
  "",
].join("\r\n");

Deno.test("a released table gets the new column when resumed, and keeps its own in a watch", () =>
  withFolder(async (folder) => {
    const path = join(folder, "quality.csv");
    await Deno.writeTextFile(path, RELEASED);
    equal(await appendQualityTable(path, "job-1", [A]), path);
    equal(
      await Deno.readTextFile(path),
      `${RELEASED}"a.mp4",1000,1000,2,0.05,0.9,0.7,0,2,0,,,,\r\n`,
    );
    equal(await save(folder, NEST, A, B), "quality.csv");
    match(
      withoutStudyColumns(await Deno.readTextFile(path)),
      /,swap_frames\r\n"nest.*,0,299,,"lost_animal",0,,,\r\n/,
    );
  }));

Deno.test("a table that ends with the flag names is appended to, and resumed", () =>
  withFolder(async (folder) => {
    const path = join(folder, "quality.csv");
    const [head, row] = RELEASED.split("\r\n");
    await Deno.writeTextFile(path, `${head},flag_names\r\n${row},"lost_animal"\r\n`);
    equal(await appendQualityTable(path, "job-1", [A]), path);
    match(await Deno.readTextFile(path), /"lost_animal"\r\n"a\.mp4".*,2,0,,,,,\r\n$/);
    equal(await save(folder, NEST, A, B), "quality.csv");
    match(await Deno.readTextFile(path), /,flag_names,complete_frames,/);
  }));

Deno.test("a released table that took a rare animal for absent is corrected", () =>
  withFolder(async (folder) => {
    const path = join(folder, "quality.csv");
    const head = `${
      RELEASED.split("\r\n")[0]
    },flag_names,complete_frames,dropped_detections,possible_swaps`;
    await Deno.writeTextFile(
      path,
      `${head}\r\n"a.mp4",1000,1000,2,0.05,0.9,0.7,0,2,0,,,,,,1,,\r\n`,
    );
    equal(await save(folder, measured("a.mp4", { max_tracks: 3 }), B), "quality.csv");
    match(
      withoutStudyColumns(await Deno.readTextFile(path)),
      /,swap_frames\r\n"a\.mp4".*,"lost_animal",0,,,\r\n/,
    );
  }));

Deno.test("an unedited table is replaced when a rule is turned off or on", () =>
  withFolder(async (folder) => {
    const path = join(folder, "quality.csv");
    await Deno.writeTextFile(path, RELEASED);
    for (const ignored of [["lost_animal"], [], ["lost_animal", "unlike_batch"], []] as const) {
      equal(await saveQualityTable(path, "job-1", [NEST, A, DARK], ignored), path);
      equal((await Deno.readTextFile(path)).includes("lost_animal"), ignored.length === 0);
    }
  }));

type Layout = readonly [name: string, given: object, results: string[], tables: string[]];
const NESTED = ["study/m1/predictions", "study/m2/predictions"];
const LAYOUTS: readonly Layout[] = [
  ["a nested study", {}, NESTED, ["study/m1/predictions", "study"]],
  ["a flat study", {}, ["study/predictions"], ["study/predictions"]],
  ["two plain folders", { recursive: false }, NESTED, ["study/m1/predictions"]],
  ["an output folder", { output: "out" }, ["out/m1", "out/m2"], ["out"]],
  ["one subfolder of an output folder", { output: "out" }, ["out/m1"], ["out/m1", "out"]],
  ["a download to another folder", {}, ["other/m1", "other/m2"], ["other"]],
];
for (const [name, given, results, tables] of LAYOUTS) {
  Deno.test(`the places of the table for ${name}`, () =>
    withFolder(async (folder) => {
      const places = results.map((below) => new VideoPlace(join(folder, below, "top")));
      for (const place of places) {
        await Deno.mkdir(dirname(place.stem), { recursive: true });
        const record = JSON.stringify({ format: 1, ...A.record });
        await Deno.writeTextFile(place.pathOf(QUALITY_NAME), record);
      }
      const output = "output" in given ? join(folder, "out") : undefined;
      const study = studyOf({ files: [join(folder, "study")], recursive: true, ...given, output });
      const videos = results.map((name) => ({ name, state: "succeeded" as const }));
      await using state = new StudyState(new LocalStore(folder).predictions);
      const options = { study, state, log: { write: () => fail("a table was not written") } };
      const id = jobIdSchema.parse("job-12345678");
      const placed = await readPlacedVideos(videos, places);
      const { file, studyFile } = await saveBatchQuality(id, placed, options);
      const files = [file, studyFile].flatMap((one) => one ?? []);
      deepEqual(files, tables.map((below) => join(folder, below, "quality.csv")));
      equal(new Set(files.map((one) => Deno.readTextFileSync(one))).size, 1);
    }));
}

Deno.test("a resumed batch examines each record once, and saves flags under the earlier task", () =>
  withFolder(async (folder) => {
    const earlier = jobIdSchema.parse("job-aaaaaaaaaaaa");
    const id = jobIdSchema.parse("job-12345678");
    const place = new VideoPlace(join(folder, "a"));
    const store = new LocalStore(folder);
    const qualityPath = place.pathOf(QUALITY_NAME);
    const recordPath = provenancePathOf(place.predictions);
    const none = { files: [] };
    const provenance: Provenance = {
      format: 1,
      job_id: `${earlier}t7run2`,
      request: {
        submitted_at: new Date(0).toISOString(),
        sleap_rtc_version: "0.2.0",
        inputs: none,
        models: none,
        videos: none,
        worker_videos: [],
        options: {},
      },
      worker: { id: "gpu-1" },
      results: [place.predictions, qualityPath].map((path) => ({
        path: basename(path),
        bytes: 1,
        sha256: "",
      })),
    };
    const { record } = measured("a.mp4", { picture: { ...PICTURE, blank: framesFrom(0, 499) } });
    await Deno.writeTextFile(place.predictions, "poses");
    await Deno.writeTextFile(qualityPath, JSON.stringify({ format: 1, ...record }));
    await Deno.writeTextFile(recordPath, JSON.stringify(provenance));
    const examined: unknown[] = [];
    using _spy = spyOn(Deno, "stat", ([path]) => examined.push(path));
    using _syncSpy = spyOn(Deno, "statSync", ([path]) => examined.push(path));
    const log = { write: () => fail("a file was not written") };
    const placed = await readPlacedVideos([{ name: "a.mp4", state: "succeeded" }], [place]);
    const options = { log, study: studyOf(undefined), known: store.predictions };
    const { quality } = await reportBatch(id, { videos: [], placed, all: placed }, options);
    const makers = makersOf(placed);
    await saveDownloadedFlags(
      id,
      { type: "videos", jobId: id, videos: [], quality, makers },
      store,
      log,
    );
    deepEqual([...savedFlags(store.records, earlier)], [[`${earlier}t7`, ["blank"]]]);
    equal(examined.filter((path) => path === recordPath).length, 1);
  }));

const KEPT: Readonly<Record<string, (text: string) => string>> = {
  "an edited table": (text) => text.replace(",,,,", ',"checked",,,'),
  "a table of other videos": (text) => text.replace("a.mp4", "c.mp4"),
  "another file": () => "notes",
  "an empty file": () => "",
};
for (const [name, edit] of Object.entries(KEPT)) {
  Deno.test(`${name} keeps the name quality.csv`, () =>
    withFolder(async (folder) => {
      const path = join(folder, await save(folder, A));
      const edited = edit(await Deno.readTextFile(path));
      await Deno.writeTextFile(path, edited);
      equal(await save(folder, A, B), "quality.job-1.csv");
      equal(await Deno.readTextFile(path), edited);
    }));
}

Deno.test("a row that cannot be written leaves a watch's table as it was", () =>
  withFolder(async (folder) => {
    const path = join(folder, await save(folder, A));
    const before = await Deno.readTextFile(path);
    using _quota = failWrites();
    await rejects(appendQualityTable(path, "job-2", [{ ...B, predictions: "b.slp" }]), QUOTA_ERROR);
    equal(await Deno.readTextFile(path), before);
  }));
