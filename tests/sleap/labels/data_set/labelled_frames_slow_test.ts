/** Tests that sleap-io finds no label of any kind in the frames that a copy leaves out. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import {
  copyWithoutFrames,
  labelledFrames,
} from "../../../../lib/sleap/labels/data_set/labelled_frames.ts";
import { withLabelsFile } from "../../../../lib/sleap/labels/slp/labels_file.ts";
import { lacks } from "../../../requirements.ts";
import { withFolder } from "../../../support/condition.ts";
import { sleapPython } from "../../../support/sleap_python.ts";

/** Writes two frames each with a pose, a mask, a centroid, a box, no animal, and a prediction. */
const WRITE = `
import sys, numpy as np, sleap_io as sio
skeleton, video = sio.Skeleton(["nose"]), sio.Video("a.mp4", open_backend=False)
point = np.ones((1, 2))
kinds = [
    lambda: {"instances": [sio.Instance.from_numpy(point, skeleton)]},
    lambda: {"masks": [sio.UserSegmentationMask.from_numpy(np.ones((2, 2), bool))]},
    lambda: {"centroids": [sio.UserCentroid(x=1, y=1)]},
    lambda: {"bboxes": [sio.UserBoundingBox(x1=0, y1=0, x2=1, y2=1)]},
    lambda: {"is_negative": True},
    lambda: {"instances": [sio.PredictedInstance.from_numpy(point, skeleton, np.ones(1), 1)]},
]
sio.Labels([sio.LabeledFrame(video, at, **kinds[at // 2]()) for at in range(12)]).save(sys.argv[1])
`;
const READ = `
import sys, sleap_io as sio
labels = sio.load_slp(sys.argv[1], open_videos=False)
print([f.frame_idx for f in labels if f.instances or f.masks or f.centroids or f.bboxes or f.is_negative])
lazy = sio.load_slp(sys.argv[1], open_videos=False, lazy=True)
assert 0 not in [f.frame_idx for f in lazy.user_labeled_frames]
`;

Deno.test({
  name: "a copy without some frames keeps the labels of all others",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      const source = join(folder, "a.slp");
      const target = join(folder, "b.slp");
      await sleapPython(WRITE, source);
      await Deno.chmod(source, 0o444);
      const read = (withPredicted: boolean) =>
        withLabelsFile(source, "r", (file) => labelledFrames(file, source, withPredicted));
      const frames = await read(true);
      deepEqual([(await read(false)).length, frames.length], [10, 12]);
      const { 0: even = [], 1: odd = [] } = Object.groupBy(frames, ({ frame }) => frame % 2);
      await copyWithoutFrames({ source, target }, even, odd);
      equal(await sleapPython(READ, target), "[1, 3, 5, 7, 9, 11]");
    }),
});
