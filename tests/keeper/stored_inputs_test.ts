/** Tests how a real keeper and its worker's cleaner evict stored inputs under a disk quota. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobId } from "../../lib/base/id.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { addMs, HOUR_MS } from "../../lib/base/time.ts";
import { WorkerStorage } from "../../lib/files/jobs/worker_storage.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { describeFolder } from "../../lib/files/transfer/file_digest.ts";
import { awaitsResend } from "../../lib/keeper/core/eviction_choice.ts";
import { LAPTOP_ROLE } from "../../lib/keeper/core/keeper_role.ts";
import { EMPTY_RECORD } from "../../lib/keeper/core/task_record.ts";
import { InputCheck } from "../../lib/keeper/input_check.ts";
import { JobCopy } from "../../lib/keeper/job_copy.ts";
import { Keeper, type KeeperParts } from "../../lib/keeper/keeper.ts";
import { SessionPool } from "../../lib/keeper/session_pool.ts";
import { headerOf } from "../../lib/keeper/task_order.ts";
import { TaskStore } from "../../lib/keeper/task_store.ts";
import { systemClock } from "../../lib/os/clock.ts";
import { freeBytes } from "../../lib/os/disk_space.ts";
import { namesIn } from "../../lib/os/folder_content.ts";
import type { TaskTerms } from "../../lib/protocol/job/run.ts";
import { taskIdIn, taskNumber } from "../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { StorageCleaner } from "../../lib/worker/jobs/storage_cleaner.ts";
import { noise, write } from "../files/transfer/transfer_scene.ts";
import { selfOf } from "../net/link/hello_self.ts";
import { eventually, withFolder } from "../support/condition.ts";
import { WORKER } from "../support/linked_peers.ts";
import { held, INFO, keeper as seenKeeper, run, task } from "./core/tasks.ts";
import { keeperOptions, KeeperScene, specOf } from "./keeper_scene.ts";

const ANN = selfOf("ann", "a", "client");
const NUMBERS = [1, 2, 3, 4];
const VIDEO_BYTES = 100_000;
const TRAINING = jobIdSchema.parse("job-training0000");
const QUOTA_ERROR = "OSError: [Errno 122] Disk quota exceeded";
const id = (number: number) => taskIdIn(INFO.id, number);

/** Stores four waiting videos, to which the cache has links as after an upload. */
async function storeBatch(
  folder: string,
  terms: Partial<TaskTerms> = { can_resend: true },
): Promise<void> {
  const store = new TaskStore(folder, SILENT_LOG);
  const { cache } = keeperOptions(folder);
  for (const number of NUMBERS) {
    const spec = specOf(ANN, id(number));
    const place = store.folderOf(id(number));
    await write(place, { "inputs/video": noise(VIDEO_BYTES, number) });
    const inputs = await describeFolder(join(place, "inputs"));
    for (const file of inputs.files) await cache.add(file, join(place, "inputs", file.path), 0);
    await store.add(new JobCopy(place, { spec, inputs }));
    const header = headerOf(spec, WORKER.roomId, Date.now());
    const info = { ...header.info, ...terms };
    store.describe({ ...header, info });
    store.save({ info, record: EMPTY_RECORD });
  }
  store.flush();
}

function storedVideos(folder: string): number[] {
  return NUMBERS.filter((one) => existsSync(join(folder, "copies", id(one), "inputs", "video")));
}

function evicted({ keeper }: KeeperScene): number[] {
  return [...keeper.tasks].filter(awaitsResend).map(({ info }) => taskNumber(info.id));
}

/** The quota is used up while all videos are stored. */
function cleanerOf(folder: string, { keeper }: KeeperScene, busy: JobId[] = [TRAINING]) {
  const options = {
    storage: new WorkerStorage(folder),
    cache: keeperOptions(folder).cache,
    keepDays: 90,
    busyJobs: () => busy,
    storedInputs: () => keeper.storedInputs,
    clock: systemClock,
    checkClock: () => Promise.resolve(undefined),
    log: SILENT_LOG,
  };
  const isOver = () => Promise.resolve(storedVideos(folder).length === NUMBERS.length);
  return new StorageCleaner(options, freeBytes, isOver);
}

