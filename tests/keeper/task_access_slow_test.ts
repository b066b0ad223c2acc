/** Tests that a keeper shows and changes a task only for members with access to it. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { JobId } from "../../lib/base/id.ts";
import { EMPTY_RECORD, fetchedRun } from "../../lib/keeper/core/task_record.ts";
import type { HelloSelf } from "../../lib/net/link/hello.ts";
import { taskIdIn, type TaskRecord } from "../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { invitedAs, selfOf } from "../net/link/hello_self.ts";
import { eventually, until, withFolder } from "../support/condition.ts";
import { linkedPeers } from "../support/linked_peers.ts";
import { storeJob } from "../worker/jobs/stored_job.ts";
import { run, task } from "./core/tasks.ts";
import { KeeperScene } from "./keeper_scene.ts";

const ANN = invitedAs("ann", selfOf("laptop", "a", "client"));
const BOB = invitedAs("bob", selfOf("bobs", "e", "client"), "user");
const ROOM_OWNER = selfOf("office", "f", "client");
const FIRST = jobIdSchema.parse("job-first0000000");
const NEXT = jobIdSchema.parse("job-next00000000");

function recordOf({ keeper }: KeeperScene, id: JobId): TaskRecord {
  return [...keeper.tasks].find(({ info }) => info.id === id)?.record ?? EMPTY_RECORD;
}

/** Sends a request about `FIRST`, and returns the tasks that the keeper then shows to the client. */
async function ask(scene: KeeperScene, self: HelloSelf, request: "stop" | "cancel") {
  const { client, worker: { link } } = await linkedPeers(self);
  const hello = await eventually("the handshake", () => link.hello);
  const tasks = [{ id: FIRST, record: { ...EMPTY_RECORD, request } }];
  scene.keeper.exchange.hear(link, hello, { type: "task_news", tasks });
  scene.keeper.exchange.hear(link, hello, { type: "task_query", jobs: "all", query: 1 });
  await until("the answer", () => client.types.includes("task_synced"));
  if (self !== ANN) {
    await rejects(scene.keeper.answer(link, { type: "task_note", job_id: FIRST }), /not keep/);
  }
  client.link.close("The request has ended");
  return client.heard.flatMap((one) => one.type === "task_news" ? one.tasks : []).map(({ id }) =>
    id
  );
}

Deno.test("task access: a stranger learns and changes nothing, and the room's owner only cancels", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    equal(await scene.offer(ANN, FIRST), undefined);
    deepEqual(await ask(scene, BOB, "cancel"), []);
    deepEqual(await ask(scene, ROOM_OWNER, "stop"), [FIRST]);
    equal(recordOf(scene, FIRST).request, undefined);
    await ask(scene, ROOM_OWNER, "cancel");
    equal(recordOf(scene, FIRST).request, "cancel");
  }));

Deno.test("task access: the room's owner ends the videos that arrive later, and a stranger does not", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    const id = taskIdIn(FIRST, 1);
    equal(await scene.offer(ANN, id, { count: 3 }), undefined);
    const tasks = [{
      id,
      record: { ...EMPTY_RECORD, job_request: "cancel", job_size: 1 } as const,
    }];
    const endings = [];
    for (const self of [BOB, ROOM_OWNER]) {
      const { client, worker: { link } } = await linkedPeers(self);
      const hello = await eventually("the handshake", () => link.hello);
      scene.keeper.exchange.hear(link, hello, { type: "task_news", tasks });
      client.link.close("The request has ended");
      endings.push([recordOf(scene, id).job_request, recordOf(scene, id).job_size]);
    }
    deepEqual(endings, [[undefined, undefined], ["cancel", 1]]);
    const late = taskIdIn(FIRST, 2);
    equal(await scene.offer(ANN, late, { count: 3 }), undefined);
    await until("its cancellation", () => recordOf(scene, late).request === "cancel");
  }));

