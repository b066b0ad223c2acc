/** Tests that predictions keep their options after losing their worker. */

import { equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { killMachine, onLaptop, said } from "./harness/failover_scene.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { discover } from "./harness/training_outcome.ts";

/** Workers `a` and `b`, and two videos that take `frames` tenths of a second each. */
async function scene(stage: Stage, frames: number) {
  const { model, trainer } = await trackerScene(stage, ["1.mp4", "2.mp4"], frames);
  const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
  return {
    /** Kills the worker of the first video that `command` has started. */
    killWorkerOf({ lines }: Program) {
      const started = lines.find(({ event }) => event === "started");
      const chosen = lines.findLast(({ event, video }) =>
        event === "worker_chosen" && video === started?.["video"]
      );
      const worker = workers.find(({ peerId }) => JSON.stringify(chosen).includes(peerId));
      ok(worker);
      killMachine(stage, worker);
    },
    async track(what: string, ...options: string[]) {
      const args = [join(stage.folder, what), "--model", model, "--reattach=1", ...options];
      const command = onLaptop(stage, "track", ...args);
      await said(command, "started");
      return command;
    },
  };
}

Deno.test("a restarted `track` still asks for its --time", () =>
  onStage("auto", async (stage) => {
    const { track, killWorkerOf } = await scene(stage, 3_000);
    await track("videos/1.mp4", "--worker=b");
    killWorkerOf(await track("videos/2.mp4", "--time=2h", "--failover-after=2"));
    await eventually("the next run", async () => (await discover(stage)).waiting, HANG_MS);
    match(JSON.stringify((await discover(stage)).waiting), /"duration_ms":7200000/);
  }));

Deno.test("a batch with --no-failover sends no video twice", () =>
  onStage("auto", async (stage) => {
    const { track, killWorkerOf } = await scene(stage, 30);
    const batch = await track("videos", "--no-failover");
    killWorkerOf(batch);
    await batch.exited(HANG_MS);
    equal(batch.lines.filter(({ event }) => event === "started").length, 2);
    match(batch.text.stderr, /Tracking failed for .*1\.mp4/);
  }));

Deno.test("a batch with --failover-after waits that long, then sends the video again", () =>
  onStage("auto", async (stage) => {
    const { track, killWorkerOf } = await scene(stage, 30);
    const batch = await track("videos", "--failover-after=4");
    killWorkerOf(batch);
    equal((await said(batch, "worker_lost"))["left_ms"], 4_000);
    await endsWith(batch, 0, HANG_MS);
  }));
