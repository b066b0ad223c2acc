/** Tests a client's job records, and the job list that is built from them. */

import { deepEqual, equal, fail, match, throws } from "node:assert/strict";
import { join, resolve } from "node:path";
import { followedRuns, placesToAsk } from "../../lib/client/compat/old_jobs.ts";
import type { FollowedLocalTask } from "../../lib/client/local/local_tasks.ts";
import { stateLabel } from "../../lib/client/view/state_label.ts";
import { isJobId, isPeerId, isRoomId } from "../../lib/base/id.ts";
import type { LogLevel } from "../../lib/base/log.ts";
import { DAY_MS, instant } from "../../lib/base/time.ts";
import { LocalStore } from "../../lib/client/local/local_store.ts";
import { JobState, NO_PROGRESS } from "../../lib/remote/core/job_state.ts";
import { EarlierResults } from "../../lib/remote/run/earlier_results.ts";
import { JobRecords } from "../../lib/results/job_records.ts";
import type { RunNotes } from "../../lib/results/task_notes.ts";
import { RecordWriter } from "../../lib/remote/run/record_writer.ts";
import { BLOCK_BYTES } from "../../lib/files/core/block.ts";
import { sha256Of } from "../../lib/files/transfer/file_digest.ts";
import { pruneClientFolder } from "../../lib/keeper/retention_pass.ts";
import { withSlashes } from "../../lib/os/platform/paths.ts";
import type { WorkerView } from "../../lib/protocol/worker/worker.ts";
import { previousWorkerOf } from "../../lib/remote/run/input_holders.ts";
import { untaskedViews } from "../client/view/untasked_views.ts";
import { SCRIPTED } from "../remote/run/submission_scene.ts";
import { withFolder } from "../support/condition.ts";
import { list } from "../remote/run/waiting_room.ts";

function named<Name extends string>(text: string, form: (text: string) => text is Name): Name {
  if (!form(text)) throw new Error(`Expected a well-formed name, got ${text}`);
  return text;
}

const ROOM = named("room12345", isRoomId);
const ADA = named("laptop-x-adaadaadaaadaadaadaa", isPeerId);
const BOB = named("laptop-y-bobbobbobbbobbobbobb", isPeerId);
const ONE = named("job-one11111", isJobId);
const TWO = named("job-two22222", isJobId);

function record(changes: Partial<RunNotes> = {}): RunNotes {
  return {
    job_id: ONE,
    room_id: ROOM,
    worker: named("gpu-a-aaaaaaaaaaaaaaaaaaaa", isPeerId),
    run_name: "fly",
    output_folder: "/results",
    started_at_ms: 1_000,
    standing: "running",
    heard: { ...NO_PROGRESS, sequence: 4, epochs: 2 },
    ...changes,
  };
}

function worker(name: string, changes: Partial<WorkerView> = {}): WorkerView {
  return {
    peer_id: named(name, isPeerId),
    incarnation: 1,
    status: "available",
    current_job: null,
    metadata: { tags: [], properties: {} },
    is_admin: false,
    alive: true,
    last_heard_ms: 3,
    ...changes,
  };
}

const pathOf = (folder: string, id: string) => join(folder, "records", `${id}.jsonl`);

Deno.test("job records: saved runs are found by later commands, newest first", () =>
  withFolder(async (folder) => {
    const records = new JobRecords(folder);
    const later = new JobRecords(folder);
    deepEqual([later.notesOn(ONE), await later.runOutlines(fail)], [{}, []]);
    records.saveRun(record());
    records.saveRun(record({ job_id: TWO, started_at_ms: 2_000 }));
    deepEqual(later.notesOn(ONE).run, record());
    records.saveRun(record({ standing: "done" }));
    await Deno.writeTextFile(join(folder, "records", "notes.txt"), "mine");
    deepEqual(later.notesOn(ONE).run, record({ standing: "done" }));
    deepEqual((await later.runOutlines(fail)).map(({ job_id }) => job_id), [TWO, ONE]);
  }));

Deno.test("job records: the progress of an earlier run does not change a later one", () =>
  withFolder((folder) => {
    const records = new JobRecords(folder);
    const id = named("job-abcdefghijkl", isJobId);
    const second = record({ job_id: named(`${id}run2abcdef`, isJobId) });
    records.saveRun(second);
    records.add([{ id, progress: { job_id: id, standing: "lost", heard: NO_PROGRESS } }]);
    deepEqual(records.notesOn(id).run, second);
  }));

Deno.test("job records: a line that a crash has cut off at any byte loses only itself", () =>
  withFolder((folder) => {
    new JobRecords(folder).saveRun(record());
    const before = Deno.readTextFileSync(pathOf(folder, ONE));
    const line = `\n${JSON.stringify({ id: ONE, refusal: "The disk is full" })}`;
    const cuts = Array.from(line, (_, at) => line.slice(0, at));
    for (const cut of [...cuts, "\0".repeat(20), `${"\0".repeat(9)}${line.slice(9)}\n`]) {
      Deno.writeTextFileSync(pathOf(folder, ONE), before + cut);
      const records = new JobRecords(folder);
      deepEqual(records.notesOn(ONE), { run: record() });
      records.add([{ id: ONE, flags: [] }]);
      for (const reader of [records, new JobRecords(folder)]) {
        deepEqual(reader.notesOn(ONE), { run: record(), flags: [] });
      }
    }
  }));

