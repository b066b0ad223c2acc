/**
 * Tests unattended jobs: `--detach`, `--notify`, `jobs --watch`, and shell completion of job IDs.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync, globSync, readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import { type JobNotification, notificationSchema } from "../../../lib/net/notification/webhook.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { configFor } from "./harness/models.ts";
import { processesOf } from "./harness/process_table.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

function webhook(): AsyncDisposable & { url: string; posts: JobNotification[] } {
  const posts: JobNotification[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    posts.push(notificationSchema.parse(await request.json()));
    return new Response();
  });
  const url = `http://127.0.0.1:${server.addr.port}/secret-path`;
  return { url, posts, [Symbol.asyncDispose]: () => server.shutdown() };
}

function backgroundEnds(stage: Stage): Promise<true> {
  const isOver = () => backgroundPids(stage).length === 0 || undefined;
  return eventually("the end of the background process", isOver, HANG_MS);
}

function backgroundPids({ folder }: Stage): number[] {
  return processesOf(folder).filter(({ command }) => / background (?!--relay)/.test(command))
    .map(({ pid }) => pid);
}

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

Deno.test("e2e: the lab's webhook fires once for another worker's job while the laptop is off", () =>
  onStage("auto", async (stage) => {
    await using hook = webhook();
    await stage.worker("trains", await slowTrainer(stage));
    // Two workers of one machine, which share their settings.
    const posters = ["posts-a", "posts-b"].map((name) =>
      stage.lab.start(["worker", "--json", "--runner", "demo", "--name", name], {
        SLEAP_RTC_WEBHOOK: hook.url,
      })
    );
    for (const one of posters) await one.line(({ event }) => event === "ready", "ready", HANG_MS);
    const release = await holdTrainings(stage);
    const laptop = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
    const train = ["train", await stage.package(), ...await slowTraining(stage, 1), "--detach"];
    const jobId = (await endsWith(stage.lab.start(train, laptop), 0)).stdout.trim();
    for (const { pid } of processesOf(laptop.SLEAP_RTC_HOME)) Deno.kill(pid, "SIGKILL");
    await release();
    await eventually("a post", () => hook.posts[0], HANG_MS);

    // The restarted background process finds that another command has the results, and downloads
    // nothing.
    const output = ["--output", join(stage.folder, "elsewhere")];
    await endsWith(stage.lab.start(["results", jobId, ...output], laptop), 0);
    const listed = await endsWith(stage.lab.start(["jobs", "--json"], laptop), 0);
    match(listed.stdout, /"epochs":1,/);
    await backgroundEnds(stage);
    const logs = join(laptop.SLEAP_RTC_HOME, "logs");
    const log = await Deno.readTextFile(join(logs, readdirSync(logs)[0] ?? ""));
    match(log, /Done: the results of job-\w+ (were downloaded elsewhere|are in .*elsewhere)/);

    await Promise.all(posters.map((one) => one.end()));
    deepEqual(hook.posts.map(({ job_id, status }) => [job_id, status]), [[jobId, "done"]]);
    ok(posters.every(({ text }) => !JSON.stringify(text).includes("secret-path")));
  }));

Deno.test("e2e: the lab's webhook reports a batch that is cancelled before all of it is handed over", () =>
  onStage("auto", async (stage) => {
    await using hook = webhook();
    const scene = await trackerScene(stage, ["a.mp4", "huge.mp4"], 6_000);
    // The worker refuses to keep this video, and is too busy to refuse its run.
    await Deno.writeFile(scene.videos[1] ?? "", new Uint8Array(2_000_000));
    const worker = ["worker", "--json", ...scene.trainer, "--inputs-max", "1MB"];
    const poster = stage.lab.start(worker, { SLEAP_RTC_WEBHOOK: hook.url });
    await poster.line(({ event }) => event === "ready", "ready", HANG_MS);
    const run = async (computer: string, ...args: string[]) => {
      const command = stage.lab.start(args, { SLEAP_RTC_HOME: join(stage.folder, computer) });
      return (await endsWith(command, 0)).stdout.trim();
    };
    const jobId = await run("laptop", "track", ...scene.videos, "--model", scene.model, "--detach");
    await run("laptop", "cancel", jobId);

    await eventually("a post", () => hook.posts[0], HANG_MS);
    for (const computer of ["laptop", "desktop"]) {
      equal(JSON.parse(await run(computer, "why", jobId, "--json")).state, "cancelled", computer);
    }
    await backgroundEnds(stage);
    await poster.end();
    equal(hook.posts.length, 1);
    match(hook.posts[0]?.text ?? "", /cancelled: 0 of 2 videos tracked/);
  }));

Deno.test("e2e: a detached sweep delivers its runs after `stop`, and after `results` for its last run", () =>
  onStage("auto", async (stage) => {
    const trainer = [...await slowTrainer(stage), "--untried"];
    const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
    const release = await holdTrainings(stage);
    const laptop = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
    const run = async (...args: string[]) =>
      (await endsWith(stage.lab.start(args, laptop), 0)).stdout.trim();
    const train = ["train", await stage.package(), ...await slowTraining(stage, 1), "--detach"];
    const models = (folder: string) =>
      readdirSync(join(stage.folder, folder), { recursive: true }).map(String)
        .filter((path) => path.endsWith("best.ckpt")).length;

    const stopped = await run(...train, "--sweep", "batch-size=1,2,4", "--output", "stopped");
    const hasModel = ({ peerId }: LabWorker) => models(join("home", "workers", peerId)) > 0;
    await eventually("two trainings", () => workers.every(hasModel) || undefined, HANG_MS);
    await run("stop", stopped);
    await backgroundEnds(stage);
    equal(models("stopped"), 2);

    const whole = await run(...train, "--sweep", "batch-size=1,2", "--output", "whole");
    for (const { pid } of processesOf(laptop.SLEAP_RTC_HOME)) Deno.kill(pid, "SIGKILL");
    await release();
    await eventually("the second run's results", async () => {
      const results = stage.lab.start(["results", `${whole}t2`, "--output", "second"], laptop);
      return (await results.exited(HANG_MS)).success || undefined;
    }, HANG_MS);
    await run("jobs");
    await backgroundEnds(stage);
    deepEqual([models("second"), models("whole")], [1, 2]);
  }));

Deno.test("e2e: `stop` ends both models of a pair that trains on two workers, and delivers them", () =>
  onStage("auto", async (stage) => {
    const trainer = [...await slowTrainer(stage), "--untried"];
    const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
    await holdTrainings(stage);
    const laptop = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
    const configs: string[] = [];
    for (const head of ["centroid", "centered_instance"]) {
      const path = join(stage.folder, `${head}.yaml`);
      await Deno.writeTextFile(path, configFor(head, { epochs: 1, steps: 1 }));
      configs.push("--config", path);
    }
    const args = [await stage.package(), ...configs, "--predict", "--detach", "--output", "pair"];
    const { stdout } = await endsWith(stage.lab.start(["train", ...args], laptop), 0);
    const models = (...folder: string[]) => globSync(join(stage.folder, ...folder, "**/best.ckpt"));
    const hasModel = ({ peerId }: LabWorker) => models("home", "workers", peerId).length > 0;
    await eventually("two trainings", () => workers.every(hasModel) || undefined, HANG_MS);
    await endsWith(stage.lab.start(["stop", stdout.trim()], laptop), 0);
    await backgroundEnds(stage);
    deepEqual(models("pair").map((path) => basename(dirname(path))).toSorted(), [
      "animal.1.centroid",
      "animal.2.centered_instance",
    ]);
  }));
