/** Tests batches of videos: distribution over workers, failures, interruption and `--resume`. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { TaskStore } from "../../../lib/keeper/task_store.ts";
import { parentJobId } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { HANG_MS } from "./harness/condition.ts";
import { MODEL_BYTES, trackerScene, VIDEO_BYTES } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

/** The names `trial1.mp4` and so on. */
function trials(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `trial${index + 1}.mp4`);
}

function resultNames(video: string): string[] {
  return ["", ".provenance.json"].map((end) => video.replace("mp4", `predictions.slp${end}`));
}

function track({ lab }: Stage, what: string, model: string, more: readonly string[]): Program {
  return lab.start(["track", what, "--model", model, "--json", "--reattach", "1", ...more]);
}

async function namesIn(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
}

Deno.test("e2e: seven videos are spread over three workers, one is killed, one video is broken", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, [...trials(6), "broken.mp4"], 20);
    const { model, trainer } = scene;
    const workers = await stage.workers(
      ["gpu-a", "gpu-b", "gpu-c"].map((name) => ({ name, trainer })),
    );
    const videos = join(stage.folder, "videos");
    const batch = track(stage, videos, model, ["--failover-after", "2"]);
    const isStarted = ({ event, video }: Line) =>
      event === "started" && String(video).endsWith("trial3.mp4");
    await batch.line(isStarted, "that the third video is predicted on", HANG_MS);
    const killed = batch.lines.findLast(({ event, video }) =>
      event === "worker_chosen" && String(video).endsWith("trial3.mp4")
    )?.["worker"];
    const victim = workers.find(({ peerId }) => JSON.stringify(killed).includes(peerId));
    assert.ok(victim !== undefined);
    victim.program.signal("SIGKILL");

    const { stderr } = await endsWith(batch, 1, HANG_MS);
    assert.match(
      stderr,
      /failed for .*broken\.mp4\. To retry, .* --resume, or .*rerun job-\w+ --failed/,
    );
    const names = await namesIn(join(videos, "predictions"));
    assert.deepEqual(names, trials(6).flatMap(resultNames));
    const predicted = batch.lines.filter(({ event }) => event === "predicted");
    assert.deepEqual(
      predicted.map(({ animals, frames }) => [animals, frames]),
      trials(6).map(() => [3, 3]),
    );
    assert.equal(new Set(predicted.map(({ worker }) => worker)).size >= 2, true);
    const unnamed = batch.lines.filter(({ video }) => video === undefined);
    assert.deepEqual(unnamed.map(({ event }) => event), ["submitted", "stored", "error"]);

    // The laptop uploads the model to one keeper, and to a second only if the first is killed. No
    // other upload is larger than a video.
    const sent = batch.lines.filter(({ event, bytes, bytes_max: max }) =>
      event === "uploaded" && bytes === max && Number(max) > MODEL_BYTES
    );
    assert.ok(sent.length === 1 || sent.length === 2, JSON.stringify(sent));
    const others = batch.lines.filter(({ event, bytes_max: max }) =>
      event === "uploaded" && Number(max) <= MODEL_BYTES
    );
    assert.ok(others.every(({ bytes_max: max }) => Number(max) <= VIDEO_BYTES));
  }));

Deno.test("e2e: after Ctrl-C, --resume tracks only the missing videos", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, trials(5), 15);
    const { model, trainer } = scene;
    await stage.workers(["gpu-a", "gpu-b"].map((name) => ({ name, trainer })));
    const videos = join(stage.folder, "videos");
    const output = ["--output", join(stage.folder, "out")];
    const first = track(stage, videos, model, output);
    await first.line(({ event }) => event === "predicted", "its first predictions", HANG_MS);
    const isFourth = ({ event, video }: Line) =>
      event === "started" && String(video).endsWith("trial4.mp4");
    await first.line(isFourth, "that the fourth video is predicted on", HANG_MS);
    first.signal("SIGINT");
    const { stderr, stdout } = await endsWith(first, 130, HANG_MS);
    assert.match(
      stderr,
      /of 5 videos tracked; [1-4] still running on workers, and [0-2] not yet started/,
    );
    assert.match(stderr, /the same command with --resume/);
    assert.match(stdout, /"event":"detached","video":".*trial4\.mp4"/);

    const again = await endsWith(track(stage, videos, model, output), 2, HANG_MS);
    assert.match(again.stderr, /Add --resume/);

    const second = track(stage, videos, model, [...output, "--resume"]);
    const last = (await endsWith(second, 0, HANG_MS)).stdout.trimEnd().split("\n").at(-1);
    const { earlier_job_id: earlier, ...summary } = JSON.parse(last ?? "");
    assert.equal(earlier === undefined, second.lines.some(({ event }) => event === "submitted"));
    assert.deepEqual(summary, {
      event: "done",
      ok: true,
      videos: 5,
      animals: 15,
      frames: 15,
      animals_per_frame: 1,
      animals_per_frame_max: 1,
      tracks: 0,
      missing_parts: [],
    });
    assert.deepEqual((await scene.predictedOn()).toSorted(), trials(5));
    assert.deepEqual(
      await namesIn(join(stage.folder, "out")),
      trials(5).flatMap(resultNames),
    );
  }));

