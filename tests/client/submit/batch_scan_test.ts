/** Tests that a resumed batch reads only what has changed, and notices every change. */

import { deepEqual, equal, fail, match, ok, rejects } from "node:assert/strict";
import { renameSync } from "node:fs";
import { cp } from "node:fs/promises";
import { basename, join } from "node:path";
import { RoomConnection } from "../../../lib/client/connection/job_context.ts";
import { KnownPredictions } from "../../../lib/client/local/known_predictions.ts";
import { describeJob } from "../../../lib/api/public_options.ts";
import { withUsualMethod } from "../../../lib/client/study/tracking/usual_method.ts";
import { lockBatch } from "../../../lib/client/submit/batch_lock.ts";
import { scanBatch } from "../../../lib/client/submit/batch_scan.ts";
import { prepareReplacement } from "../../../lib/client/submit/single_replacement.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { addMs } from "../../../lib/base/time.ts";
import { describeInputs } from "../../../lib/remote/run/job_request.ts";
import { describeRequest } from "../../../lib/remote/run/request_info.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { fileStampSync } from "../../../lib/os/disk/file_stamp.ts";
import { buildRequest, planJob, prepareInput } from "../../../lib/planning/job_plan.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { countPredictions } from "../../../lib/sleap/labels/prediction_count.ts";
import { attachOptionsOf } from "../../remote/run/job_lab.ts";
import { SCRIPTED } from "../../remote/run/submission_scene.ts";
import { configOf } from "../../planning/request_scene.ts";
import { posesOf, writeTables } from "../../sleap/labels/label_tables.ts";
import { until, withFolder } from "../../support/condition.ts";
import { agedFiles, filesRead, spyOn } from "../../support/file_reads.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { exchange, Laptop, savePoses, videoNamed, write } from "../study/study_scene.ts";

const JOB = jobIdSchema.parse("job-abcdefghijkl");

