/** Tests the webhook to which a lab's workers report the end of every job. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { backgroundEnds } from "./harness/background.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { processesOf } from "./harness/process_table.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { webhook } from "./harness/webhook.ts";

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