Deno.test("a worker at its quota evicts the last videos, and does not take them back at once", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await using scene = await KeeperScene.open(folder);
    const cleaner = cleanerOf(folder, scene);
    deepEqual([await cleaner.relieveQuota(), storedVideos(folder)], [false, NUMBERS]);
    equal(await cleaner.isOverQuota(), false);
    deepEqual([storedVideos(folder), evicted(scene)], [[1], [2, 3, 4]]);
    equal((await namesIn(join(folder, "cache"))).length, 1);
    ok(await scene.keeper.intake.keepableBytes() < VIDEO_BYTES);
  }));

Deno.test("writes that exceed the quota together evict once, and an oversized upload evicts nothing", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await using scene = await KeeperScene.open(folder);
    const cleaner = cleanerOf(folder, scene);
    deepEqual([await cleaner.relieveQuota(5 * VIDEO_BYTES), storedVideos(folder)], [
      false,
      NUMBERS,
    ]);
    deepEqual(await Promise.all([cleaner.relieveQuota(0), cleaner.relieveQuota(0)]), [true, true]);
    deepEqual(storedVideos(folder), [1]);
  }));

Deno.test("a run that has exceeded the quota gets all the space, and a later one has no such excuse", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await using scene = await KeeperScene.open(folder);
    const cleaner = cleanerOf(folder, scene);
    await cleaner.cleanAfter(QUOTA_ERROR);
    deepEqual(storedVideos(folder), []);
    deepEqual([await cleaner.wasCrowded(TRAINING), await cleaner.wasCrowded(id(1))], [true, false]);
  }));

Deno.test("a task that is being started keeps its inputs", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await using scene = await KeeperScene.open(folder);
    await cleanerOf(folder, scene, [id(4)]).cleanAfter(QUOTA_ERROR);
    deepEqual(storedVideos(folder), [4]);
  }));

Deno.test("the run of an evicted shard finds the video that another part of its job has", () =>
  withFolder(async (folder) => {
    await storeBatch(folder, { can_resend: true, part: { role: "shard", job_name: "cage" } });
    await using scene = await KeeperScene.open(folder);
    await cleanerOf(folder, scene).relieveQuota(0);
    const kept = join(folder, "copies", id(1), "inputs");
    const { files: [video] } = await describeFolder(kept);
    ok(video);
    equal(await scene.keeper.storedInputs.pathFor(id(4), video), join(kept, "video"));
    equal(await scene.keeper.storedInputs.pathFor(TRAINING, video), undefined);
  }));

Deno.test("inputs that nobody can send again stay, and excuse the run that lacked their space", () =>
  withFolder(async (folder) => {
    await storeBatch(folder, {});
    await using scene = await KeeperScene.open(folder);
    const cleaner = cleanerOf(folder, scene);
    await cleaner.cleanAfter(QUOTA_ERROR);
    deepEqual([storedVideos(folder), await cleaner.wasCrowded(TRAINING)], [NUMBERS, true]);
  }));

Deno.test("an eviction that a crash has interrupted is finished, and lasts until the next offer", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    const place = join(folder, "copies", id(4));
    await Deno.rename(join(place, "inputs"), join(place, "evicted"));
    {
      await using scene = await KeeperScene.open(folder);
      deepEqual([evicted(scene), await namesIn(join(place, "evicted"))], [[4], []]);
      equal(await scene.offer(ANN, id(4)), undefined);
    }
    await using restarted = await KeeperScene.open(folder);
    deepEqual(evicted(restarted), []);
  }));