/** A study whose videos `a` and `b` were tracked by a release without a cache. */
async function studyIn(folder: string, signaling: SignalingLab) {
  const at = (name: string) => join(folder, name);
  const options = attachOptionsOf(
    signaling,
    { folder, packagePath: "", spec: SCRIPTED },
    temporaryIdentity(),
  );
  const notes: string[] = [];
  const context = {
    maps: [],
    mounts: MountTable.none,
    env: () => undefined,
    trainingModels: () => fail(),
    chooseModels: () => fail(),
    chooseResumed: () => fail(),
    withUsualMethod: () => fail(),
    tell: (note: string) => void notes.push(note),
  };
  const planOf = async (flags = {}) => {
    const given = { kind: "track", files: [at("day")], models: [at("model")], resume: true };
    const plan = await planJob(describeJob({ ...given, ...flags }), context);
    ok(plan.isBatch);
    return plan;
  };
  const predictionsOf = (name: string) => at(`day/predictions/${name}.predictions.slp`);
  const predict = (name: string, animals: number) => {
    const ones = Array.from({ length: animals }, () => 1);
    return writeTables(predictionsOf(name), {
      videos: [{ filename: at(`day/${name}.mp4`) }],
      tables: {
        ...posesOf(["p".repeat(animals)]),
        instances: { instance_type: ones, frame_id: ones, track: ones },
      },
    });
  };
  for (const name of ["model", "day", "day/predictions"]) await Deno.mkdir(at(name));
  await Deno.writeTextFile(at("model/training_config.yaml"), configOf("bottomup"));
  await Deno.writeTextFile(at("model/best.ckpt"), "weights");
  for (const name of "ab") {
    const video = at(`day/${name}.mp4`);
    const path = predictionsOf(name);
    await Deno.writeTextFile(video, name);
    await Deno.utime(video, 1, 1);
    await predict(name, 1);
    const plan = await planOf();
    await using job = await prepareInput(plan, video);
    const request = buildRequest(plan.description, job, { ...context, outputFolder: folder });
    await Deno.writeTextFile(
      `${path}.provenance.json`,
      JSON.stringify({
        format: 1,
        job_id: name === "b" ? JOB : "job-mnopqrstuvwx",
        worker: { id: "gpu" },
        request: await describeRequest(request, await describeInputs(request)),
        results: [{ path: basename(path), ...await digestFile(path) }],
      }),
    );
  }
  /** The names of the results in the last scan. */
  const places: string[] = [];
  /** Scans as a new command does. */
  const scan = async (flags = {}) => {
    const plan = await planOf(flags);
    const opened: unknown[] = [];
    places.length = 0;
    const animals: (number | undefined)[] = [];
    using _counts = spyOn(
      ForeignLabels.prototype,
      "countPredictions",
      ([path]) => opened.push(path),
    );
    using _lists = spyOn(ForeignLabels.prototype, "listVideos", ([paths]) => opened.push(paths));
    notes.length = 0;
    const read = await filesRead(/predictions\.slp$/, async () => {
      for (const { found, place } of await scanBatch(plan, new RoomConnection(options))) {
        animals.push(found?.animals);
        places.push(basename(place.stem));
      }
    });
    return { animals, read: [...new Set([...opened.flat(), ...read])] };
  };
  const lock = async (flags = {}) => await lockBatch(await planOf(flags), options);
  /** Repeats the `track b.mp4 --replace` that has made the predictions. */
  const repeatSingle = async (onStateRead: () => void) => {
    const plan = await planOf();
    const video = at("day/b.mp4");
    const outputFolder = at("day/predictions");
    await using job = await prepareInput(plan, video);
    const request = buildRequest(plan.description, job, { ...context, outputFolder });
    const request_facts = await describeRequest(request, await describeInputs(request));
    await using connection = new RoomConnection(options);
    const header = { version: 1, run_name: "", submitted_at_ms: 1, is_batch: false } as const;
    connection.store.addTask(
      { ...header, job_id: JOB, room_id: options.room.roomId, description: { replace: true } },
      { id: JOB, name: video, package: video, output_folder: outputFolder, request_facts },
    );
    using _read = spyOn(connection.store.tasks, "read", onStateRead);
    return await prepareReplacement(request, connection, { isResumed: true, tell: context.tell });
  };
  /** Takes the results of `b` away, and returns a function that brings them back once. */
  const delayResults = () => {
    const due = [predictionsOf("b"), `${predictionsOf("b")}.provenance.json`];
    const away = (path: string) => at(`${basename(path)}.away`);
    for (const path of due) renameSync(path, away(path));
    return () => due.splice(0).forEach((path) => renameSync(away(path), path));
  };
  return {
    delayResults,
    repeatSingle,
    at,
    lock,
    jobsFolder: options.jobsFolder,
    notes,
    places,
    predictionsOf,
    scan,
  };
}

function test(what: string, body: (study: Awaited<ReturnType<typeof studyIn>>) => Promise<void>) {
  Deno.test(
    what,
    () =>
      SignalingLab.with((signaling) =>
        withFolder(async (folder) => body(await studyIn(folder, signaling)))
      ),
  );
}

test("predictions are read once, and once more after an edit", async (study) => {
  const { scan, at, predictionsOf, notes } = study;
  using _aged = agedFiles();
  equal((await scan()).read.length, 2);
  deepEqual(await scan(), { animals: [1, 1], read: [] });
  savePoses(predictionsOf("b"), { video: "b", edits: [3], path: at("day/b.mp4") });
  for (const read of [[predictionsOf("b")], []]) {
    deepEqual(await scan(), { animals: [1, 48], read });
    match(notes.join(), /b\.predictions\.slp, which was edited/);
  }
});

test("a download is not read again", async ({ scan, predictionsOf, jobsFolder, at }) => {
  using _aged = agedFiles();
  const path = predictionsOf("a");
  const saved = {
    folder: at("day/predictions"),
    files: [{ path: basename(path), ...await digestFile(path) }],
  };
  await new KnownPredictions(jobsFolder).countDownload(path, saved, countPredictions);
  deepEqual(await scan(), { animals: [1, 1], read: [predictionsOf("b")] });
});

