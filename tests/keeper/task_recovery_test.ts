/** Tests what a restarted keeper makes of a stored task whose files it cannot load. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { taskState } from "../../lib/keeper/core/task_record.ts";
import { COPY_INFO_NAME } from "../../lib/keeper/job_copy.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { selfOf } from "../net/link/hello_self.ts";
import { until, withFolder } from "../support/condition.ts";
import { KeeperScene } from "./keeper_scene.ts";

const ID = jobIdSchema.parse("job-first0000000");
const ANN = selfOf("ann", "a", "client");

/** Stores a task, stops its keeper, and returns the file that describes the task's copy. */
async function storeTask(folder: string): Promise<string> {
  await using scene = await KeeperScene.open(folder);
  await scene.offer(ANN, ID);
  return join(folder, "copies", ID, COPY_INFO_NAME);
}

function holdings({ keeper }: KeeperScene): string[] {
  return keeper.tasksOf(ID).flatMap(({ record }) => record.holders.map(({ has }) => has));
}

Deno.test("a task whose copy is unreadable at the start waits, and runs once it can be read", () =>
  withFolder(async (folder) => {
    const path = await storeTask(folder);
    await Deno.rename(path, `${path}.away`);
    // Unlike a missing permission, this also keeps root from reading the file.
    await Deno.mkdir(path);
    await using scene = await KeeperScene.open(folder);
    await until("the reason", () => scene.keeper.tasksOf(ID)[0]?.record.trouble !== undefined);
    deepEqual(holdings(scene), ["inputs"]);
    await Deno.remove(path);
    await Deno.rename(`${path}.away`, path);
    await until("its place in the queue", () => scene.queued.has(ID));
    deepEqual(scene.keeper.tasksOf(ID).map(taskState), ["queued"]);
  }));

Deno.test("an offer does not replace a copy that cannot be read, and is taken once it can", () =>
  withFolder(async (folder) => {
    const path = await storeTask(folder);
    await Deno.rename(path, `${path}.away`);
    {
      await using scene = await KeeperScene.open(folder);
      await until("the loss", () => !holdings(scene).includes("inputs"));
    }
    await Deno.mkdir(path, { recursive: true });
    await using scene = await KeeperScene.open(folder);
    match(await scene.offer(ANN, ID) ?? "", /^Cannot read its copy/);
    ok((await Deno.stat(path)).isDirectory);
    await Deno.remove(path);
    equal(await scene.offer(ANN, ID), undefined);
    await until("its place in the queue", () => scene.queued.has(ID));
  }));

const LOSSES = {
  deleted: (path: string) => Deno.remove(path),
  damaged: (path: string) => Deno.writeFile(path, new Uint8Array(100)),
};

for (const [loss, cause] of Object.entries(LOSSES)) {
  Deno.test(`a keeper no longer claims the inputs of a task whose copy was ${loss}`, () =>
    withFolder(async (folder) => {
      await cause(await storeTask(folder));
      await using scene = await KeeperScene.open(folder);
      await until("the loss", () => !holdings(scene).includes("inputs"));
      equal(scene.queued.size, 0);
    }));
}