Deno.test("e2e: Ctrl-C during the submission tells the keeper the batch's real size", () =>
  onStage("auto", async (stage) => {
    const { model, trainer, hold } = await trackerScene(stage, trials(2), 1);
    await Deno.writeTextFile(hold, "");
    // This sparse file takes many minutes to hash, so it is never submitted.
    await Deno.truncate(join(stage.folder, "videos", "trial2.mp4"), 2 ** 40);
    const { peerId } = await stage.worker("gpu", trainer);
    const batch = track(stage, join(stage.folder, "videos"), model, ["--detach"]);
    const held = await batch.line(({ event }) => event === "handed_over", "a handover", HANG_MS);
    batch.signal("SIGINT");
    await endsWith(batch, 130);

    const journal = new TaskStore(join(stage.folder, "home", "workers", peerId), SILENT_LOG);
    const tasks = journal.read(parentJobId(jobIdSchema.parse(held["job_id"])));
    assert.deepEqual(tasks.map(({ info, record }) => [info.count, record.job_size]), [[2, 1]]);
  }));

Deno.test("e2e: a colleague's job waits for one video of a batch, not for all", () =>
  onStage("auto", async (stage) => {
    const { model, trainer } = await trackerScene(stage, trials(40), 30);
    await stage.worker("gpu", trainer);
    const batch = track(stage, join(stage.folder, "videos"), model, []);
    const isStart = ({ event }: Line) => event === "started";
    await batch.line(isStart, "that the first video is predicted on", HANG_MS);
    const clip = join(stage.folder, "clip.mp4");
    await Deno.writeTextFile(clip, "of a colleague");
    const single = track(stage, clip, model, ["--output", join(stage.folder, "clip")]);
    const place = await single.line(({ event }) => event === "waiting", "that it waits", HANG_MS);
    assert.ok(Number(place["position"]) <= 2, JSON.stringify(place));
    const heard = batch.lines.length;
    await single.line(isStart, "that it is predicted on", HANG_MS);
    assert.ok(batch.lines.slice(heard).filter(isStart).length <= 1);
    await endsWith(single, 0, HANG_MS);
    batch.signal("SIGINT");
    await endsWith(batch, 130, HANG_MS);
  }));

Deno.test("e2e: an incomplete batch is reported as such, and a half-saved video resumes", () =>
  onStage("auto", async (stage) => {
    const { model, trainer, predictedOn } = await trackerScene(stage, trials(2), 1);
    await stage.worker("gpu", trainer);
    const videos = join(stage.folder, "videos");
    await Deno.writeFile(
      join(videos, "unusable.slp"),
      (await Deno.readFile(await stage.package())).slice(0, 500),
    );
    const files = [...trials(2), "unusable.slp"].map((name) => join(videos, name));
    const batch = stage.lab.start(["track", ...files, "--model", model, "--json"]);
    await endsWith(batch, 3, HANG_MS);
    const id = String(batch.lines.find(({ event }) => event === "submitted")?.["job_id"]);
    const out = join(stage.folder, "out");
    const home = join(stage.folder, "desktop");
    const other = stage.lab.start(["results", id, "--output", out], { SLEAP_RTC_HOME: home });
    const { stderr } = await endsWith(other, 1, HANG_MS);
    assert.match(stderr, /video 3 of 3: It has not been submitted/);
    assert.deepEqual(await namesIn(out), trials(2).flatMap(resultNames));

    // The other computer's download does not make this one track a video again.
    for (const name of resultNames("trial1.mp4")) {
      await Deno.remove(join(videos, "predictions", name));
    }
    // Simulate a command that exited between downloading a result and moving it into place.
    const stem = join(videos, "predictions", "trial2.predictions");
    await Deno.mkdir(stem);
    await Deno.rename(`${stem}.slp`, join(stem, "predictions.slp"));
    await endsWith(
      stage.lab.start(["track", ...files.slice(0, 2), "--model", model, "--resume"]),
      0,
      HANG_MS,
    );
    assert.deepEqual(await namesIn(join(videos, "predictions")), trials(2).flatMap(resultNames));
    assert.deepEqual((await predictedOn()).toSorted(), trials(2));
  }));
