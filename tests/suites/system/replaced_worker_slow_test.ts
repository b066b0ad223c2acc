/** Tests that a room keeps working when some workers are permanently gone or unreachable. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { LoadTally } from "../../../lib/load/load_tally.ts";
import { LoadWorker } from "../../../lib/load/load_worker.ts";
import { decodeJson } from "../../../lib/protocol/decoding/decode.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { discover, failed, trained } from "./harness/training_outcome.ts";
import { MeshRoom } from "./mesh/mesh_room.ts";
import { loseOthers } from "./mesh/process_fault.ts";

/** The others must not wait a minute for the unresponsive worker. */
const ELECTED_MS_MAX = 30_000;

const forgottenSchema = z.object({
  forgotten: z.array(z.string()),
  admin_peer_id: z.string().nullable(),
  stale: z.boolean(),
});

Deno.test("e2e: a room recovers after two of three workers are replaced under other names", () =>
  onStage("auto", async (stage) => {
    const trainer = await slowTrainer(stage);
    const [first, second, left] = await stage.workers([
      { name: "gpu-a" },
      { name: "gpu-b" },
      { name: "gpu-c", trainer },
    ]);
    assert.ok(first !== undefined && second !== undefined && left !== undefined);
    await stage.lab.meshed([first, second, left], HANG_MS);
    const room = new MeshRoom(stage.lab);
    await loseOthers(room, "SIGKILL");
    await stage.lab.addWorkers([{ name: "gpu-d", gpuMemoryMb: 8_000 }]);

    // Jobs for the surviving worker still queue and run in turn.
    const file = await stage.package();
    const run = async (name: string, epochs: number) =>
      stage.lab.start([
        ...["train", file, "--json", "--worker", "gpu-c", "--output", join(stage.folder, name)],
        ...await slowTraining(stage, epochs, name),
      ]);
    const running = await run("first", 150);
    await running.line(({ event }) => event === "started", "that the first one runs", HANG_MS);
    const waiting = await run("second", 3);
    await waiting.line(({ event }) => event === "waiting", "that the second one waits", HANG_MS);
    trained(await endsWith(running, 0));
    trained(await endsWith(waiting, 0));

    const alive = stage.lab.start(["room", "forget", "gpu-a", "gpu-c", "--json"]);
    assert.match(failed(await endsWith(alive, 6)).message, /gpu-c is still online \(last seen/);
    const gone = stage.lab.start(["room", "forget", "gpu-a", "gpu-b", "--json"]);
    const told = decodeJson((await endsWith(gone, 0)).stdout, forgottenSchema);
    assert.ok(told.ok);
    assert.deepEqual(told.value, {
      forgotten: [first.peerId, second.peerId],
      admin_peer_id: left.peerId,
      stale: false,
    });
  }));

Deno.test("e2e: an unresponsive first worker does not prevent the others from electing an admin", () =>
  onStage("auto", async (stage) => {
    const mute = new LoadWorker(stage.lab.room, new LoadTally(), SILENT_LOG);
    await mute.join();
    try {
      const [best] = await stage.lab.addWorkers([
        { name: "gpu-a", gpuMemoryMb: 16_000 },
        { name: "gpu-b", gpuMemoryMb: 8_000 },
      ]);
      const found = await eventually(
        "a room that has an admin",
        async () => {
          const room = await discover(stage);
          return room.admin_peer_id === null ? undefined : room;
        },
        ELECTED_MS_MAX,
      );
      assert.deepEqual([found.admin_peer_id, found.stale], [best?.peerId, false]);
    } finally {
      await mute.stop();
    }
  }));
