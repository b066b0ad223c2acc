/** Runs a server whose data folder is on a share. It needs the `sqlite3` command. */

import { equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { RENEWAL_MS } from "../../../lib/base/claim_decision.ts";
import { EXIT } from "../../../lib/cli/terminal/exit_code.ts";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { createRoom } from "../../../lib/remote/room/room_api.ts";
import { HANG_MS, waitFor } from "../system/harness/condition.ts";
import { endsWith } from "../system/harness/stage.ts";
import {
  type Cluster,
  clusterTest,
  eventOf,
  formsWithShippedRuntime,
  type Node,
  setupsWith,
} from "./cluster.ts";

const MANUAL = new URL("../../../docs/server_deployment.md", import.meta.url);

function serve(cluster: Cluster, node: Node): Program {
  const data = `--data=${cluster.share.mountPoint}`;
  return cluster.start(node, ["signal", "--json", "--host=127.0.0.1", "--port=0", data]);
}

async function statusOf(url: string): Promise<number> {
  const response = await fetch(url, { signal: AbortSignal.timeout(HANG_MS) });
  await response.body?.cancel();
  return response.status;
}

function readiness(url: string, status: number): Promise<void> {
  return waitFor(`${status} from /ready`, async () => await statusOf(`${url}/ready`) === status);
}

/** Runs the manual's command, and returns the number of rooms in the backup. */
async function backUp(cluster: Cluster, node: Node): Promise<number> {
  const { stage, share } = cluster;
  const [command] = /^sqlite3 .*/m.exec(await Deno.readTextFile(MANUAL)) ?? [];
  ok(command);
  const script = `cd ${share.mountPoint}
    ${command.replace("/backups", stage.folder)}
    sqlite3 ${join(stage.folder, "signaling.sqlite")} "SELECT count(*) FROM rooms"`;
  return Number((await endsWith(cluster.start(node, ["-ec", script], "sh"), 0)).stdout);
}

for (const setup of setupsWith(["shared", "node-local"])) {
  clusterTest("a server outlasts backups and errors", setup, async (cluster) => {
    const { share } = cluster;
    const login1 = await cluster.node("login1");
    const login2 = await cluster.node("login2");
    const server = serve(cluster, login1);
    const url = String((await eventOf(server, "ready"))["url"]);
    await createRoom(url, {});
    await cluster.assertNothingMapped(server.pid);
    equal(await backUp(cluster, login2), 1);
    match(
      (await endsWith(serve(cluster, login2), EXIT.usage)).stderr,
      /server on login1 is using/,
    );

    for (const error of ["EIO", "ESTALE"] as const) {
      await share.fail(error);
      await rejects(createRoom(url, {}));
      equal(await statusOf(`${url}/ready`), 503);
      await share.recover();
      await readiness(url, 200);
    }

    await createRoom(url, {});
    equal(await backUp(cluster, login1), 2);
    equal((await server.end(HANG_MS)).code, EXIT.ok);
    await eventOf(serve(cluster, login2), "ready");
  });
}

for (const setup of setupsWith(["missing"])) {
  clusterTest("a server names the cause", setup, async (cluster) => {
    const { stderr } = await endsWith(serve(cluster, await cluster.node("login1")), EXIT.usage);
    match(stderr, /its file system has no locks/);
  });
}

for (const form of formsWithShippedRuntime()) {
  clusterTest("a server outlasts a hang", { form, locks: "node-local" }, async (cluster) => {
    const server = serve(cluster, await cluster.node("login1"));
    const url = String((await eventOf(server, "ready"))["url"]);
    await cluster.share.hang();
    await readiness(url, 503);
    // The renewal of its claim must hang too.
    await sleep(RENEWAL_MS);
    equal(await statusOf(`${url}/health`), 200);
    await cluster.share.recover();
    await readiness(url, 200);
    await createRoom(url, {});
  });
}
