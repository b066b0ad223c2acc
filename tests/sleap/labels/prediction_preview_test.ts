/** Tests the poses and counts that the dashboard shows for predictions. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { previewPredictions, readPoses } from "../../../lib/sleap/labels/prediction_preview.ts";
import { withLabelsFile } from "../../../lib/sleap/labels/slp/labels_file.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";
import { writeTables } from "./label_tables.ts";

Deno.test("a preview has the video's size, its tracks, and the animals of every frame", async () => {
  const { timeline, shape, first, last, videoPath, tracks } =
    await previewPredictions(fixture("predictions.slp")) ?? {};
  equal(videoPath, "videos/arena.mp4");
  deepEqual(tracks?.map(({ name, frames, whole }) => [name, frames, whole.length]), [
    ["track_0", 100, 1],
    ["track_1", 100, 1],
    ["track_2", 10, 10],
  ]);
  deepEqual([shape, first, last], [{ frames: 100, height: 64, width: 64 }, 0, 99]);
  deepEqual(timeline, Array.from({ length: 100 }, (_, frame) => [frame, frame % 10 ? 2 : 3]));
});

Deno.test("a preview says how many of the requested frames a stopped prediction has", () =>
  withFolder(async (folder) => {
    const path = join(folder, "arena.partial.predictions.slp");
    await Deno.writeFile(path, await Deno.readFile(fixture("predictions.slp")));
    equal((await previewPredictions(path))?.partial, undefined);
    const provenance = JSON.stringify({ sleap_rtc_partial: { frames: 100, frames_total: 12_000 } });
    await withLabelsFile(path, "a", (file) => {
      file.create_dataset({ name: "provenance_json", data: [provenance] });
    });
    deepEqual((await previewPredictions(path))?.partial, { frames: 100, total: 12_000 });
  }));

Deno.test("a window has the poses of its frames, and is empty beyond the end", async () => {
  const read = (from: number, to: number) =>
    readPoses(fixture("predictions.slp"), { video: 0, from, to });
  const { edges, frames } = await read(59, 61);
  deepEqual(edges, [[[0, 1]]]);
  deepEqual(frames.map(({ frame, animals }) => [frame, animals.length]), [[59, 2], [60, 3]]);
  deepEqual(frames[0]?.animals[1], { track: 1, skeleton: 0, points: [[32.5, 44], [23.5, 48]] });
  deepEqual((await read(100, 600)).frames, []);
});

Deno.test("a preview averages a long video, leaves gaps, and ignores other videos and corrected predictions", () =>
  withFolder(async (folder) => {
    const path = join(folder, "predictions.slp");
    const zeros = [0, 0, 0, 0];
    const ones = [1, 1, 1, 1];
    await writeTables(path, {
      videos: [],
      tables: {
        frames: {
          video: [0, 0, 1, 0],
          frame_idx: [0, 1, 5, 3_999],
          instance_id_start: [0, 2, 2, 3],
          instance_id_end: [2, 2, 3, 4],
        },
        instances: {
          instance_type: [1, 0, 1, 1],
          frame_id: [0, 0, 2, 3],
          track: [-1, -1, -1, -1],
          from_predicted: [-1, 0, -1, -1],
          skeleton: zeros,
          point_id_start: zeros,
          point_id_end: ones,
        },
        pred_points: { x: [4], y: [5], visible: [0] },
      },
    });
    const { timeline = [], size } = await previewPredictions(path) ?? {};
    equal(timeline.length, 1_000);
    deepEqual([timeline[0], timeline[1], timeline[999]], [[0, 0.5], [4, null], [3_996, 1]]);
    deepEqual(size, { width: 5, height: 6 });
    const animals = [{ track: null, skeleton: 0, points: [null] }];
    const { frames } = await readPoses(path, { video: 0, from: 0, to: 4_000 });
    deepEqual(frames, [{ frame: 0, animals }, { frame: 1, animals: [] }, {
      frame: 3_999,
      animals,
    }]);
  }));

Deno.test("a frame without predictions shows its user labels, and other files are refused", async () => {
  const { frames } = await readPoses(fixture("flies.slp"), { video: 0, from: 0, to: 1 });
  deepEqual(frames[0]?.animals.map(({ points }) => points[0]), [[20.5, 16], [20.5, 44]]);
  const { timeline, labelledFrames } = await previewPredictions(fixture("flies.slp")) ?? {};
  deepEqual([timeline?.[0], labelledFrames], [[0, 2], 8]);
  await rejects(previewPredictions(fixture("flies.mp4")), /not a SLEAP predictions file/);
});
