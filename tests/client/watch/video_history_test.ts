/** Tests what a video needs, mostly when only the provenance records remain, as after 90 days. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { basename, join } from "node:path";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { unsavedVideos } from "../../../lib/client/watch/unsaved_jobs.ts";
import { VideoHistory, type VideoNeed } from "../../../lib/client/watch/video_history.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { provenancePathOf } from "../../../lib/sleap/runner/result_files.ts";
import type { Provenance } from "../../../lib/results/provenance.ts";
import { TaskStore } from "../../../lib/keeper/task_store.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { resultStems } from "../../../lib/planning/result_stems.ts";
import { fingerprintFile } from "../../../lib/sleap/labels/fingerprint.ts";
import { INFO, run, task } from "../../keeper/core/tasks.ts";
import { withFolder } from "../../support/condition.ts";
import { agedFiles, filesRead } from "../../support/file_reads.ts";
import { Laptop, savePoses, videoNamed, write } from "../study/study_scene.ts";

const ROOM = { roomId: roomIdSchema.parse("abcdefgh") };
const TIME = new Date(2026, 2, 1, 9, 15);

async function saveResults(path: string, { predictions }: VideoPlace): Promise<void> {
  const { size: bytes, mtime } = await Deno.stat(path);
  const modified = mtime?.toISOString() ?? null;
  const fingerprint = await fingerprintFile(path);
  savePoses(predictions, { video: "a", edits: [], path, origin: crypto.randomUUID() });
  const record: Provenance = {
    format: 1,
    job_id: newJobId(),
    request: {
      submitted_at: "",
      sleap_rtc_version: "",
      inputs: { files: [{ path, bytes, modified, fingerprint, sha256: null }] },
      models: { files: [] },
      model_name: "mice",
      videos: { files: [] },
      worker_videos: [],
      options: {},
    },
    worker: { id: "a" },
    results: [{ path: basename(predictions), ...await digestFile(predictions) }],
  };
  await Deno.writeTextFile(provenancePathOf(predictions), JSON.stringify(record));
}

async function sceneIn(folder: string) {
  const at = (name: string) => join(folder, name);
  await Deno.mkdir(at("predictions"));
  const needOf = async (name: string): Promise<VideoNeed> => {
    await using history = await VideoHistory.read({ jobsFolder: at("jobs"), room: ROOM }, {
      output: undefined,
      stemOf: (file) => resultStems([file])[0] ?? file,
      isWatched: (file) => file.startsWith(folder),
      hasReportedFailure: () => false,
      tell() {},
    });
    return await history.needOf(at(name));
  };
  const record = async (name: string, content: string) => {
    await Deno.writeTextFile(at(name), content);
    await Deno.utime(at(name), TIME, TIME);
  };
  /** Records and tracks a video, and returns the stem of its results. */
  const track = async (name: string, content: string) => {
    await record(name, content);
    const need = await needOf(name);
    ok(need.type === "submit", JSON.stringify(need));
    await saveResults(at(name), need.place);
    deepEqual(await needOf(name), { type: "nothing" });
    return basename(need.place.stem);
  };
  const noteOn = async (name: string) => {
    const need = await needOf(name);
    ok(need.type === "nothing", need.type);
    return need.note ?? "";
  };
  return { at, record, track, noteOn, needOf };
}

Deno.test("each recording under a reused name gets results of its own, once", () =>
  withFolder(async (folder) => {
    const { track, record, noteOn, at } = await sceneIn(folder);
    equal(await track("a.mp4", "first"), "a");
    equal(await track("a.mp4", "first, continued"), "a.260301_091500");
    equal(await track("a.mp4", "another"), "a.260301_091500-2");
    await Deno.remove(at("predictions/a.predictions.slp"));
    equal(await noteOn("a.mp4"), "");
    await record("a.mp4", "first, continued");
    equal(await noteOn("a.mp4"), "");
  }));

Deno.test("a renamed video is not repeated, but a copy and a successor are tracked", () =>
  withFolder(async (folder) => {
    const { track, noteOn, at } = await sceneIn(folder);
    await track("current.mp4", "first");
    await Deno.rename(at("current.mp4"), at("mouse1.mp4"));
    match(await noteOn("mouse1.mp4"), /saved as .*current\.predictions\.slp/);
    await track("current.mp4", "the second");
    match(await noteOn("mouse1.mp4"), /saved as .*current\.predictions\.slp/);
    equal(await track("copy.mp4", "the second"), "copy");
  }));

Deno.test("an empty video, and predictions that the study has not taken over, are reported", () =>
  withFolder(async (folder) => {
    const { record, noteOn, at } = await sceneIn(folder);
    await record("a.mp4", "");
    match(await noteOn("a.mp4"), /while it is empty/);
    const path = write(at("a.mp4"), videoNamed("a"));
    const foreign = savePoses(at("predictions/a.predictions.slp"), { video: "a", edits: [], path });
    match(await noteOn("a.mp4"), /no record shows which video .*a\.predictions\.slp is of/);
    await Deno.mkdir(at("tables"));
    await new Laptop(at("jobs")).tables(folder, { use: [foreign] });
    equal(await noteOn("a.mp4"), "");
    await Deno.rename(path, at("b.mp4"));
    equal(await noteOn("b.mp4"), "");
  }));

Deno.test("a submitted video is followed until it is saved, even if it has been archived", () =>
  withFolder(async (folder) => {
    const { at, needOf } = await sceneIn(folder);
    const jobsFolder = at("jobs");
    const id = taskIdIn(INFO.id, 1);
    const room_id = ROOM.roomId;
    const stem = at("predictions/a");
    new LocalStore(jobsFolder).addTask(
      { version: 1, job_id: INFO.id, room_id, run_name: "", submitted_at_ms: 0, is_batch: true },
      { id, name: "a.mp4", package: at("a.mp4"), output_folder: `${stem}.predictions`, stem },
    );
    const journal = new TaskStore(jobsFolder, SILENT_LOG);
    const afterRun = async (details: { is_fetched?: true }) => {
      const finished = task({ runs: [run(1, "succeeded", details)] }, { id });
      journal.describe({ info: finished.info, room_id, run_suffixes: "" });
      journal.save(finished);
      journal.flush();
      const unsaved = await unsavedVideos([folder], { jobsFolder, log: SILENT_LOG, room: ROOM });
      return [unsaved.map((entry) => entry.id), (await needOf("a.mp4")).type];
    };
    deepEqual(await afterRun({}), [[id], "follow"]);
    deepEqual(await afterRun({ is_fetched: true }), [[], "nothing"]);
  }));

Deno.test("a new video is compared with the tracked ones without a read of them or their poses", () =>
  withFolder(async (folder) => {
    const { track, record, needOf, noteOn, at } = await sceneIn(folder);
    for (const name of "abcde") await track(`${name}.mp4`, name);
    await record("new.mp4", "n");
    using _aged = agedFiles();
    equal((await needOf("new.mp4")).type, "submit");
    deepEqual(await filesRead(/\b[a-e]\.(mp4|predictions\.slp)$/, () => needOf("new.mp4")), []);
    await record("a.mp4", "z");
    await saveResults(at("a.mp4"), new VideoPlace(at("predictions/a")));
    await Deno.rename(at("a.mp4"), at("renamed.mp4"));
    match(await noteOn("renamed.mp4"), /saved as .*a\.predictions\.slp/);
  }));
