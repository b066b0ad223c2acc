/** Tests which videos without predictions an export misses. */

import { deepEqual, throws } from "node:assert/strict";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse } from "csv-parse/sync";
import type { JobId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { partialRecordsOf } from "../../../lib/client/submit/stopped_predictions.ts";
import { requireTables } from "../../../lib/client/tables/study_export.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { TaskStore } from "../../../lib/keeper/task_store.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { taskIdIn, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { fingerprintFile } from "../../../lib/sleap/labels/fingerprint.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { held, keeper, run, task } from "../../keeper/core/tasks.ts";
import { ROOM } from "../../signaling/rooms/rooms_world.ts";
import { withFolder } from "../../support/condition.ts";
import { Laptop, savePoses, videoNamed, write } from "../study/study_scene.ts";

const HISTORIES = {
  running: { runs: [run(1)] },
  failed: { runs: [run(1, "failed")] },
  cancelled: { runs: [run(1, "cancelled")], request: "cancel" },
  waiting: { runs: [run(1, "succeeded")] },
  downloaded: { runs: [run(1, "succeeded", { is_fetched: true })] },
  expired: {
    runs: [run(1, "succeeded")],
    is_acknowledged: true,
    holders: held("nothing", keeper("a")),
  },
} satisfies Record<string, Partial<TaskRecord>>;

function sceneIn(folder: string) {
  const at = (name: string) => join(folder, name);
  const laptop = new Laptop(at("home"));
  Deno.mkdirSync(at("study/models"), { recursive: true });

  /** Records a job on one video. */
  async function submit(
    video: string,
    history: keyof typeof HISTORIES,
    { is_batch = true, submitted_at_ms = 1, content = "submitted" } = {},
  ): Promise<JobId> {
    const job_id = newJobId();
    const path = write(at(video), videoNamed(content));
    const id = is_batch ? taskIdIn(job_id, 1) : job_id;
    const output_folder = at("study/new");
    const input = { path, ...await digestFile(path), fingerprint: await fingerprintFile(path) };
    const request_facts = {
      submitted_at: "",
      sleap_rtc_version: "1",
      options: { kind: "track" },
      inputs: { files: [{ ...input, modified: null }] },
      models: { files: [] },
      videos: { files: [] },
      worker_videos: [],
    };
    const stem = is_batch && { stem: join(output_folder, id) };
    Deno.mkdirSync(output_folder, { recursive: true });
    laptop.store.addTask(
      { version: 1, job_id, room_id: ROOM, run_name: "run", submitted_at_ms, is_batch },
      { id, name: path, package: path, output_folder, request_facts, ...stem },
    );
    const journal = new TaskStore(at("home"), SILENT_LOG);
    const saved = task(HISTORIES[history], { id });
    journal.describe({ info: saved.info, room_id: ROOM, run_suffixes: "" });
    journal.save(saved);
    journal.flush();
    return id;
  }

  const track = (video: string, content: string) =>
    laptop.track(at(`study/tracked/${content}`), content, { videoPath: at(video) });
  const remove = (name: string) => rmSync(at(name), { recursive: true });
  const listAsFailed = (video: string) =>
    write(at("study/tracked/quality.csv"), `video,unmeasured\r\n"${video}","it has failed"\r\n`);
  const problems = async (study = "study") =>
    (await laptop.tables(at(study))).recordings.flatMap(({ name, problem }) =>
      problem ? `${name} ${problem}` : []
    );
  return { at, laptop, submit, track, remove, listAsFailed, problems };
}

function test(name: string, body: (scene: ReturnType<typeof sceneIn>) => Promise<void>): void {
  Deno.test(`an export: ${name}`, () =>
    withFolder(async (folder) => {
      await using _reader = borrowResultReader();
      const scene = sceneIn(folder);
      await scene.track("study/m1/day1/a.mp4", "first");
      await body(scene);
    }));
}

/** The problem as it is, after the video's disk was unplugged, and after the output folder was deleted too. */
const PROBLEMS = [
  ["running", true, ["unfinished", "unfinished", "unfinished"]],
  ["running", false, ["unfinished", "unfinished", "unfinished"]],
  ["waiting", true, ["unfinished", "unfinished", "unfinished"]],
  ["failed", true, ["failed", "failed", undefined]],
  ["failed", false, ["failed", "failed", "failed"]],
  ["expired", true, ["lost", "lost", undefined]],
  ["expired", false, ["lost", "lost", "lost"]],
  ["downloaded", true, ["lost", undefined, undefined]],
  ["downloaded", false, [undefined, undefined, undefined]],
  ["cancelled", true, [undefined, undefined, undefined]],
] as const;

for (const [history, is_batch, expected] of PROBLEMS) {
  test(`a ${is_batch ? "batch" : "single job"} that is ${history}`, async (scene) => {
    await scene.submit("usb/day2/b.mp4", history, { is_batch });
    const found = [await scene.problems()];
    for (const folder of ["usb", "study/new"]) {
      scene.remove(folder);
      found.push(await scene.problems());
    }
    deepEqual(found, expected.map((kind) => kind ? [`day2/b ${kind}`] : []));
  });
}

for (const name of ["partial.predictions.slp", "untracked.slp"]) {
  test(`the ${name} of a failed job gets no table, and can be resumed`, async (scene) => {
    const { at, laptop, problems } = scene;
    const video = write(at("study/m1/day1/b.mp4"), "second");
    const poses = savePoses(at("poses.slp"), { video: "second", edits: [], model: 0, path: video });
    const results = { "partial.sleap-rtc-checkpoint.bin": "frames", [name]: readFileSync(poses) };
    const stem = at("study/tracked/b");
    await laptop.download(new VideoPlace(stem), video, results, { outcome: "failed" });
    deepEqual(await problems(), ["m1/day1/b unfinished"]);
    deepEqual((await partialRecordsOf([stem])).get(stem), [`${stem}.${name}.provenance.json`]);
    // Only poses that have all frames become a whole result by being tracked.
    await laptop.trackPoses(at("study/tracked/again"), `${stem}.${name}`, 1);
    deepEqual(await problems(), name === "untracked.slp" ? [] : ["m1/day1/b unfinished"]);
  });
}

const REPLACEMENTS = [
  ["renamed", "usb/c.mp4", "submitted"],
  ["converted", "usb/b.mp4", "converted"],
  ["copied again", "usb/b.avi", "whole"],
] as const;

for (const [how, video, content] of REPLACEMENTS) {
  test(`a failed video that was ${how} and tracked is not missed`, async (scene) => {
    await scene.submit("usb/b.avi", "failed");
    scene.listAsFailed("../usb/b.avi");
    scene.remove("usb/b.avi");
    await scene.track(video, content);
    deepEqual(await scene.problems(), []);
    scene.remove("usb");
    deepEqual(await scene.problems(), []);
  });
}

test("yesterday's video on a camera's card does not stand for today's", async (scene) => {
  await scene.track("card/0001.mp4", "old");
  await scene.problems();
  await scene.submit("card/0001.mp4", "running", { submitted_at_ms: Date.now() + 1_000 });
  scene.remove("card");
  deepEqual((await scene.problems()).map((one) => one.split(" ").at(-1)), ["unfinished"]);
});

const REUSED = { running: ["unfinished"], expired: ["lost"], failed: [], downloaded: [] };

for (const history of ["running", "expired", "failed", "downloaded"] as const) {
  test(`today's video has the name of yesterday's, which is ${history}`, async (scene) => {
    const kinds = async () => (await scene.problems()).map((one) => one.split(" ").at(-1));
    await scene.submit("card/0001.mp4", history);
    await scene.submit("card/0001.mp4", "cancelled", { submitted_at_ms: 2, content: "today" });
    deepEqual(await kinds(), history === "failed" ? ["failed"] : REUSED[history]);
    await scene.track("card/0001.mp4", "today");
    deepEqual(await kinds(), REUSED[history]);
    scene.remove("card");
    deepEqual(await kinds(), REUSED[history]);
  });
}

test("a failed video that was typed without a folder is not its namesake", async (scene) => {
  const { at, laptop } = scene;
  await laptop.track(at("study/other/c"), "day 2", { videoPath: at("study/m1/day2/c.mp4") });
  scene.listAsFailed("c.mp4");
  scene.remove("study/m1/day2");
  deepEqual(await scene.problems(), ["c failed"]);
  await laptop.track(at("study/again/c"), "day 1", { videoPath: at("study/m1/day1/c.mp4") });
  scene.remove("study/m1");
  deepEqual(await scene.problems(), []);
});

test("a cancelled video is not missed because of its row in the quality table", async (scene) => {
  await scene.submit("study/day2/b.mp4", "cancelled");
  scene.listAsFailed("day2/b.mp4");
  deepEqual(await scene.problems(), []);
});

test("a colleague misses a failed video, without it and beside a namesake", async (scene) => {
  scene.listAsFailed("m2/day1/a.mp4");
  deepEqual(await scene.problems(), ["day1/a failed"]);
  write(scene.at("study/m2/day1/a.mp4"), "damaged");
  deepEqual(await scene.problems(), ["m2/day1/a failed"]);
  await scene.track("study/m2/day1/a.mp4", "repaired");
  deepEqual(await scene.problems(), []);
  scene.remove("study/m2");
  deepEqual(await scene.problems(), []);
});

test("a moved study of single jobs still misses the unfinished one", async (scene) => {
  const { at, laptop, submit, problems } = scene;
  const taskId = await submit("study/day2/b.mp4", "downloaded", { is_batch: false });
  const file = await laptop.track(at("study/new/b"), "b", {
    videoPath: at("study/day2/b.mp4"),
    taskId,
  });
  new JobRecords(at("home")).saveRun({
    job_id: taskId,
    room_id: ROOM,
    worker: run(1).worker,
    run_name: "run",
    output_folder: dirname(file),
    started_at_ms: 1,
    standing: "done",
    heard: { sequence: 0, epochs: 0, first_loss: null, last_loss: null },
    home: { files: [{ path: "b.predictions.slp", ...await digestFile(file) }] },
  });
  await submit("study/day2/c.mp4", "running", { is_batch: false });
  renameSync(at("study"), at("paper"));
  deepEqual(await problems("paper"), ["day2/c unfinished"]);
});

test("dropping a failed video does not hide a later one of that name", async (scene) => {
  await scene.submit("study/day2/b.mp4", "failed");
  await scene.laptop.tables(scene.at("study"), { drop: ["day2/b"] });
  deepEqual(await scene.problems(), []);
  await scene.submit("study/day2/b.mp4", "running", { submitted_at_ms: 5, content: "new" });
  deepEqual(await scene.problems(), ["day2/b unfinished"]);
});

test("the combined table has what has arrived, and a row for each video to come", async (scene) => {
  const { at, laptop, submit } = scene;
  const combine = async () => {
    const report = await laptop.tables(at("study"), { combined: true });
    const rows = parse<Record<string, string>>(readFileSync(at("study/tables-combined.csv")), {
      columns: true,
    });
    return { report, last: rows.at(-1), rows };
  };
  const track = (video: string, content: string) =>
    laptop.track(at(`study/tracked/${content}`), content, { videoPath: at(video), isBare: true });
  scene.remove("study/tracked/first.predictions.csv");
  await submit("study/m2/day1/b.mp4", "running");
  const { report, rows, last } = await combine();
  deepEqual([rows.length, rows[0]?.["problem"]], [49, ""]);
  deepEqual(Object.values(last ?? {}).filter(Boolean), ["m2/day1/b", "unfinished"]);
  throws(() => requireTables(report), /1 of 2 recordings has no current table/);
  await track("study/m2/day1/b.mp4", "submitted");
  const whole = await combine();
  deepEqual([whole.rows.length, whole.last?.["problem"], whole.report.problems], [
    96,
    undefined,
    [],
  ]);
});

test("a failed video keeps the first combined table back, and the export says so", async (scene) => {
  await scene.submit("study/m2/day1/b.mp4", "failed");
  const { combined, warnings } = await scene.laptop.tables(scene.at("study"), { combined: true });
  deepEqual([combined, warnings], [null, [
    "tables-combined.csv will be written once nothing stops the export.",
  ]]);
});