Deno.test("a keeper omits only those jobs of a client's history that it finds settled too", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    for (const id of [FIRST, NEXT]) equal(await scene.offer(ANN, id), undefined);
    await ask(scene, ANN, "cancel");
    const { client, worker: { link } } = await linkedPeers(ANN);
    const hello = await eventually("the handshake", () => link.hello);
    scene.keeper.exchange.hear(link, hello, {
      type: "task_query",
      jobs: "all",
      query: 1,
      settled: [FIRST, NEXT],
    });
    await until("the answer", () => client.types.includes("task_synced"));
    client.link.close("The request has ended");
    const sent = client.heard.flatMap((one) => one.type === "task_news" ? one.tasks : []);
    deepEqual(new Set(sent.map(({ id }) => id)), new Set([NEXT]));
  }));

Deno.test("task access: downloading one's own job with a task's ID does not mark that as fetched", () =>
  withFolder(async (folder) => {
    for (const [id, { peerId, roomId }] of [[FIRST, BOB], [NEXT, ANN]] as const) {
      const owner = JSON.stringify({ client_id: peerId, room_id: roomId });
      await Deno.writeTextFile(join(storeJob(folder, id).path, "job.json"), owner);
    }
    await using scene = await KeeperScene.open(folder);
    scene.isCutOff = true;
    const { record } = task({ runs: [run(1, "succeeded")] });
    for (const id of [FIRST, NEXT]) equal(await scene.offer(ANN, id, { record }), undefined);
    for (const id of [FIRST, NEXT]) scene.keeper.resultUpdates.recordDownload(id);
    await until("Ann's own download", () => fetchedRun(recordOf(scene, NEXT)) !== undefined);
    equal(fetchedRun(recordOf(scene, FIRST)), undefined);
  }));

Deno.test("a removed member's batch is cancelled in one write, and other jobs are not", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    scene.isCutOff = true;
    const batch = [1, 2, 3].map((number) => taskIdIn(FIRST, number));
    for (const id of batch) equal(await scene.offer(ANN, id), undefined);
    equal(await scene.offer(BOB, NEXT), undefined);
    // Each write to a journal starts with an empty line.
    const writes = () =>
      Deno.readTextFileSync(join(folder, "tasks", `${FIRST}.jsonl`)).split("\n\n").length;
    const before = writes();
    scene.keeper.cancelRevoked(({ client_id }) => client_id === ANN.peerId);
    equal(writes() - before, 1);
    const requests = [...batch, NEXT].map((id) => recordOf(scene, id).request);
    deepEqual(requests, ["cancel", "cancel", "cancel", undefined]);
  }));

Deno.test("a removed member's partly submitted batch ends without its other tasks", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    scene.isCutOff = true;
    const arrived = [1, 2].map((number) => taskIdIn(FIRST, number));
    for (const id of arrived) equal(await scene.offer(ANN, id, { count: 5 }), undefined);
    scene.keeper.cancelRevoked(({ client_id }) => client_id === ANN.peerId);
    equal(recordOf(scene, taskIdIn(FIRST, 1)).job_withdrawn, 3);
    deepEqual(scene.finished.map(({ info }) => info.id), arrived);
  }));

Deno.test("a client gets only the records of the jobs that it knows", () =>
  withFolder(async (folder) => {
    await using scene = await KeeperScene.open(folder);
    for (const id of [FIRST, NEXT]) equal(await scene.offer(ANN, id), undefined);
    const { client, worker: { link } } = await linkedPeers(ANN);
    const hello = await eventually("the handshake", () => link.hello);
    const query = { type: "task_query", jobs: "all", query: 1 } as const;
    scene.keeper.exchange.hear(link, hello, { ...query, known: [FIRST] });
    await until("the answer", () => client.types.includes("task_synced"));
    client.link.close("The request has ended");
    const news = client.heard.flatMap((one) => one.type === "task_news" ? one.tasks : []);
    const described = new Map(news.map(({ id, info }) => [id, info?.id]));
    deepEqual(described, new Map([[FIRST, undefined], [NEXT, NEXT]]));
  }));
