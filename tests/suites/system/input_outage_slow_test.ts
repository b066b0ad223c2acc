/** Tests batches whose inputs are temporarily unavailable, have changed, or fit no worker. */

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onLaptop, said } from "./harness/failover_scene.ts";
import { MODEL_BYTES, trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test("a batch waits for its share, and only a video that has changed fails", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["a.mp4", "b.mp4", "c.mp4", "d.mp4"], 30);
    const share = dirname(scene.videos[0] ?? "");
    const mount = ["--mount", `lab=${share}`];
    await stage.worker("box", [...scene.trainer, ...mount]);
    const track = onLaptop(
      stage,
      "track",
      share,
      "--model",
      scene.model,
      "--output",
      stage.results,
      ...mount,
    );
    const isKept = () => track.lines.filter(({ event }) => event === "handed_over").length >= 4;
    await eventually("the handover", () => isKept() || undefined, HANG_MS);
    const jobId = String((await said(track, "handed_over"))["job_id"]).replace(/t\d+$/, "");
    await Deno.rename(share, `${share}.away`);
    await eventually("`why` to name the share", async () => {
      const { stdout } = await endsWith(onLaptop(stage, "why", jobId), 0);
      return /the mount lab no longer exists/.test(stdout) || undefined;
    }, HANG_MS);
    await Deno.writeTextFile(join(`${share}.away`, "d.mp4"), "recorded again");
    await Deno.rename(`${share}.away`, share);
    const { stdout } = await endsWith(track, 1, HANG_MS);
    assert.match(stdout, /d\.mp4 has changed/);
    assert.deepEqual([...new Set(await scene.predictedOn())].toSorted(), [
      "a.mp4",
      "b.mp4",
      "c.mp4",
    ]);
    const saved = (await Array.fromAsync(Deno.readDir(stage.results))).map(({ name }) => name);
    assert.deepEqual(
      saved.filter((name) => name.endsWith(".slp")).toSorted(),
      ["a", "b", "c"].map((name) => `${name}.predictions.slp`),
    );
  }));

Deno.test("a video that no worker takes fails with the reason, and its batch ends", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["a.mp4", "huge.mp4", "z.mp4"], 1);
    await Deno.writeFile(scene.videos[1] ?? "", new Uint8Array(10 * MODEL_BYTES));
    const trainer = [...scene.trainer, "--inputs-max", "1MB"];
    await stage.workers([{ name: "one", trainer }, { name: "two", trainer }]);
    const track = onLaptop(stage, "track", ...scene.videos, "--model", scene.model);
    const { stdout } = await endsWith(track, 1, HANG_MS);
    assert.match(stdout, /huge\.mp4.*too large for this worker/);
    assert.deepEqual((await scene.predictedOn()).toSorted(), ["a.mp4", "z.mp4"]);
  }));

Deno.test("a queued job runs on the submitted labels, although they are saved again on the mount", () =>
  onStage("auto", async (stage) => {
    const share = join(stage.folder, "share");
    const labels = join(share, "mice.pkg.slp");
    const mount = ["--mount", `lab=${share}`];
    await Deno.mkdir(share);
    await Deno.copyFile(await stage.package(), labels);
    await stage.worker("box", ["--runner", "demo", ...mount]);
    const train = (epochs: string) =>
      onLaptop(stage, "train", labels, "--runner", "demo", "--epochs", epochs, ...mount);
    const running = String((await said(train("9000"), "started"))["job_id"]);
    const queued = train("1");
    await said(queued, "handed_over");
    await Deno.writeTextFile(labels, "half saved");
    await endsWith(onLaptop(stage, "cancel", running), 0);
    await endsWith(queued, 0);
  }));
