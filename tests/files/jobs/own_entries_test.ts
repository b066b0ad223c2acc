/** Tests that a worker leaves other people's files in its folder alone. */

import { deepEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { DAY_MS } from "../../../lib/base/time.ts";
import { advanced } from "../../../lib/files/core/clock_gaps.ts";
import { JobArchive } from "../../../lib/files/jobs/job_archive.ts";
import { ownEntries } from "../../../lib/files/jobs/own_entries.ts";
import { WorkerStorage } from "../../../lib/files/jobs/worker_storage.ts";
import { reviewWorkerFolder } from "../../../lib/keeper/retention_pass.ts";
import { KeeperScene } from "../../keeper/keeper_scene.ts";
import { withFolder } from "../../support/condition.ts";
import { storeJob } from "../../worker/jobs/stored_job.ts";

const USER_FILES = [
  "jobs/job-20260807/output/table.csv",
  "jobs/old.trash",
  "parts/head.csv",
  "removed/mouse 3.mp4",
  "warm/cage.mp4",
];

Deno.test("a worker recovers and expires only its own entries", () =>
  withFolder(async (folder) => {
    for (const file of [...USER_FILES, "warm/GPU-aa+2/run/lock"]) {
      await Deno.mkdir(dirname(join(folder, file)), { recursive: true });
      await Deno.writeTextFile(join(folder, file), "data");
    }
    const halfMade = join(folder, "jobs", "job-halfmade");
    await Deno.mkdir(join(halfMade, "inputs"), { recursive: true });
    const own = [storeJob(folder, "job-finished").path, halfMade];
    const archive = new JobArchive(join(folder, "jobs"), join(folder, "parts"));
    for (const found of [await archive.all(), await new WorkerStorage(folder).items()]) {
      deepEqual(found.map(({ path }) => path).sort(), own);
    }
    deepEqual(await ownEntries(folder, "warm"), [join(folder, "warm", "GPU-aa+2")]);
  }));

Deno.test("a keeper removes only its own unfinished uploads and downloads", () =>
  withFolder(async (folder) => {
    const foreign = [
      "copies/mice/inputs/a.mp4",
      "copies/job-20260807/table.csv",
      "collected/a.csv",
    ];
    for (const file of [...foreign, "copies/job-uploaded/inputs/a.mp4"]) {
      await Deno.mkdir(dirname(join(folder, file)), { recursive: true });
      await Deno.writeTextFile(join(folder, file), "data");
    }
    await using scene = await KeeperScene.open(folder);
    const clock = advanced(undefined, Date.now() + 2 * DAY_MS);
    const items = await reviewWorkerFolder(folder, clock, { keepDays: 90, keeper: scene.keeper });
    deepEqual(items.flatMap(({ due, path }) => due ? path : []), [
      join(folder, "copies", "job-uploaded"),
    ]);
    deepEqual(foreign.filter((file) => existsSync(join(folder, file))), foreign);
  }));
