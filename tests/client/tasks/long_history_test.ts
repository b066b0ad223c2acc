/** Tests that lists read little of a long history, and still show what other processes have changed. */

import { deepEqual, equal, fail, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { RoomConnection } from "../../../lib/client/connection/job_context.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { LocalModels } from "../../../lib/client/models/local_models.ts";
import { JobListCache } from "../../../lib/client/tasks/job_list_cache.ts";
import { filterJobs, type JobQuery, listJobs } from "../../../lib/client/tasks/job_listing.ts";
import { localJobs } from "../../../lib/client/tasks/job_lookup.ts";
import { listJobRows } from "../../../lib/client/tasks/cached_listing.ts";
import { ListedFlags } from "../../../lib/client/tasks/listed_flags.ts";
import type { JobRow } from "../../../lib/client/view/job_row.ts";
import type { JobView } from "../../../lib/client/view/task_view.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { DAY_MS } from "../../../lib/base/time.ts";
import { jobJson, jobLines } from "../../../lib/cli/view/job_table.ts";
import { saveFlags } from "../../../lib/client/local/saved_flags.ts";
import { pruneClientFolder } from "../../../lib/keeper/retention_pass.ts";
import { TaskStore } from "../../../lib/keeper/task_store.ts";
import { taskIdIn, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { attachOptionsOf } from "../../remote/run/job_lab.ts";
import { SCRIPTED } from "../../remote/run/submission_scene.ts";
import { run, task } from "../../keeper/core/tasks.ts";
import { withFolder } from "../../support/condition.ts";
import { agedFiles, filesRead } from "../../support/file_reads.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";

const FETCHED = { runs: [run(1, "succeeded", { is_fetched: true })] };
const idOf = (number: number) => jobIdSchema.parse(`job-${String(number).padStart(12, "0")}`);

/** Returns the numbers of the jobs whose files `work` reads. */
async function jobsRead(work: () => unknown): Promise<number[]> {
  const paths = await filesRead(/job-\d+\.jsonl?$/, work);
  return [...new Set(paths.map((path) => parseInt(basename(path).slice(4))))].toSorted((a, b) =>
    a - b
  );
}

/** Jobs 1 to 30, from the oldest on. The first was cancelled, and the others were downloaded. */
async function historyIn(folder: string, signaling: SignalingLab) {
  const options = attachOptionsOf(
    signaling,
    { folder, packagePath: "", spec: SCRIPTED },
    temporaryIdentity(),
  );
  const { jobsFolder, room: { roomId: room_id } } = options;
  await using first = new RoomConnection(options);
  const owner = { client_id: (await first.open()).keeper.session.peerId };
  const startMs = Date.now() - DAY_MS;
  const write = (number: number, record: Partial<TaskRecord>) => {
    const job_id = idOf(number);
    const store = new LocalStore(jobsFolder);
    const id = taskIdIn(job_id, 1);
    const journal = new TaskStore(jobsFolder, SILENT_LOG);
    const common = { run_name: `run${number}`, submitted_at_ms: startMs + number };
    if (!journal.hasJournal(job_id)) {
      store.addTask({ version: 1, job_id, room_id, is_batch: true, ...common }, {
        id,
        name: "a.mp4",
        package: "a.mp4",
        output_folder: folder,
      });
    }
    const saved = task(record, { id, owner, ...common });
    journal.describe({ info: saved.info, room_id, run_suffixes: "" });
    journal.save(saved);
    journal.flush();
    saveFlags(store.records, new Map([[id, []]]));
  };
  for (let number = 1; number <= 30; number++) {
    write(number, number === 1 ? { request: "cancel" } : FETCHED);
  }
  const list = async (query: JobQuery) => {
    await using room = new RoomConnection(options);
    return await listJobs(await room.open(), query);
  };
  return { options, jobsFolder, startMs, write, list };
}

function test(
  what: string,
  body: (history: Awaited<ReturnType<typeof historyIn>>) => Promise<void>,
) {
  Deno.test(what, () =>
    SignalingLab.with((signaling) =>
      withFolder(async (folder) => {
        using _aged = agedFiles();
        await body(await historyIn(folder, signaling));
      })
    ));
}

test("a short list equals a part of the whole one, and reads only its jobs", async (history) => {
  const { list, write, startMs, jobsFolder } = history;
  write(0, {});
  const all = await list({});
  equal(all.length, 31);
  const queries: JobQuery[] = [
    { limit: 3 },
    { limit: 99 },
    { limit: 2, name: "run3" },
    { limit: 1, states: ["cancelled"] },
    { states: ["queued"] },
    { sinceMs: startMs + 25 },
  ];
  for (const query of queries) deepEqual(await list(query), filterJobs(all, query));
  deepEqual(await jobsRead(() => list({ limit: 2 })), [0, 29, 30]);
  // A late report reopens the cancelled job.
  write(1, { runs: [run(1, "succeeded")] });
  deepEqual((await list({ ownFinishedMin: 1 })).map(({ jobId }) => jobId), [0, 30, 1].map(idOf));
  await Deno.writeTextFile(join(jobsFolder, "cache/settled.all.jsonl"), '[1]\n["job-');
  deepEqual(await list({ limit: 3 }), all.slice(0, 3));
});

test("the whole table reads only the jobs that are open or have changed", async (history) => {
  const { options, jobsFolder, write, list } = history;
  const shown = (jobs: readonly JobRow[]) => [
    jobLines(jobs, 0, { columns: Infinity, isColored: false }),
    JSON.stringify(jobs.map((job) => jobJson(job, 0))),
  ];
  const readBy = async (query: JobQuery = {}) => {
    await using room = new RoomConnection(options);
    const complete = (jobs: JobView[]) => new ListedFlags(room).addTo(jobs, 0);
    const expected = shown(await complete(await list(query)));
    return await jobsRead(async () => {
      const rows = await listJobRows(await room.open(), { ...query, unread: fail }, complete);
      deepEqual(shown(rows), expected);
    });
  };
  write(0, {});
  write(31, { runs: [run(1, "failed")] });
  equal((await readBy({ name: "run3" })).length, 32);
  deepEqual(await readBy(), [0]);
  write(1, FETCHED);
  saveFlags(new JobRecords(jobsFolder), new Map([[taskIdIn(idOf(7), 1), ["blank"]]]));
  await Deno.remove(join(jobsFolder, `tasks/${idOf(9)}.jsonl`));
  await Deno.remove(join(jobsFolder, `records/${idOf(9)}.jsonl`));
  deepEqual(await readBy(), [0, 1, 7]);
  deepEqual(await readBy({ states: ["succeeded"] }), [0]);
});

test("looking up a name or a model reads each submission once", async ({ jobsFolder, write }) => {
  const names = () => localJobs(new LocalStore(jobsFolder), fail);
  // Closing a connection has already summarized the records.
  await Deno.remove(join(jobsFolder, "cache"), { recursive: true });
  equal((await jobsRead(names)).length, 30);
  deepEqual(
    await jobsRead(() => new LocalModels(new LocalStore(jobsFolder), fail).trainings(undefined)),
    [],
  );
  write(31, {});
  await Deno.remove(join(jobsFolder, `records/${idOf(30)}.jsonl`));
  deepEqual(await jobsRead(names), [31]);
  deepEqual((await names()).slice(0, 2).map(({ runName }) => runName), ["run31", "run29"]);
});

test("an idle watch reads nothing, and shows later changes", async (history) => {
  const { options, jobsFolder, write } = history;
  await using room = new RoomConnection(options);
  const context = await room.open();
  const flags = new ListedFlags(room);
  await context.keeper.subscribe("all");
  using cache = new JobListCache(context, {});
  const list = async () => await flags.addTo(await cache.list(), 0);
  const before = await list();
  deepEqual(await jobsRead(list), []);
  await context.keeper.next(options.signal);
  saveFlags(new JobRecords(jobsFolder), new Map([[taskIdIn(idOf(30), 1), ["blank"]]]));
  deepEqual((await list())[0]?.flags, ["blank"]);
  write(1, FETCHED);
  const signal = AbortSignal.timeout(HANG_MS);
  while ((await list()).at(-1)?.state !== "succeeded") await context.keeper.next(signal);
  equal((await list())[1], before[1]);
});

test("a large folder is pruned once a day, from the journals that may be due", async (history) => {
  const { jobsFolder, list } = history;
  const prune = (days: number) =>
    pruneClientFolder(
      jobsFolder,
      { log: SILENT_LOG, checkClock: () => Promise.resolve(undefined) },
      Date.now() + days * DAY_MS,
    );
  for (let number = 100; number < 600; number++) {
    Deno.writeTextFileSync(join(jobsFolder, `tasks/${idOf(number)}.lock`), "");
  }
  await list({ limit: 1 });
  const paths = [`tasks/${idOf(2)}.jsonl`, `records/${idOf(2)}.jsonl`]
    .map((name) => join(jobsFolder, name));
  for (const path of paths) await Deno.utime(path, 1, 1);
  await prune(0);
  ok(paths.every(existsSync));
  deepEqual(await jobsRead(() => prune(2)), [2]);
  ok(!paths.some(existsSync));
});
