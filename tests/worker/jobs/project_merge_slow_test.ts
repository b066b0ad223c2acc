/**
 * Tests that merging downloaded predictions into their project with `sleap-io`, as SLEAP does,
 * duplicates no video. Needs `SLEAP_PYTHON` to name a Python with `sleap-io`.
 */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { uploadName } from "../../../lib/sleap/labels/transfer_name.ts";
import { rewriteResultPaths } from "../../../lib/worker/jobs/result_paths.ts";
import { withFolder } from "../../support/condition.ts";
import { writeOutsideLabels } from "../../support/outside_labels.ts";
import { hasSleapPython, sleapPython } from "../../support/sleap_python.ts";
import { withOwnersJob } from "./owner_job.ts";

/** Writes predictions on all videos of the labels, as sleap-nn does. */
const PREDICT = `
import sys, numpy as np, sleap_io as sio
labels = sio.load_slp(sys.argv[1])
animal = lambda: sio.PredictedInstance.from_numpy(np.ones((len(labels.skeleton.nodes), 2)), skeleton=labels.skeleton)
frames = [sio.LabeledFrame(video=video, frame_idx=1, instances=[animal()]) for video in labels.videos]
sio.Labels(frames, videos=labels.videos, skeletons=labels.skeletons).save(sys.argv[2], restore_original_videos=False)
`;
/**
 * Merges the second file into the first. Prints whether each of its videos exists, and the
 * final video count.
 */
const MERGE = `
import sys, json, sleap_io as sio
project, predictions = sio.load_slp(sys.argv[1]), sio.load_slp(sys.argv[2])
there = [video.exists() for video in predictions.videos]
project.merge(predictions)
print(json.dumps([there, len(project.videos), len(project.labeled_frames)]))
`;

const projects: [what: string, videos: readonly string[], isPackage: boolean][] = [
  ["one video", ["a.mp4"], false],
  ["two videos of one name", ["day1/a.mp4", "day2/a.mp4"], false],
  ["frames inside", [], true],
];
for (const [what, videos, isPackage] of projects) {
  Deno.test({
    name: `a project with ${what} gains no video when its predictions are merged`,
    ignore: !hasSleapPython,
    fn: () =>
      withFolder(async (given) => {
        const home = await Deno.realPath(given);
        const places = videos.map((video) => join(home, video));
        for (const place of places) {
          await Deno.mkdir(join(place, ".."), { recursive: true });
          await Deno.writeTextFile(place, "frames");
        }
        const path = isPackage ? "mice.pkg.slp" : "mice.slp";
        const project = join(home, path);
        if (isPackage) {
          await writeSamplePackage(project, { frames: 3, seed: 1, width: 32, height: 32 });
        } else await writeOutsideLabels(project, places);
        const inputs = [
          { path, place: project, write: (to: string) => Deno.copyFile(project, to) },
          ...places.map((place) => ({ path: uploadName(place), place })),
        ];
        const predictions = join(home, "predictions.slp");
        await withOwnersJob(inputs, [], async ({ data, folder }) => {
          const written = join(folder.output, "predictions.slp");
          await sleapPython(PREDICT, data, written);
          await using reader = new ForeignLabels();
          deepEqual(await rewriteResultPaths(folder, reader), []);
          await Deno.copyFile(written, predictions);
        });
        const [there, count] = JSON.parse(await sleapPython(MERGE, project, predictions));
        const wanted = Math.max(1, videos.length);
        deepEqual([there, count], [Array(wanted).fill(true), wanted]);
      }),
  });
}