test("other options, records, videos and models are noticed after a good scan", async (study) => {
  const { scan, at, predictionsOf } = study;
  await until(
    "the files to age",
    () => fileStampSync(`${predictionsOf("b")}.provenance.json`) !== undefined,
  );
  using _aged = agedFiles();
  await scan();
  await rejects(scan({ peakThreshold: 0.5 }), /different options/);
  const record = `${predictionsOf("a")}.provenance.json`;
  await Deno.rename(record, at("record"));
  await rejects(scan(), /no provenance record/);
  await Deno.rename(at("record"), record);
  await scan();
  // Neither its size nor its modification time changes.
  await Deno.writeTextFile(at("day/b.mp4"), "x");
  await Deno.utime(at("day/b.mp4"), 1, 1);
  await rejects(scan(), /different input/);
  await Deno.writeTextFile(at("model/best.ckpt"), "others");
  await rejects(scan(), /different input/);
  await Deno.writeTextFile(at("day/b.mp4"), "b");
  await rejects(scan(), /2 videos in .*day have predictions from another model/);
});

test("predictions of another model are refused with the option that replaces them", async (study) => {
  const { scan, at } = study;
  await cp(at("model"), at("second"), { recursive: true });
  await Deno.writeTextFile(at("second/best.ckpt"), "others");
  const models = [at("second")];
  for (const resume of [false, true]) {
    await rejects(
      scan({ models, resume }),
      /: 2 videos in .*day have predictions from the model model\. Add --replace to use second\.$/,
    );
  }
  await rejects(
    scan({ peakThreshold: 0.5 }),
    /with different options \(peak_threshold\)\. Add --replace to track again\.$/,
  );
  deepEqual((await scan({ models, resume: false, replace: true })).animals, [undefined, undefined]);
  deepEqual((await scan({ resume: false, replace: true })).animals, [1, 1]);
});

test("--replace refuses the predictions of another video, and inputs that are no videos", async (study) => {
  const { scan, at, predictionsOf } = study;
  await Deno.writeTextFile(at("day/a.mp4"), "next week");
  await rejects(scan({ replace: true }), /different input.*Move it away/);
  const files = ["a", "b"].map(predictionsOf);
  await rejects(scan({ replace: true, files }), /--replace tracks video files again/);
  await rejects(scan({ replace: true, files, models: [], exports: ["csv"] }), /Remove --replace/);
});

