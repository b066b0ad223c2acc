/** Tests when a copy of a result may replace the folder that a worker has for its run. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { Failure } from "../../lib/base/failure.ts";
import { WorkerStorage } from "../../lib/files/jobs/worker_storage.ts";
import { describeFolder } from "../../lib/files/transfer/file_digest.ts";
import { RunResults } from "../../lib/keeper/run_results.ts";
import { runEndOf } from "../../lib/keeper/task_order.ts";
import { JobFolder } from "../../lib/files/jobs/job_folder.ts";
import type { RunOutcome } from "../../lib/protocol/job/task.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { MOVING_SPEC } from "../protocol/job/mandate_scene.ts";
import { withFolder } from "../support/condition.ts";
import { INPUTS, SPEC } from "../worker/core/slot/slot_scene.ts";
import { INFO, run, task } from "./core/tasks.ts";

const ROOM = roomIdSchema.parse("aaaaaaaaaaaa");
const REPEATED = {
  type: "job_done" as const,
  job_id: INFO.id,
  sequence: 1,
  attempt: 1,
  duration_ms: 1,
  stopped_early: false,
  results: { files: [] },
};

Deno.test("the recorded result replaces that of a run that a wiped worker has repeated", () =>
  withFolder(async (folder) => {
    const results = new RunResults(folder, ROOM);
    const canAdd = (end: RunOutcome) =>
      results.canAdd(INFO.id, task({ runs: [run(1, undefined, { end })] }));
    const own = runEndOf(REPEATED, 0);
    const recorded = runEndOf({ ...REPEATED, results: INPUTS }, 0);
    const job = new JobFolder(join(folder, "jobs"), INFO.id);
    await job.create(SPEC, { ...INFO.owner, room_id: ROOM }, INPUTS);
    equal(await canAdd(recorded), false, "the repeated run has not ended");

    job.events.append(REPEATED);
    equal(results.copyState(INFO.id, recorded), "lost");
    equal(await canAdd(recorded), true);
    equal(await canAdd(own), false, "the record lists this worker's result");
  }));

Deno.test("a result that a power cut has emptied counts as lost", () =>
  withFolder(async (folder) => {
    const job = new JobFolder(join(folder, "jobs"), INFO.id);
    await job.create(SPEC, { ...INFO.owner, room_id: ROOM }, INPUTS);
    await Deno.writeTextFile(join(job.output, "predictions.slp"), "poses");
    const verdict = { ...REPEATED, results: await describeFolder(job.output) };
    job.events.append(verdict);
    const state = () => new RunResults(folder, ROOM).copyState(INFO.id, runEndOf(verdict, 0));
    equal(state(), "stored");
    await Deno.truncate(join(job.output, "predictions.slp"));
    equal(state(), "lost");
  }));

Deno.test("a result that fails its checksum is set aside, and its copy counts as lost", () =>
  withFolder(async (folder) => {
    const job = new JobFolder(join(folder, "jobs"), INFO.id);
    const path = join(job.output, "predictions.slp");
    await job.create(SPEC, { ...INFO.owner, room_id: ROOM }, INPUTS);
    await Deno.writeTextFile(path, "poses");
    const verdict = { ...REPEATED, results: await describeFolder(job.output) };
    job.events.append(verdict);
    const results = new RunResults(folder, ROOM);
    const verify = async () => [
      await results.setAsideDamaged(INFO.id, INFO, new AbortController().signal),
      results.copyState(INFO.id, runEndOf(verdict, 0)),
    ];
    deepEqual(await verify(), [[], "stored"]);
    await Deno.writeFile(path, new Uint8Array(5));
    deepEqual(await verify(), [[path], "lost"]);
    equal(existsSync(`${path}.damaged`), true);
  }));

const LOST = new Failure("worker_lost", "The connection closed");
const endings: [string, Error, AbortSignal, boolean][] = [
  ["keeps its parts if its worker is lost", LOST, new AbortController().signal, true],
  ["leaves nothing if it is no longer needed", LOST, AbortSignal.abort(), false],
  ["leaves nothing if the disk is full", new Error("full"), new AbortController().signal, false],
];
for (const [what, error, signal, isKept] of endings) {
  Deno.test(`the copy of a result ${what}`, () =>
    withFolder(async (folder) => {
      const results = new RunResults(folder, ROOM);
      const order = { spec: MOVING_SPEC, inputs: INPUTS };
      const stored = async () =>
        (await new WorkerStorage(folder).items()).map(({ retention }) => retention);
      const copying = results.add(INFO.id, order, signal, async (_job, parts) => {
        await Deno.mkdir(parts);
        await Deno.writeTextFile(join(parts, "part"), "poses");
        throw error;
      });
      await rejects(copying, error);
      deepEqual(await stored(), isKept ? ["temporary"] : []);
      await results.add(INFO.id, order, signal, (_job, parts) => {
        equal(existsSync(join(parts, "part")), isKept);
        return Promise.resolve(false);
      });
      deepEqual(await stored(), []);
    }));
}
