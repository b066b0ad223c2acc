/** Tests worker folders, jobs and records that have the short peer IDs of protocol 1. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { currentPeerId, haveOneKey } from "../../lib/protocol/name/identity.ts";
import { peerIdSchema } from "../../lib/protocol/name/name.ts";
import { workersNamed } from "../../lib/protocol/name/peer_name.ts";
import { adoptOldFolder, holdWorkerFolder } from "../../lib/worker/worker_folder.ts";
import { withFolder } from "../support/condition.ts";
import { jobServiceTests, ONE, OTHER as BOB, WRITES } from "./jobs/job_service_scene.ts";
import { storedJobs, storeJob } from "./jobs/stored_job.ts";

const OLD = peerIdSchema.parse("box-abcdefghij");
const NEW = peerIdSchema.parse("box-abcdefghijklmnopqrst");
const TWIN = peerIdSchema.parse("box-abcdefghijzzzzzzzzzz");
const OTHER = peerIdSchema.parse("box-zzzzzzzzzzabcdefghij");

Deno.test("upgrade: a short id means the one worker whose id continues it", () => {
  deepEqual(workersNamed(OLD, [OTHER, NEW]), [NEW]);
  equal(currentPeerId(OLD, [{ peer_id: OTHER }, { peer_id: NEW }]), NEW);
  equal(currentPeerId(OLD, [{ peer_id: TWIN }, { peer_id: NEW }]), OLD);
  deepEqual([haveOneKey(OLD, NEW), haveOneKey(NEW, OLD)], [true, true]);
  deepEqual([haveOneKey(OLD, OTHER), haveOneKey(NEW, TWIN)], [false, false]);
});

Deno.test("upgrade: a stopped worker's old folder is merged into its new one", () =>
  withFolder(async (workers) => {
    const old = join(workers, OLD);
    const path = join(workers, NEW);
    storeJob(old, "job-earlier0");
    storeJob(path, "job-later000");
    await Deno.mkdir(join(old, "cache"));
    await Deno.writeTextFile(join(old, "cache", "input"), "frames");
    using _held = await holdWorkerFolder(path, 0);
    {
      using _running = await holdWorkerFolder(old, 0);
      await rejects(adoptOldFolder(path, NEW, SILENT_LOG), { kind: "no_place" });
    }
    for (let start = 0; start < 2; start++) await adoptOldFolder(path, NEW, SILENT_LOG);
    for (const folder of [path, old]) {
      deepEqual(storedJobs(folder), ["job-earlier0", "job-later000"]);
    }
    equal(await Deno.readTextFile(join(path, "cache", "input")), "frames");
  }));

jobServiceTests("upgrade")(
  "a job stored under a short id is its owner's alone",
  WRITES,
  async (lab) => {
    const client = await lab.client(BOB);
    const job = storeJob(join(lab.folder, "worker"), ONE);
    for (
      const [client_id, answer] of [[OLD, "job_refused"], [
        client.self.peerId.slice(0, -10),
        "job_following",
      ]] as const
    ) {
      await Deno.writeTextFile(join(job.path, "job.json"), JSON.stringify({ client_id }));
      client.follow(ONE, 0);
      equal((await client.next(answer)).job_id, ONE);
    }
  },
);
