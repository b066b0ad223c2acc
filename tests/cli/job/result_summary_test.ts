/** Tests the final report of a job whose results have been downloaded. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { printResults } from "../../../lib/cli/job/result_summary.ts";
import { fetchedReport } from "../../../lib/cli/results.ts";
import { jobReport } from "../../../lib/cli/view/job_report.ts";
import type { FinishedRun } from "../../../lib/remote/run/following.ts";
import { jobIdSchema, peerIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import { writeTables } from "../../sleap/labels/label_tables.ts";
import { withFolder } from "../../support/condition.ts";
import { fakeIo } from "../fake_io.ts";

const fileOf = (path: string) => ({ path, bytes: 1, sha256: sha256Schema.parse("0".repeat(64)) });
const resultOf = (folder: string, given: Partial<FinishedRun>): FinishedRun => ({
  jobId: jobIdSchema.parse("job-12345678"),
  worker: peerIdSchema.parse("gpu"),
  folder,
  files: [],
  epochs: 0,
  firstLoss: undefined,
  lastLoss: undefined,
  isStoppedEarly: false,
  ...given,
});

/** Returns the report for `given`. Its predictions have one animal for each entry of `frames`. */
async function told(
  given: Partial<FinishedRun>,
  { isJson = false, frames, text }: {
    readonly isJson?: boolean;
    readonly frames?: readonly number[];
    /** Text to write instead of a valid predictions file. */
    readonly text?: string;
  } = {},
) {
  const io = fakeIo();
  await withFolder(async (folder) => {
    const files = [...given.files ?? []];
    if (frames !== undefined) {
      files.push(fileOf("predictions.slp"));
      const instances = { instance_type: frames.map(() => 1), frame_id: frames };
      await writeTables(join(folder, "predictions.slp"), { videos: [], tables: { instances } });
    }
    if (text !== undefined) {
      files.push(fileOf("predictions.slp"));
      await Deno.writeTextFile(join(folder, "predictions.slp"), text);
    }
    const result = resultOf(folder, { ...given, files });
    await printResults(result, (one, found) => jobReport(one, isJson, found), {
      json: isJson,
      verbose: false,
    }, io);
    io.outLines.splice(0, 1, io.outLines[0]?.replace(/, results in .*/, "") ?? "");
  });
  return io;
}

const losses: [string, Partial<FinishedRun>, string][] = [
  ["one epoch", { epochs: 1, valLosses: [0.5, 0.5] }, "1 epoch, val_loss 0.5000"],
  [
    "two epochs",
    { epochs: 2, firstLoss: 0.4, lastLoss: 0.4, valLosses: [0.5, 0.3] },
    "2 epochs, val_loss 0.5000 → 0.3000",
  ],
  [
    "no validation",
    { epochs: 2, firstLoss: 0.4, lastLoss: 0.2 },
    "2 epochs, loss 0.4000 → 0.2000",
  ],
  ["no loss at all", { epochs: 2 }, "2 epochs"],
  [
    "losses that are no numbers",
    { epochs: 2, lastLoss: NaN, isDiverged: true },
    "2 epochs, diverged",
  ],
];
for (const [what, given, text] of losses) {
  Deno.test(`the last line of a training with ${what}`, async () => {
    deepEqual((await told(given)).outLines, [`Done: job-12345678 on gpu, ${text}`]);
  });
}

Deno.test("a diverged training gets advice", async () => {
  match((await told({ epochs: 2, isDiverged: true })).errLines.join(), /lower --learning-rate/);
});

Deno.test("predictions report their animal counts, with advice if there are none", async () => {
  const found = await told({}, { frames: [0, 0, 1] });
  deepEqual(found.outLines, [
    "Done: job-12345678 on gpu, 2 frames with animals (usually 2), no tracks",
  ]);
  match(
    found.errLines.join(),
    /^Warning: Up to 2 animals .* no identities.*,To view them in SLEAP: sleap label \S+predictions\.slp$/,
  );
  const nothing = await told({}, { frames: [] });
  deepEqual(nothing.outLines, ["Done: job-12345678 on gpu, no animals found"]);
  match(nothing.errLines.join(), /more epochs, .* lower --peak-threshold/);
});

Deno.test("JSON output has the counts and no advice", async () => {
  const { outLines, errLines } = await told({}, { isJson: true, frames: [] });
  const { job } = JSON.parse(outLines[0] ?? "");
  deepEqual([job.animals, job.frames, errLines], [0, 0, []]);
});

Deno.test("unreadable predictions are reported", async () => {
  const { outLines, errLines } = await told({}, { text: "frames" });
  equal(outLines[0], "Done: job-12345678 on gpu");
  match(errLines.join(), /^Cannot count the animals in .*predictions\.slp: /);
});

Deno.test("an offline Weights & Biases run comes with the command to sync it", async () => {
  const run = "fly/wandb/offline-run-20261219_022322-19dxpf2a";
  const files = [`${run}/run-19dxpf2a.wandb`, `${run}/logs/debug.log`].map(fileOf);
  match(
    (await told({ epochs: 1, files })).errLines.join(),
    /^To send the run to Weights & Biases: wandb sync \S+offline-run-20261219_022322-19dxpf2a$/,
  );
});

Deno.test("a model's metrics appear in text and in JSON", () =>
  withFolder(async (folder) => {
    const names = ["best.ckpt", "training_config.yaml", "metrics.val.0.json"];
    for (const name of names) {
      await Deno.writeTextFile(join(folder, name), '{"distance_metrics": {"p50": 2, "p95": 7}}');
    }
    const result = resultOf(folder, { files: names.map(fileOf) });
    const io = fakeIo();
    for (const isJson of [false, true]) {
      await printResults(result, (one, found) => fetchedReport(one, isJson, { found }), {
        json: isJson,
        verbose: false,
      }, io);
    }
    deepEqual(io.errLines.slice(1), ["  Error: median 2.0 px, 95th percentile 7.0 px"]);
    equal(JSON.parse(io.outLines[1] ?? "").job.metrics[0].error_p95_px, 7);
  }));

Deno.test("the report of a pair has a line for each model, and no figures of only one", () =>
  withFolder(async (folder) => {
    const logs = { centroid: "0,0.6,0.5\n", centered_instance: "0,0.9,0.8\n1,0.7,0.6\n" };
    for (const [name, rows] of Object.entries(logs)) {
      await Deno.mkdir(join(folder, name));
      const text = `epoch,train_loss,val_loss\n${rows}`;
      await Deno.writeTextFile(join(folder, name, "training_log.csv"), text);
    }
    const files = Object.keys(logs).map((name) => fileOf(`${name}/training_log.csv`));
    const result = resultOf(folder, { files, epochs: 2, isStoppedEarly: true });
    const io = fakeIo();
    await printResults(result, (one, found) => jobReport(one, false, found), {
      json: false,
      verbose: true,
    }, io);
    deepEqual(io.outLines, [`Stopped early: job-12345678 on gpu, results in ${folder}`]);
    deepEqual(io.errLines.slice(0, 2), [
      "centroid: 1 epoch, val_loss 0.5000",
      "centered_instance: 2 epochs, val_loss 0.8000 → 0.6000",
    ]);
  }));
