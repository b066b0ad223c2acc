/** Tests the retention pass with a running keeper. */

import { deepEqual, equal } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { DAY_MS } from "../../lib/base/time.ts";
import { reviewWorkerFolder } from "../../lib/keeper/retention_pass.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { withFolder } from "../support/condition.ts";
import { CLIENT } from "../support/linked_peers.ts";
import { storeJob } from "../worker/jobs/stored_job.ts";
import { run, task } from "./core/tasks.ts";
import { KeeperScene } from "./keeper_scene.ts";

Deno.test("retention pass: a keeper forgets expired jobs, but not one that is awaited", () =>
  withFolder(async (folder) => {
    const model = jobIdSchema.parse("job-model0000000");
    const other = jobIdSchema.parse("job-other0000000");
    const waiting = jobIdSchema.parse("job-waiting00000");
    await using scene = await KeeperScene.open(folder);
    scene.isCutOff = true;
    const { record } = task({ runs: [run(1, "succeeded", { is_fetched: true })] });
    for (const id of [model, other]) {
      storeJob(folder, id, { fetched: 0 });
      equal(await scene.offer(CLIENT, id, { record }), undefined);
    }
    equal(await scene.offer(CLIENT, waiting, { after: model }), undefined);
    await Deno.mkdir(join(folder, "copies", "job-upload000000"));
    const leftAfter = async (days: number) => {
      const running = { keepDays: 7, keeper: scene.keeper };
      const time = { seen_at_ms: Date.now() + days * DAY_MS, gaps: [] };
      for (const item of await reviewWorkerFolder(folder, time, running)) {
        if (item.due) await item.remove("expired");
      }
      return ["jobs", "copies"].map((name) => readdirSync(join(folder, name)).toSorted());
    };
    deepEqual(await leftAfter(2), [[model, other], [model, other, waiting]]);
    deepEqual(await leftAfter(91), [[model], [model, waiting]]);
    deepEqual([...scene.keeper.tasks].map(({ info }) => info.id), [model, waiting]);
  }));

Deno.test("retention pass: a result and its record wait for years, and a checkpoint until the download", () =>
  withFolder(async (folder) => {
    const waiting = jobIdSchema.parse("job-waiting00000");
    const fetched = jobIdSchema.parse("job-fetched00000");
    await using scene = await KeeperScene.open(folder);
    scene.isCutOff = true;
    for (const [id, fields] of [[waiting, {}], [fetched, { is_fetched: true }]] as const) {
      const { output, shelf } = storeJob(folder, id, { end: "job_lost" });
      await Deno.rename(output, shelf);
      const { record } = task({ runs: [run(1, "lost"), run(2, "succeeded", fields)] });
      equal(await scene.offer(CLIENT, id, { record }), undefined);
    }
    const time = { seen_at_ms: Date.now() + 4_000 * DAY_MS, gaps: [] };
    const items = await reviewWorkerFolder(folder, time, { keepDays: 7, keeper: scene.keeper });
    deepEqual(
      items.filter(({ due }) => due).map(({ path }) => path),
      [join(folder, "jobs", fetched), join(folder, "tasks", `${fetched}.jsonl`)],
    );
  }));