test("a renamed or moved video keeps its predictions, and a copy gets its own", async (study) => {
  const { scan, at } = study;
  renameSync(at("day/a.mp4"), at("day/mouse7.mp4"));
  deepEqual((await scan()).animals, [1, 1]);
  await rejects(scan({ resume: false }), /already started \(2 of 2/);
  await rejects(scan({ peakThreshold: 0.5 }), /2 videos .* different options/);
  await cp(at("day/b.mp4"), at("day/copy.mp4"));
  deepEqual((await scan()).animals, [1, undefined, 1]);
  deepEqual((await scan({ output: at("second") })).animals, [undefined, undefined, undefined]);
  for (const folder of ["models", "later"]) await Deno.mkdir(at(folder));
  renameSync(at("day/mouse7.mp4"), at("later/mouse8.mp4"));
  deepEqual((await scan({ files: [at("later")] })).animals, [1]);
  deepEqual((await scan({ files: [at("later")], peakThreshold: 0.5 })).animals, [undefined]);
});

test("videos that have exchanged their names do not keep each other's results", async (study) => {
  exchange(study.at("day/a.mp4"), study.at("day/b.mp4"));
  await rejects(study.scan(), /different input/);
});

test("a video that was taken over is tracked only with --replace", async (study) => {
  const { scan, at, notes, jobsFolder, predictionsOf } = study;
  const path = write(at("day/old.mp4"), videoNamed("old"));
  savePoses(predictionsOf("old"), { video: "old", edits: [], path });
  await rejects(scan(), /no provenance record.*take it over with: sleap-rtc export/);
  await new Laptop(jobsFolder).tables(at("day"), { use: [predictionsOf("old")] });
  deepEqual((await scan()).animals, [1, 1]);
  match(notes.join(), /Skipping 1 video that the study has poses of, such as .*old\.mp4/);
  await rejects(scan({ resume: false }), /Add --resume .*, or --replace/);
  deepEqual((await scan({ replace: true })).animals, [1, 1, undefined]);
  deepEqual(study.places, ["a", "b", "old.retracked"]);
});

test("without a model, a study is tracked as before, or lists its choices", async (study) => {
  const { at, notes, jobsFolder, predictionsOf } = study;
  await Deno.mkdir(at("models"));
  write(at("day2/c.mp4"), "c");
  const recall = async (flags = {}) => {
    const typed = describeJob({ kind: "track", files: [at("day2")], ...flags });
    ok(typed.kind === "track");
    return await withUsualMethod(
      typed,
      new KnownPredictions(jobsFolder),
      (note) => notes.push(note),
    );
  };
  const setOptions = (name: string, options: object) => {
    const path = `${predictionsOf(name)}.provenance.json`;
    const record = JSON.parse(Deno.readTextFileSync(path));
    Object.assign(record.request.options, options);
    write(path, JSON.stringify(record));
  };
  setOptions("a", { tracking: true, max_tracks: 2, peak_threshold: 0.3 });
  await rejects(
    recall(),
    /several ways: --model \S+ --peak-threshold 0.3 --tracking --max-tracks 2 \(1 recording\); --model \S+ \(1 recording\)/,
  );
  setOptions("b", { tracking: true, max_tracks: 2, peak_threshold: 0.3 });
  const { models, options, peakThreshold } = await recall({ options: { max_tracks: 3 } }) ?? fail();
  deepEqual([models, options, peakThreshold], [
    [at("model")],
    { tracking: true, max_tracks: 3 },
    0.3,
  ]);
  match(notes.join(), /Tracking like the rest of the study: --model \S+model .*\(2 recordings\)/);
  write(at("model/best.ckpt"), "retrained");
  await rejects(recall(), /cannot be found: the model model, which has gone or changed/);
});

test("predictions that arrive during the scan are not tracked again", async (study) => {
  using _download = spyOn(ForeignLabels.prototype, "countPredictions", study.delayResults());
  deepEqual((await study.scan({ resume: false, replace: true })).animals, [1, 1]);
});

test("a repeated --replace of one video sees results that have just arrived", async (study) => {
  await rejects(study.repeatSingle(study.delayResults()), /already tracked with this model/);
});

test("a long scan reports its progress", async ({ scan, notes }) => {
  const { now } = systemClock;
  let time = now();
  using _restore = { [Symbol.dispose]: () => void (systemClock.now = now) };
  systemClock.now = () => time = addMs(time, 6_000);
  await scan();
  deepEqual(notes, ["Looking for predictions: 1 of 2", "Looking for predictions: 2 of 2"]);
});

test("only videos without predictions count toward a batch's limit", async ({ scan, at }) => {
  for (let number = 0; number < 10_000; number++) {
    Deno.writeTextFileSync(at(`day/${number}.mp4`), "v");
  }
  equal((await scan()).animals.length, 10_002);
  await rejects(scan({ resume: false }), /at most 10000 files.*--resume/);
  await Deno.writeTextFile(at("day/c.mp4"), "v");
  await rejects(scan(), /10001 files have no predictions/);
});

test("a second resume waits until the first has submitted its videos", async ({ lock, notes, at }) => {
  const first = await lock();
  const waiting = lock();
  await until("the second command to wait", () => notes.some((note) => note.startsWith("Waiting")));
  equal(await lock({ resume: false }), undefined);
  using other = await lock({ output: at("other") });
  first?.[Symbol.dispose]();
  using second = await waiting;
  ok(other && second);
});
