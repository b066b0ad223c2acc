/**
 * Takes the pictures of the dashboard, as `dist/screenshots/lab_*.png`. Server, workers and
 * clients are real processes; scripts stand in for the GPUs and the trainer.
 *
 * For the pictures of real predictions, first follow docs/first_model.md on the study that
 * `mouse_study.py` draws. Then give this script the `url` that `sleap-rtc dashboard --json` prints.
 */

import { join } from "node:path";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { defaultConfigs } from "../../../lib/sleap/config/default_config.ts";
import { DrivenBrowser } from "../system/harness/driven_browser.ts";
import { slowTrainer, slowTraining } from "../system/harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "../system/harness/stage.ts";
import { holdRuns } from "../system/harness/stand_in_sleap_nn.ts";
import { smiAnswers, stubSmi } from "../../worker/gpu/stub_driver.ts";

/** Name, model, and memory in MB: of each GPU, and in use on each. */
const MACHINES = [
  ["atlas", "A100 80GB", 80_000, [61_200, 38_700, 24_100, 400]],
  ["borealis", "RTX A6000", 48_000, [29_300, 300]],
  ["cortex", "RTX 4090", 24_000, [17_800]],
  ["rig-room", "RTX 3080", 10_000, [7_400]],
  ["scope-pc", "RTX 3070", 8_000, [200]],
] as const;
/** Owner, run name, worker and epochs. The last has to wait. */
const JOBS = [
  ["ann", "mice-centroid", "atlas", 200],
  ["ann", "mice-instance", "atlas", 120],
  ["kofi", "flies-bottomup", "atlas", 150],
  ["mei", "gerbils-id", "borealis", 100],
  ["ravi", "zebrafish", "cortex", 80],
  ["mei", "bees-topdown", "rig-room", 60],
  ["kofi", "flies-courtship", "cortex", 100],
] as const;
/** A frame of cage 3 in which the mice are apart. */
const SHOWN_FRAME = 75;

/** Has the drivers report at most `usedMbMax`. An idle GPU with much in use would take no job. */
async function reportGpus(stage: Stage, usedMbMax: number): Promise<void> {
  for (const [name, model, totalMb, used] of MACHINES) {
    const folder = join(stage.folder, name);
    await Deno.mkdir(folder, { recursive: true });
    const gpus = used.map((mb) => Math.min(mb, usedMbMax)).map((mb, index) =>
      [index, `GPU-${name}${index}`, "550.1", totalMb, mb, totalMb - mb, 0, model].join(", ")
    );
    await stubSmi(folder, smiAnswers(gpus));
  }
}

/** Returns plausible training and validation losses for the first part of a training. */
function lossesSoFar(epochs: number): [number, number][] {
  const noise = (at: number) => Math.abs(Math.sin(epochs * at * at));
  const length = Math.ceil(epochs * (0.3 + 0.6 * noise(1)));
  const decayEpochs = 2 + 7 * noise(2);
  return Array.from({ length }, (_, epoch) => {
    const loss = 0.1 * Math.exp(-epoch / decayEpochs) + 0.03 / (epoch + 4) ** 0.6;
    return [loss * (0.9 + 0.2 * noise(epoch)), (loss + 0.0012) * (0.9 + 0.4 * noise(epoch + 0.5))];
  });
}

async function startWorkers(stage: Stage): Promise<void> {
  const losses = Object.fromEntries(JOBS.map(([, name, , epochs]) => [name, lossesSoFar(epochs)]));
  const trainer = await slowTrainer(stage, { stepSeconds: 0, losses });
  for (const [name, { length }] of Object.entries(losses)) {
    await holdRuns(stage.folder, name, length);
  }
  await reportGpus(stage, 400);
  for (const [name] of MACHINES) {
    const folder = join(stage.folder, name);
    await Deno.writeTextFile(join(folder, "libnvidia-ml.so.1"), "no library");
    const env = { PATH: `${folder}:${Deno.env.get("PATH")}`, LD_LIBRARY_PATH: folder };
    const args = ["worker", "--json", "--name", name, "--drain-timeout", "0", ...trainer];
    await stage.lab.start(args, env).line(({ event }) => event === "ready", name, MINUTE_MS);
  }
}

