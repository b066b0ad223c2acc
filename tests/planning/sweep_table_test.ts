/** Tests the ranking of a sweep's runs, and its table. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { sweepLines } from "../../lib/cli/view/sweep_text.ts";
import { rankSweep, sweepCsv } from "../../lib/planning/sweep_table.ts";
import { withFolder } from "../support/condition.ts";
import { Scene } from "./labels_scene.ts";

/** A validation set. Without an error, the model has found none of its animals. */
type ValidationSet = readonly [frames: number, error?: number, map?: number];

/** Ranks runs by their settings. Each is trained on a file for each of its sets. */
async function rank(
  runs: Record<string, readonly ValidationSet[]>,
  { data = "", savesLabels = true } = {},
) {
  const rows: Awaited<ReturnType<typeof rankSweep>> = [];
  await withFolder(async (root) => {
    const results = [];
    for (const [setting, sets] of Object.entries(runs)) {
      const scene: Scene = new Scene(join(root, `run${results.length + 1}`));
      const [, seed = 42] = /seed=(\d+)/.exec(setting) ?? [];
      await scene.write("best.ckpt", "");
      await scene.write(
        "training_config.yaml",
        `model_config: { head_configs: { bottomup: {} } }\ntrainer_config: { seed: ${seed} }\n` +
          `data_config: { train_labels_path: [${sets.map((_, at) => `${at}.slp`)}], ${data} }`,
      );
      for (const [at, [count, error, map]] of sets.entries()) {
        const frames = [...Array(count).keys()];
        if (savesLabels) await scene.labels(`labels_gt.val.${at}.slp`, { frames });
        const distance_metrics = {
          p50: error,
          dists: frames.map(() => [error]),
          frame_idxs: frames,
        };
        const metrics = JSON.stringify({ distance_metrics, voc_metrics: { "oks_voc.mAP": map } });
        if (error !== undefined) await scene.write(`metrics.val.${at}.json`, metrics);
      }
      const files = [...Deno.readDirSync(scene.folder)].map(({ name }) => ({ path: name }));
      results.push({
        setting,
        job_id: "j",
        failure: null,
        results: { folder: scene.folder, files },
      });
    }
    rows.push(...await rankSweep(results, (reason) => equal(reason, undefined)));
  });
  return rows;
}

Deno.test("sweep: runs are ranked on all their validation frames, found or not", async () => {
  const rows = await rank({
    "good on the pilot": [[1, 1, 0.7], [3, 9, 0.1]],
    "blind in the study": [[1, 0.1, 0.9], [3]],
    "good": [[1, 1.2, 0.6], [3, 1, 0.8]],
  });
  deepEqual(
    rows.map((row) => [row.rank, row.setting, row.map?.toFixed(3), row.error_median_px]),
    [[1, "good", "0.750", 1], [2, "good on the pilot", "0.250", 9], [
      3,
      "blind in the study",
      "0.225",
      0.1,
    ]],
  );
  deepEqual([rows[0]?.validation_frames, rows[0]?.validation_file], [4, "0.slp; 1.slp"]);
  deepEqual(rows.map(({ warning }) => warning), [
    null,
    null,
    "The error of blind in the study leaves out 1.slp, where it found no animals or has no metrics.",
  ]);
});

for (const savesLabels of [true, false]) {
  for (const map of [0.5, 0]) {
    Deno.test(`sweep: missing a file never wins (mAP ${map}, saved labels: ${savesLabels})`, async () => {
      const precise: ValidationSet[] = [[1, 1, map], [1, 1, map], [1, 1, map]];
      const rows = await rank({
        nothing: [[1], [1], [1]],
        first: precise.with(0, [1]),
        middle: precise.with(1, [1]),
        last: precise.with(2, [1]),
        complete: [[1, 2, map], [1, 2, map], [1, 2, map]],
      }, { savesLabels });
      deepEqual(rows.map(({ setting }) => setting), [
        "complete",
        "first",
        "middle",
        "last",
        "nothing",
      ]);
      match(sweepLines(rows).join(), /first leaves out 0.*middle leaves out 1.*last leaves out 2/);
    });
  }
}

const REPEATS = {
  "epochs=1 trainer_config.seed=1": [[2, 1, 0.9]],
  "epochs=1 trainer_config.seed=2": [[2, 5, 0.1]],
  "epochs=2 trainer_config.seed=1": [[2, 3, 0.6]],
  "epochs=2 trainer_config.seed=2": [[2, 2, 0.7]],
} as const;

Deno.test("sweep: repeats over seeds share a rank, and are shown as ranges", async () => {
  const rows = await rank(REPEATS);
  deepEqual(rows.map(({ rank, map }) => [rank, map]), [[1, 0.7], [1, 0.6], [2, 0.9], [2, 0.1]]);
  const [, first = "", second = "", warning = "", ...rest] = sweepLines(rows);
  match(
    first,
    /^1 +epochs=2, 2 seeds +bottomup +0\.600 to 0\.700 +2\.0 px to 3\.0 px .* run4 run3$/,
  );
  match(second, /^2 +epochs=1, 2 seeds +bottomup +0\.100 to 0\.900/);
  match(warning, /^Warning: The runs were validated on different frames/);
  deepEqual(rest, []);
  match(sweepCsv(rows), /validated on different frames/);
});

Deno.test("sweep: seeds do not change given validation labels", async () => {
  const rows = await rank(REPEATS, { data: "val_labels_path: [val.slp]" });
  deepEqual(new Set(rows.map(({ warning }) => warning)), new Set([null]));
});

Deno.test("sweep: text in the table cannot become a formula", async () => {
  const run = { setting: '=A1,"x"', job_id: "job-1", failure: "-1", results: undefined };
  const [, row] = sweepCsv(await rankSweep([run], () => {})).split("\r\n");
  equal(row, `,"'=A1,""x""",,,,,,,,,"job-1","'-1",,,,,,`);
});