Deno.test("job records: the latest worker for a package is found per room", () =>
  withFolder(async (folder) => {
    const records = new JobRecords(folder);
    const other = named("gpu-b-bbbbbbbbbbbbbbbbbbbb", isPeerId);
    const there = { package: withSlashes(resolve("/fly.slp")) };
    records.saveRun(record(there));
    records.saveRun(record({ ...there, job_id: TWO, started_at_ms: 2_000, worker: other }));
    const last = (packagePath: string, roomId = ROOM) =>
      previousWorkerOf(
        { packagePath, spec: SCRIPTED, outputFolder: "", reattachMs: 0 },
        records,
        { room: { roomId }, log: { write: fail } },
      );
    equal(await last("/fly.slp"), other);
    equal(await last("/mouse.slp"), undefined);
    equal(await last("/fly.slp", named("room67890", isRoomId)), undefined);
  }));

Deno.test("earlier results are reused from the folder that `results` has put them in", () =>
  withFolder(async (folder) => {
    const records = new JobRecords(join(folder, "jobs"));
    const file = { path: "best.ckpt", bytes: 2 * BLOCK_BYTES, sha256: sha256Of("a".repeat(64)) };
    const labels = { package: "/flies.pkg.slp" };
    records.saveRun(record({ ...labels, home: { files: [file] }, fetched_to: { folder } }));
    const earlier = new EarlierResults(records, record({ ...labels, job_id: TWO }));
    equal(await earlier.hasChunks(), false);
    await Deno.writeTextFile(join(folder, file.path), "weights");
    equal(await earlier.hasChunks(), true);
  }));

Deno.test("job records: a damaged one is reported by name, and does not hide the others", () =>
  withFolder(async (folder) => {
    const records = new JobRecords(folder);
    for (const job_id of [ONE, TWO]) records.saveRun(record({ job_id }));
    const text = await Deno.readTextFile(pathOf(folder, TWO));
    await Deno.writeTextFile(pathOf(folder, TWO), text.replace("{", "?"));
    const unread: string[] = [];
    const found = await records.runOutlines((reason) => void unread.push(reason));
    deepEqual([found.map(({ job_id }) => job_id), unread.length], [[ONE], 1]);
    match(unread.join(), /Cannot read the job record .*job-two22222/);
    throws(() => records.notesOn(TWO), /job-two22222/);
  }));

const prune = (folder: string, nowMs: number) =>
  pruneClientFolder(
    folder,
    { log: { write: fail }, checkClock: () => Promise.resolve(undefined) },
    nowMs,
  );

Deno.test("job records: only closed jobs are pruned by count, and never by reading", () =>
  withFolder(async (folder) => {
    const records = new JobRecords(folder);
    const open = [{ standing: "running" }, { standing: "done" }, { standing: "lost" }] as const;
    for (let place = 0; place < 206; place++) {
      const job_id = named(`job-${String(place).padStart(8, "0")}`, isJobId);
      const state = open[place] ?? { standing: "done" as const, home: { files: [] } };
      records.saveRun(record({ job_id, started_at_ms: place, ...state }));
    }
    equal((await records.runOutlines(fail)).length, 206);
    await prune(folder, 1_000);
    const kept = (await records.runOutlines(fail)).map(({ started_at_ms }) => started_at_ms);
    deepEqual(kept.slice(199), [6, 2, 1, 0]);
  }));

Deno.test("job records: an expired job keeps only its download, and a batch nothing", () =>
  withFolder(async (folder) => {
    const store = new LocalStore(folder);
    for (const job_id of [ONE, TWO]) {
      store.addTask(
        { version: 1, job_id, room_id: ROOM, run_name: "fly", submitted_at_ms: 0, is_batch: false },
        { id: job_id, name: "a.mp4", package: "a.mp4", output_folder: "/results" },
      );
    }
    const run = record({ standing: "done", home: { files: [] } });
    store.records.add([{ id: ONE, run, flags: [] }]);
    await prune(folder, Date.now() + DAY_MS);
    equal((await store.submissions(fail)).length, 2);
    await prune(folder, Date.now() + 400 * DAY_MS);
    deepEqual([await store.submissions(fail), store.records.notesOn(ONE)], [[], { run }]);
    deepEqual([...store.records.stamps().keys()], [ONE]);
  }));

const log = (lines: string[]) => ({
  write: (_level: LogLevel, message: string) => void lines.push(message),
});

