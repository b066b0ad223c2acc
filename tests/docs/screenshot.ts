/**
 * Takes the pictures of `top --web` for the docs, as `dist/screenshots/lab_*.png`. Server, workers and
 * clients are real processes; scripts stand in for the GPUs and the trainer. With `SLEAP_NN`, it also
 * takes the pages of a real training and prediction on drawn frames.
 */

import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { MINUTE_MS } from "../../lib/base/time.ts";
import { defaultConfigs } from "../../lib/sleap/config/default_config.ts";
import { DrivenBrowser } from "../system/harness/driven_browser.ts";
import { pythonOutput } from "../system/harness/paced_sleap_nn.ts";
import { slowTrainer, slowTraining } from "../system/harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "../system/harness/stage.ts";
import { smiAnswers, stubSmi } from "../worker/gpu/stub_driver.ts";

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
/** Writes a part of a plausible log and stays, unless it is the short trial of a new worker. */
const TRAINING =
  `awk -v n="$epochs" 'BEGIN { srand(n); stop = n * (0.3 + 0.6 * rand()); k = 4 + 14 * rand()
  for (e = 0; e < stop; e++) { l = 0.1 * exp(-e / k * 2) + 0.03 / (e + 4) ^ 0.6
    print e "," l * (0.9 + 0.2 * rand()) "," (l + 0.0012) * (0.9 + 0.4 * rand()) ",0.0001" }
}' >>"$output/training_log.csv"
echo weights >"$output/best.ckpt"
[ "$epochs" -lt 10 ] || exec sleep 900`;

async function startWorkers(stage: Stage): Promise<void> {
  const [trainer, program] = [await slowTrainer(stage), join(stage.folder, "sleap-nn")];
  const script = await Deno.readTextFile(program);
  await Deno.writeTextFile(program, script.replace(/epoch=0.*/s, () => TRAINING));
  for (const [name, model, totalMb, used] of MACHINES) {
    const folder = join(stage.folder, name);
    await Deno.mkdir(folder);
    await Deno.writeTextFile(join(folder, "libnvidia-ml.so.1"), "no library");
    const gpus = used.map((mb, index) =>
      [index, `GPU-${name}${index}`, "550.1", totalMb, mb, totalMb - mb, 0, model].join(", ")
    );
    await stubSmi(folder, smiAnswers(gpus));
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
    for (const { modelType, text } of defaultConfigs({ animals, nodes: 7 })) {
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
  const { url } = await stage.lab.start(["top", "--web", "--json"])
    .line(({ event }) => event === "ready", "its address", MINUTE_MS);
  await page.goto(String(url));
}

/** Trains a small model with short epochs, and tracks a study with it. */
async function shootStudy(stage: Stage, sleapNn: string): Promise<void> {
  const path = (name: string) => join(stage.folder, name);
  const drawing = fileURLToPath(new URL("mouse_study.py", import.meta.url));
  await pythonOutput(join(dirname(sleapNn), "python"), drawing, stage.folder);
  const trainer = ["--runner", "sleap-nn", "--sleap-nn", sleapNn, "--untried"];
  await stage.workers([{ name: "atlas", trainer, gpuMemoryMb: 0 }]);
  const [{ text } = { text: "" }] = defaultConfigs({ animals: 1, nodes: 7 });
  await Deno.writeTextFile(
    path("short.yaml"),
    text.replace("per_epoch: 200", "per_epoch: 60").replace("scale: 1 ", "scale: 0.25 ")
      .replace("sigma: 2.5", "sigma: 1.5").replace("filters_rate: 2.0", "filters_rate: 1.5")
      .replace(
        "augmentations_train: true",
        "augmentations_train: false",
      ),
  );
  const options = ["--config", path("short.yaml"), "--epochs=12", "--learning-rate=0.001"];
  await endsWith(stage.train(path("mouse.pkg.slp"), options), 0, 10 * MINUTE_MS);
  const tracking = stage.lab.start(["track", path("day1"), "--model", stage.results]);
  await endsWith(tracking, 0, 10 * MINUTE_MS);

  await using browser = await DrivenBrowser.launch();
  const { page } = browser;
  const open = (name: string) => page.locator("#jobs, #tasks").getByRole("link", { name }).click();
  const shoot = async (name: string) => {
    for (const screen of ["phone", "laptop"] as const) {
      await browser.use(screen);
      await browser.shoot(`lab_${name}_${screen}`);
    }
  };
  await openDashboard(stage, browser);
  await open("mouse");
  await browser.sees("Metrics", "Median error");
  await browser.sees("Preview images", "Epoch 12");
  await page.waitForFunction("[...document.images].every((image) => image.complete)");
  await shoot("job");
  await page.goBack();
  await open("day1");
  await browser.sees("Tasks", "flagged");
  await shoot("batch");
  await open("cage2.mp4");
  await page.getByRole("button", { name: /^Frames 6/ }).first().click();
  await browser.sees("Predictions", /Frame 6\d of 300, 1 animal/);
  await shoot("player");
}

const SLEAP_NN = Deno.env.get("SLEAP_NN");
if (SLEAP_NN !== undefined) await onStage("auto", (stage) => shootStudy(stage, SLEAP_NN));

await onStage("auto", async (stage) => {
  await startWorkers(stage);
  await publishModels(stage);
  await startJobs(stage);
  await using browser = await DrivenBrowser.launch();
  await openDashboard(stage, browser);
  await browser.sees("Jobs", /(train \d.*){6}/);
  await browser.sees("Models", "flies-v1");
  for (const screen of ["wall", "laptop", "phone"] as const) {
    await browser.use(screen);
    await browser.shoot(`lab_${screen}`);
  }
});