Deno.test("the limit outlasts its hour while evicted tasks wait behind stored ones", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await using scene = await KeeperScene.open(folder);
    await cleanerOf(folder, scene).relieveQuota(0);
    const { now } = systemClock;
    using _restore = { [Symbol.dispose]: () => void Object.assign(systemClock, { now }) };
    const takesVideoAfter = async (hours: number) => {
      Object.assign(systemClock, { now: () => addMs(now(), hours * HOUR_MS) });
      scene.keeper.storedInputs.renewLimit();
      return await scene.keeper.intake.keepableBytes() >= VIDEO_BYTES;
    };
    equal(await takesVideoAfter(2), false);
    scene.keeper.cancelRevoked(() => true);
    equal(await takesVideoAfter(4), true);
  }));

Deno.test("each job may exceed the limit with one ready task that only a keeper can start", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await using scene = await KeeperScene.open(folder);
    await scene.offer(ANN, TRAINING, { record: task({ runs: [run(1, "succeeded")] }).record });
    await cleanerOf(folder, scene).relieveQuota(0);
    const other = jobIdSchema.parse("job-other0000000");
    const offers = [
      { id: other, after: [TRAINING] },
      { id: other, after: [] },
      { id: other, after: [id(1)] },
      { id: id(5), after: [TRAINING] },
    ];
    const exempt = offers.map((info) => scene.keeper.storedInputs.isExempt(task({}, info)));
    deepEqual(exempt, [true, false, false, false]);
  }));

function laptopIn(folder: string, parts: Partial<KeeperParts> = {}): Keeper {
  return new Keeper({
    role: LAPTOP_ROLE,
    store: new TaskStore(folder, SILENT_LOG),
    sessions: new SessionPool(keeperOptions(folder)),
    inputs: new InputCheck(MountTable.none),
    log: SILENT_LOG,
    workers: () => [],
    queue: () => Promise.reject(new Error("No run may be queued")),
    watch() {},
    tell() {},
    query() {},
    saved() {},
    ...parts,
  });
}

Deno.test("an evicted task waits for a video that its owner has moved", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    await Deno.rename(join(folder, "copies", id(1), "inputs", "video"), join(folder, "moved"));
    const laptop = laptopIn(folder);
    await using _stop = { [Symbol.asyncDispose]: () => laptop.stop() };
    const waiting = task({ was_evicted: true }, { id: id(1), submitted_at_ms: Date.now() });
    laptop.see([seenKeeper("a")]);
    laptop.push({ type: "task", task: waiting, hasInputs: true, isNew: true });
    const record = () => laptop.scheduler.get(id(1))?.record;
    match(await eventually("the trouble", () => record()?.trouble?.reason), /Put it back/);
    equal(record()?.failure, undefined);
  }));

Deno.test("a handover is reported once, although the worker's answer was lost", () =>
  withFolder(async (folder) => {
    await storeBatch(folder);
    const worker = seenKeeper("a");
    const events = [] as unknown[];
    const failed = Promise.withResolvers();
    const sessions = new SessionPool(keeperOptions(folder));
    sessions.withLink = () => Promise.reject(new Error("The link has closed"));
    const laptop = laptopIn(folder, {
      sessions,
      watch: (_id, event) => events.push(event),
      refused: failed.resolve,
    });
    await using _stop = { [Symbol.asyncDispose]: () => laptop.stop() };
    const waiting = task({}, { id: id(1), submitted_at_ms: Date.now() });
    laptop.see([worker]);
    laptop.push({ type: "task", task: waiting, hasInputs: true, isNew: true });
    await failed.promise;
    deepEqual(events, []);
    for (const record of [{ holders: held("inputs", worker) }, { runs: [run(1)] }]) {
      laptop.push({ type: "record_update", id: id(1), record, from: worker.peer_id });
    }
    deepEqual(events, [{ type: "handed_over", jobId: id(1), keeper: worker.peer_id }]);
  }));
