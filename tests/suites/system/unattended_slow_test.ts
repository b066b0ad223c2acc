/**
 * Tests unattended jobs: `--detach`, `--notify`, `jobs --watch`, and shell completion of job IDs.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { backgroundEnds, backgroundPids } from "./harness/background.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { webhook } from "./harness/webhook.ts";

Deno.test("e2e: detached jobs run, queue, download their results and notify", () =>
  onStage("auto", async (stage) => {
    await using hook = webhook();
    const { posts } = hook;
    await stage.worker("gpu-box", await slowTrainer(stage));
    const labels = await stage.package();
    const release = await holdTrainings(stage);
    const said = async (...args: string[]) =>
      (await endsWith(stage.lab.start(args), 0)).stdout.trim();
    const detach = async (run: string, ...more: string[]) =>
      await said(
        "train",
        labels,
        ...await slowTraining(stage, 1, run),
        "--detach",
        `--notify=${hook.url}`,
        ...more,
      );
    const watch = stage.lab.start(["jobs", "--watch", "--json"]);
    const listed = (job: string, standing: string) =>
      watch.line(
        (line) => JSON.stringify(line).includes(`"${job}","standing":"${standing}"`),
        standing,
        HANG_MS,
      );
    const posted = (job: string) =>
      eventually("a post", () => posts.find(({ job_id }) => job_id === job), HANG_MS);

    const first = await detach(
      "good",
      "--notify",
      'cp "$SLEAP_RTC_RESULTS/best.ckpt" "$SLEAP_RTC_STATUS.ckpt"',
    );
    await listed(first, "running");
    const second = JSON.parse((await detach("fail", "--json")).split("\n").at(-1) ?? "");
    equal(second.standing, "waiting");
    deepEqual([second.tasks, second.safe, second.replicated, second.reason], [1, 1, 0, null]);
    await listed(second.job_id, "waiting");
    deepEqual(backgroundPids(stage), [second.pid]);
    // After 2 s without the room's answer, the names come from the local records, in another order.
    const completions = await said("completion", "bash", "cancel", "job-");
    deepEqual(completions.split("\n").sort(), [first, second.job_id].sort());
    equal(await said("completion", "bash", "train", "--worker", "g"), "gpu-box");

    const third = await detach("unwanted");
    await said("cancel", third);
    equal((await posted(third)).status, "cancelled");

    await release();
    equal((await posted(first)).status, "done");
    await eventually(
      "the command",
      () => existsSync(join(stage.folder, "done.ckpt")) || undefined,
      HANG_MS,
    );
    match((await posted(second.job_id)).text, /failed: .*CUDA out of memory/);
    ok((await Deno.readTextFile(second.log)).includes("CUDA out of memory"));
    await listed(first, "done");
    Deno.kill(watch.pid, "SIGINT");
    await endsWith(watch, 0);
  }));

Deno.test("e2e: a detached batch outlasts its background process and the server, and yields to follow", () =>
  onStage("auto", async (stage) => {
    await using hook = webhook();
    const names = ["a", "b", "c", "d", "e", "f"];
    const scene = await trackerScene(stage, names.map((name) => `${name}.mp4`), 5);
    await Deno.writeTextFile(scene.hold, "");
    await stage.workers(["gpu-a", "gpu-b"].map((name) => ({ name, trainer: scene.trainer })));
    const videos = join(stage.folder, "videos");
    const track = ["track", videos, "--model", scene.model, "--detach", "--notify", hook.url];
    const { stdout, stderr } = await endsWith(stage.lab.start([...track, "--verbose"]), 0);
    match(stdout, /^job-[a-z0-9]+\n$/);
    match(stderr, /You can switch this computer off\.\nStored on gpu-a, gpu-b\. There is a second/);
    const folder = join(stage.folder, "home", "background");
    const downloads = () => readdirSync(folder).filter((name) => name.endsWith(".json"));
    deepEqual(downloads().map((name) => statSync(join(folder, name)).mode & 0o777), [0o600]);

    await stage.lab.killServer();
    for (const pid of backgroundPids(stage)) Deno.kill(pid, "SIGKILL");
    await eventually("a post", () => hook.posts[0], HANG_MS);
    await stage.lab.start(["jobs"]).exited(HANG_MS);
    equal(backgroundPids(stage).length, 1);
    await stage.lab.restartServer();
    const follow = stage.lab.start(["follow", stdout.trim()]);
    await Deno.remove(scene.hold);
    await endsWith(follow, 0);

    await backgroundEnds(stage);
    deepEqual(hook.posts.map(({ status }) => status), ["lost", "done"]);
    deepEqual(downloads(), []);
    deepEqual(
      readdirSync(join(videos, "predictions")).filter((name) => !name.endsWith(".json")).toSorted(),
      names.map((name) => `${name}.predictions.slp`),
    );
    equal((await scene.predictedOn()).length, names.length);
  }));
