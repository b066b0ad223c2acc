/** A keeper's copies across restarts, long waits and failed writes. */

import { deepEqual, equal, fail } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { DAY_MS } from "../../../lib/base/time.ts";
import { JobCopy } from "../../../lib/client/failover/job_copy.ts";
import { WorkerKeeper } from "../../../lib/client/failover/worker_keeper.ts";
import { claimLine, CLAIMS, tagOf } from "../../../lib/protocol/job/run_claim.ts";
import type { CopyHost } from "../../../lib/runtime/failover/copy_client.ts";
import { ADA, BOB, INPUTS, ONE } from "../../job/slot/slot_scene.ts";
import { MOVING_SPEC } from "../../protocol/job/mandate_scene.ts";
import { eventually, withFolder } from "../../runtime/condition.ts";
import { backdate } from "../../runtime/jobs/stored_job.ts";

const RUN = { number: 1, tag: tagOf(ADA) };

/** Opens a keeper without a network, on a copy that last changed `days` ago. */
async function openKeeper(folder: string, days: number) {
  const copy = join(folder, "copies", ONE);
  const file = join(copy, "copy.json");
  const memory = { run: RUN, is_done: false };
  const saved_at_ms = Date.now() - days * DAY_MS;
  const { facts } = new JobCopy(copy, { spec: MOVING_SPEC, inputs: INPUTS, memory, saved_at_ms });
  await Deno.mkdir(copy, { recursive: true });
  await Deno.writeTextFile(file, JSON.stringify(facts));
  const logged: string[] = [];
  const host: CopyHost = {
    self: BOB,
    folder,
    iceServers: [],
    log: { write: (_level, message) => void logged.push(message) },
    get room() {
      return fail();
    },
    get identity() {
      return fail();
    },
    get backend() {
      return fail();
    },
    get cache() {
      return fail();
    },
    get mounts() {
      return fail();
    },
  };
  const waitsForOwner = async () => (await JobCopy.load(copy))?.facts.memory?.is_done;
  return { keeper: await WorkerKeeper.open(host), file, logged, waitsForOwner };
}

for (const [awayDays, expected] of [[0, false], [2, true]] as const) {
  Deno.test(`keeper: a month-old checkpoint survives a restart after ${awayDays} days away`, () =>
    withFolder(async (folder) => {
      const alive = join(folder, "keeper_alive");
      const { keeper: earlier } = await openKeeper(folder, 0);
      earlier.step([]);
      await eventually("the keeper's heartbeat", () => existsSync(alive) || undefined);
      await earlier.stop();
      backdate(alive, awayDays);
      const { keeper, waitsForOwner } = await openKeeper(folder, 30);
      keeper.step([]);
      await keeper.stop();
      deepEqual([keeper.claims.length, await waitsForOwner()], [1, expected]);
    }));
}

Deno.test("keeper: a copy expires after 90 days, with a log line", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "keeper_alive"), "");
    const { keeper, file, logged } = await openKeeper(folder, 91);
    keeper.step([]);
    await eventually("the copy's removal", () => !existsSync(file) || undefined);
    await keeper.stop();
    deepEqual(logged, [`Removing the expired backup of ${ONE}`]);
  }));

Deno.test("keeper: a failed state write is retried", () =>
  withFolder(async (folder) => {
    const { keeper, file, logged, waitsForOwner } = await openKeeper(folder, 0);
    await Deno.remove(file);
    await Deno.mkdir(file);
    const claim = { jobId: ONE, state: "done", run: RUN, keeper: "" } as const;
    const properties = { [CLAIMS]: [claimLine(ADA, claim, MOVING_SPEC.run.mandate)] };
    keeper.step([{
      peer_id: ADA,
      alive: true,
      status: "available",
      metadata: { tags: [], properties },
    }]);
    await eventually("the failed write", () => logged[0]);
    await Deno.remove(file);
    await eventually("the second write", () => existsSync(file) || undefined);
    await keeper.stop();
    equal(await waitsForOwner(), true);
  }));