async function startJobs(stage: Stage): Promise<void> {
  const file = await stage.package();
  for (const [person, name, worker, epochs] of JOBS) {
    const { invite } = await stage.lab.start(["invite", "--for", person, "--json"])
      .line((line) => "invite" in line, "an invite", MINUTE_MS);
    const env = { SLEAP_RTC_INVITE: String(invite), SLEAP_RTC_HOME: join(stage.folder, name) };
    const training = await slowTraining(stage, epochs, name);
    await stage.lab.start(["train", file, "--json", "--worker", worker, ...training], env)
      .line(({ event }) => event === "started" || event === "waiting", name, MINUTE_MS);
  }
}

async function publishModels({ folder, lab }: Stage): Promise<void> {
  for (const [name, animals, frames] of [["mouse-v3", 1, 420], ["flies-v1", 2, 650]] as const) {
    const steps: string[] = [];
    for (
      const { modelType, text } of defaultConfigs({ animals, nodes: 7, hasNegativeFrames: false })
    ) {
      const step = join(folder, `${name}.${modelType}.n=${frames}`);
      await Deno.mkdir(step);
      await Deno.writeTextFile(join(step, "training_config.yaml"), text);
      await Deno.writeTextFile(join(step, "best.ckpt"), name);
      steps.push(step);
    }
    await endsWith(lab.start(["models", "publish", ...steps, "--as", name]), 0, MINUTE_MS);
  }
}

async function openDashboard(stage: Stage, { page }: DrivenBrowser): Promise<void> {
  const { url } = await stage.lab.start(["dashboard", "--json"])
    .line(({ event }) => event === "ready", "its address", MINUTE_MS);
  await page.goto(String(url));
}

/** Takes a training's page, and the player on the same frame with each of the tutorial's models. */
async function shootTutorial(url: string): Promise<void> {
  await using browser = await DrivenBrowser.launch();
  const { page } = browser;
  const link = (name: string | RegExp) => page.locator("#jobs, #tasks").getByRole("link", { name });
  await browser.use("laptop");
  await page.goto(url);
  await link("first").first().click();
  await browser.sees("Metrics", "Median error");
  await page.waitForFunction("[...document.images].every((image) => image.complete)");
  await browser.shoot("lab_job");
  await page.goBack();
  // The newest job is listed first.
  for (const [index, model] of ["second", "first"].entries()) {
    await link(/^day1\/?$/).nth(index).click();
    await link("cage3.mp4").click();
    await browser.sees("Predictions", /Frame \d+ of/);
    for (let frame = 0; frame < SHOWN_FRAME; frame++) {
      await page.getByRole("button", { name: "Next frame" }).click();
    }
    await browser.sees("Predictions", `Frame ${SHOWN_FRAME} of`);
    await browser.shoot(`lab_player_${model}`);
    await page.goBack();
    await page.goBack();
  }
}

async function shootLab(stage: Stage): Promise<void> {
  await startWorkers(stage);
  await publishModels(stage);
  await startJobs(stage);
  await reportGpus(stage, Infinity);
  await using browser = await DrivenBrowser.launch();
  await openDashboard(stage, browser);
  await browser.sees("Jobs", /(train \d.*){6}/);
  await browser.sees("Models", "flies-v1");
  for (const used of ["61.2", "29.3", "17.8", "7.4"]) await browser.sees("Workers", `${used} / `);
  for (const screen of ["wall", "laptop", "phone"] as const) {
    await browser.use(screen);
    await browser.shoot(`lab_${screen}`);
  }
}

const [url] = Deno.args;
await (url === undefined ? onStage("auto", shootLab) : shootTutorial(url));
