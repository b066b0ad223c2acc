/** Trains every model of the sleap-nn that `SLEAP_NN` names through a worker, stops one, and tracks. */

import { equal, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import type { Line } from "../../../../lib/demo/lab/program.ts";
import { EXPORT_FORMATS } from "../../../../lib/sleap/runner/prediction_export.ts";
import { lacks } from "../../../requirements.ts";
import { IS_FULL } from "../../../support/test_size.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { MODEL_TYPES } from "../harness/models.ts";
import { pythonOutput } from "../harness/paced_sleap_nn.ts";
import { SleapNnLab } from "../harness/sleap_nn_lab.ts";
import { endsWith } from "../harness/stage.ts";

const STOPPED_HEAD = "bottomup";
/** Epochs of 50 steps after which a small network finds the drawn animals. */
const LEARNED_EPOCHS = 7;

/** Divides a package into three, each of which shares a frame with the next. */
const WRITE_OVERLAPPING = `
import sys, sleap_io as sio
for at, path in enumerate(sys.argv[2:]):
    sio.load_slp(sys.argv[1]).extract(list(range(3 * at, 3 * at + 4))).save(path, embed="user")
`;

// More threads are slower on shared cores.
Deno.env.set("OMP_NUM_THREADS", "1");

Deno.test(
  "sleap-nn: trains and tracks through a worker",
  { ignore: lacks("sleap-nn") },
  async (test) => {
    await using lab = await SleapNnLab.open();
    await lab.addWorkers("worker");
    await test.step("trains on two files and validates on a third", () => trainOnSeveral(lab));
    if (!IS_FULL) return;
    await test.step(`stops a ${STOPPED_HEAD} model, which tracks two animals`, () =>
      stopAndTrack(lab));
    for (const head of MODEL_TYPES) {
      if (head !== STOPPED_HEAD) await test.step(`trains ${head}`, () => trainHead(lab, head));
    }
  },
);

async function trainHead(lab: SleapNnLab, head: string): Promise<void> {
  const { config, labels } = await lab.training(head, { epochs: 2, steps: 2 });
  await lab.remote("train", labels, "--config", config, "--output", lab.path(head));
  await assertModel(lab, head);
}

async function trainOnSeveral(lab: SleapNnLab): Promise<void> {
  const { config, labels } = await lab.training("centroid", { epochs: 1, steps: 2 });
  const parts = ["first", "second", "held"].map((name) => lab.path(`${name}.pkg.slp`));
  await pythonOutput(lab.python, "-c", WRITE_OVERLAPPING, labels, ...parts);
  const inputs = [...parts.toSpliced(2, 0, "--val-labels"), "--config", config];
  await lab.remote("train", ...inputs, "--output", lab.path("several"));
  // sleap-nn saves the frames that it took from each file beside the model.
  const files = await assertModel(lab, "several");
  equal(
    files.filter((name) => /(gt\.train\.|train_gt_)1\.slp$/.test(name)).length,
    1,
    files.join(),
  );
}

async function stopAndTrack(lab: SleapNnLab): Promise<void> {
  const { config, labels } = await lab.training(STOPPED_HEAD, { epochs: 10_000, steps: 50 });
  const model = lab.path("stopped");
  const job = lab.lab.start(["train", labels, "--config", config, "--json", "--output", model]);
  const hasLearned = ({ event, epoch }: Line) =>
    event === "epoch" && Number(epoch) >= LEARNED_EPOCHS;
  await job.line(hasLearned, `epoch ${LEARNED_EPOCHS}`, LONG_HANG_MS);
  await lab.remote("stop", String(job.lines.find(({ event }) => event === "started")?.["job_id"]));
  await endsWith(job, 0, LONG_HANG_MS);
  const files = await assertModel(lab, "stopped");
  ok(files.some((name) => basename(name).includes("metrics")), "The stopped model has no metrics");

  const video = lab.path("animals.mp4");
  const exports = EXPORT_FORMATS.flatMap((format) => ["--export", format]);
  const options = ["--model", model, "--tracking", "--max-tracks", "2", ...exports];
  await lab.remote("track", video, ...options, "--output", lab.path("tracks"));
  for (const [name, hasPath] of [["csv", false], ["analysis.h5", true], ["nwb", true]] as const) {
    const bytes = await Deno.readFile(lab.path("tracks", `predictions.${name}`));
    ok(bytes.length > 0, `The ${name} export is empty`);
    equal(new TextDecoder("latin1").decode(bytes).includes(video), hasPath, `${video} in ${name}`);
  }
  equal((await lab.counts(lab.path("tracks", "predictions.slp"))).identities, 2);
}

/** Asserts that the results hold a model that names no path of its worker. Returns their files. */
async function assertModel(lab: SleapNnLab, results: string): Promise<string[]> {
  const files = readdirSync(lab.path(results), { recursive: true, encoding: "utf8" });
  const find = (name: string) => files.find((path) => basename(path) === name);
  const config = find("training_config.yaml");
  ok(config !== undefined && find("best.ckpt") !== undefined, `The results are ${files.join()}`);
  const lines = (await Deno.readTextFile(lab.path(results, config))).split("\n");
  equal(lines.find((line) => line.includes("/jobs/job-")), undefined);
  return files;
}
