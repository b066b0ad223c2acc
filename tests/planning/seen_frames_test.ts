/** Tests which frames of a prediction's labels count as seen by its model, and the warnings about them. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { lacksAccuracy, readFindings } from "../../lib/results/prediction_accuracy.ts";
import type { SeenFrames } from "../../lib/results/provenance.ts";
import { prepareTracking } from "../../lib/planning/tracking_request.ts";
import { ACCURACY_NAME } from "../../lib/sleap/runner/result_files.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";
import { type Contents, Scene } from "./labels_scene.ts";

Deno.test("seen frames: by picture or by pose, in every training that a model continues", () =>
  withFolder(async (folder) => {
    const scene = new Scene(folder);
    const video = await scene.write("cage.mp4", "a");
    const other = await scene.write("b/cage.mp4", "bb");
    const model = async (name: string, train: Contents, val: Contents, config = "") => {
      await scene.write(`${name}/best.ckpt`, "");
      await scene.write(`${name}/training_config.yaml`, config);
      await scene.labels(`${name}/labels_gt.train.0.slp`, { video, ...train });
      await scene.labels(`${name}/labels_gt.val.0.slp`, { video, ...val });
    };
    await model("first", { frames: [0, 1] }, { frames: [2] });
    const resumed = (name: string) =>
      `trainer_config: { resume_ckpt_path: '${join(folder, name)}' }`;
    await model("second", { frames: [3] }, { frames: [2] }, resumed("first/best.ckpt"));
    await model("orphan", { frames: [3] }, { frames: [2] }, resumed("gone/best.ckpt"));
    const seen = async (name: string, contents: Contents) => {
      await using job = await prepareTracking({
        file: await scene.labels("test.slp", contents),
        models: [join(folder, name)],
        runner: "sleap-nn",
        only: "user",
        excludeUserLabeled: false,
        options: {},
        exports: [],
        maps: [],
      });
      return Object.values(job.seenFrames ?? {});
    };
    deepEqual(await seen("first", { video, x: 5 }), [2, 1, true]);
    deepEqual(await seen("second", { video, x: 5 }), [3, 1, true]);
    deepEqual(await seen("first", { video: "renamed.mp4" }), [2, 1, true]);
    deepEqual(await seen("first", { video: other, x: 5 }), [0, 0, true]);
    deepEqual(await seen("orphan", { video: other, x: 5 }), [0, 0, false]);
  }));

Deno.test("seen frames: an accuracy is given only if the model has seen none of them", () =>
  withFolder(async (folder) => {
    const scene = new Scene(folder);
    const metrics = JSON.parse(
      await Deno.readTextFile(fixture("sleap-nn-0.3.5/close-metrics.json")),
    );
    const results = { folder, files: [{ path: "predictions.slp" }, { path: ACCURACY_NAME }] };
    const read = async (seen_frames: SeenFrames | undefined, record: object = metrics) => {
      const none = { files: [] };
      const text = { submitted_at: "", sleap_rtc_version: "" };
      const request = { ...text, inputs: none, models: none, videos: none, worker_videos: [] };
      await scene.write(
        "provenance.json",
        JSON.stringify({
          format: 1,
          job_id: "j",
          worker: { id: "w" },
          results: [],
          request: { ...request, options: {}, seen_frames },
        }),
      );
      const saved = { body_parts: ["head", "tail"], labelled_frames: 4, ...record };
      await scene.write(ACCURACY_NAME, JSON.stringify(saved));
      const { accuracy, warnings } = await readFindings(results);
      return `${accuracy?.error_median_px} ${accuracy?.learnt_frames} ${warnings}`;
    };
    equal(await read({ learnt: 0, validated: 0, is_complete: true }), "0.1875 0 ");
    match(
      await read({ learnt: 2, validated: 1, is_complete: false }),
      /^undefined .*trained on 2 of the 4/,
    );
    match(
      await read({ learnt: 0, validated: 1, is_complete: true }),
      /^undefined .*best epoch on 1 of the 4/,
    );
    match(await read(undefined), /^undefined .*cannot tell/);
    const unknown = { learnt: 0, validated: 0, is_complete: false };
    match(await read(unknown), /^undefined .*cannot tell/);
    match(
      await read(unknown, { unmeasured: "no poses" }),
      /^undefined .*not measured: no poses\.$/,
    );
    equal(await lacksAccuracy(results), false);
    equal(await lacksAccuracy({ folder, files: results.files.slice(0, 1) }), true);
  }));