Deno.test("record writer: output is noted twice a minute, and at the end", () =>
  withFolder((folder) => {
    const records = new JobRecords(folder);
    const state = new JobState();
    const recordWriter = new RecordWriter(records, state, { record: record(), log: log([]) });
    recordWriter.onEvent(instant(0));
    recordWriter.close();
    equal(records.notesOn(ONE).run, undefined, "A job that has not said a word is none");
    const stamp = { job_id: ONE, attempt: 1 };
    const heardAt = (sequence: number, now: number) => {
      state.apply({ type: "job_log", ...stamp, sequence, stream: "stdout", text: "on" });
      recordWriter.onEvent(instant(now));
      return records.notesOn(ONE).run?.heard.sequence;
    };
    deepEqual(heardAt(1, 1_000), 1);
    deepEqual(heardAt(2, 30_000), 1);
    deepEqual(heardAt(3, 31_000), 3);
    state.apply({ type: "job_cancelled", ...stamp, sequence: 4, duration_ms: 1 });
    recordWriter.close();
    const last = records.notesOn(ONE).run;
    deepEqual([last?.heard.sequence, last?.standing], [4, "cancelled"]);
  }));

Deno.test("record writer: a write error is logged once, and a download after it is recorded", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "jobs"), "in the way");
    const lines: string[] = [];
    const state = new JobState({ ...NO_PROGRESS, sequence: 1 });
    const records = new JobRecords(join(folder, "jobs"));
    const recordWriter = new RecordWriter(records, state, { record: record(), log: log(lines) });
    for (const now of [0, 5_000, 10_000]) recordWriter.onEvent(instant(now));
    equal(lines.length, 1);
    await Deno.remove(join(folder, "jobs"));
    recordWriter.onDownloaded({ files: [] });
    deepEqual(records.notesOn(ONE).run?.home, { files: [] });
  }));

Deno.test("record writer: a keeper that serves the results does not replace their worker's versions", () => {
  const ranOn = record().worker;
  const backup = named("gpu-b-bbbbbbbbbbbbbbbbbbbb", isPeerId);
  const none = { files: [] };
  const request_facts = {
    submitted_at: "",
    sleap_rtc_version: "",
    inputs: none,
    models: none,
    videos: none,
    worker_videos: [],
    options: {},
  };
  const options = { record: record({ worker: backup, request_facts }), log: log([]) };
  const recordWriter = new RecordWriter(undefined, new JobState(), options);
  for (const [peer_id, gpu_model] of [[ranOn, "A100"], [backup, "T4"], [ranOn, "H100"]] as const) {
    recordWriter.greeted({ peer_id, metadata: { tags: [], properties: { gpu_model } } }, ranOn);
  }
  deepEqual(recordWriter.record.worker_facts, { id: ranOn, gpu_model: "A100" });
});

/** Saves the records, and reads them back in the same order. */
async function followed(records: readonly RunNotes[]): Promise<FollowedLocalTask[]> {
  let tasks: FollowedLocalTask[] = [];
  await withFolder((folder) => {
    for (const one of records) new JobRecords(folder).saveRun(one);
    tasks = new LocalStore(folder).tasks.followed(fail, () => true);
  });
  return records.flatMap(({ job_id }) => tasks.filter(({ id }) => id === job_id));
}

Deno.test("job list: active jobs come first, then our finished ones, and each shows if it is ours", async () => {
  const busy = (job_id: typeof ONE, client_id: typeof ADA) => ({
    status: "busy" as const,
    current_job: { job_id, client_id },
  });
  const other = named("job-other111", isJobId);
  const lost = named("job-lost1111", isJobId);
  const seen = list([
    worker(
      "gpu-a-aaaaaaaaaaaaaaaaaaaa",
      busy(ONE, named("laptop-z-adaadaadaaadaadaadaa", isPeerId)),
    ),
    worker("gpu-b-bbbbbbbbbbbbbbbbbbbb", { ...busy(other, BOB), status: "reserved" }),
    worker("gpu-c-cccccccccccccccccccc", { ...busy(lost, ADA), alive: false }),
    worker("gpu-d-dddddddddddddddddddd"),
  ], []);
  const records = [
    record(),
    record({ job_id: TWO, standing: "failed" }),
    record({ job_id: lost }),
    record({ job_id: named("job-away1111", isJobId), room_id: named("room99999", isRoomId) }),
  ];
  const self = { client_id: ADA, pass: { name: "ada" } };
  const jobs = untaskedViews(seen, self, followedRuns(await followed(records), ROOM, seen));
  deepEqual(jobs.map((job) => [job.jobId, stateLabel(job), job.isOurs, job.epochs]), [
    [ONE, "running", true, 2],
    [other, "reserved", false, undefined],
    [TWO, "failed", true, 2],
    [lost, "unknown", true, 2],
  ]);
});

Deno.test("a job is looked for on its current worker first, and never on offline ones", () => {
  const places = placesToAsk([
    worker("gpu-a-aaaaaaaaaaaaaaaaaaaa"),
    worker("gpu-b-bbbbbbbbbbbbbbbbbbbb", { alive: false }),
    worker("gpu-c-cccccccccccccccccccc", { status: "left" }),
    worker("gpu-d-dddddddddddddddddddd", {
      status: "busy",
      current_job: { job_id: ONE, client_id: ADA },
    }),
  ], ONE);
  deepEqual(places, ["gpu-d-dddddddddddddddddddd", "gpu-a-aaaaaaaaaaaaaaaaaaaa"]);
});
