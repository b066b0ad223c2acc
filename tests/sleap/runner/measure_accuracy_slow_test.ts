/** Evaluates made-up predictions with the real sleap-nn. */

import { deepEqual, match } from "node:assert/strict";
import { figuresOf, metricsSchema } from "../../../lib/sleap/labels/core/saved_metrics.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";

/** Two videos of one name have two labelled frames each. Predictions lie `shift` pixels to the right. */
const PROGRAM = `import json, os, sys
import numpy as np, sleap_io as sio
from sleap_rtc_worker.programs.measure_accuracy import main
os.chdir(sys.argv[1])
POINTS = {"head": (100, 100), "tail": (900, 700), "nose": (1, 1)}

def save(path, kind, parts, shifts, second=None, days=(0, 1), names=None):
    tracks = [sio.Track(name) for name in names] if names else [None, None]
    skeletons, frames = [sio.Skeleton(list(parts))] * 2, []
    if second:
        skeletons[1] = sio.Skeleton(second, name="second")
    videos = [sio.Video(os.path.abspath(f"day{n}/cage.mp4"), open_backend=False) for n in days]
    for (video, frame), shift in shifts.items():
        skeleton = skeletons[video]
        points = np.array([POINTS[part] for part in skeleton.node_names], float) + (shift, 1000 * video)
        frames.append(sio.LabeledFrame(videos[video], frame, [kind.from_numpy(points, skeleton=skeleton, track=tracks[video])]))
    sio.Labels(frames, skeletons=skeletons[:2 if second else 1]).save(path)

def measure(parts, shifts, labelled=("head", "tail"), video_index=None, ranges=None, second=None, days=(0, 1),
            names=None, has_tracker=False):
    save("labels.slp", sio.Instance, labelled, dict.fromkeys(ALL if days[1] else shifts, 0), second, days, ["male", "female"])
    save("predictions.slp", sio.PredictedInstance, parts, shifts, days=days, names=names)
    files = {"source": "labels.slp", "predictions": "predictions.slp", "record": "r", "scratch": "s"}
    main(json.dumps({**files, "video_index": video_index, "ranges": ranges, "has_tracker": has_tracker}))
    return json.load(open("r"))

ALL = {(0, 0): 1, (0, 5): 1, (1, 0): 3, (1, 5): 3}
print(json.dumps({
    "all": measure(["head", "tail"], ALL),
    "reordered": measure(["tail", "head"], dict(reversed(ALL.items()))),
    "omitted": measure(["head", "tail"], {(1, 5): 3}),
    "nothing": measure(["head", "tail"], {}),
    "astray": measure(["head", "tail"], {(0, 0): 1, (0, 5): 9000, (0, 7): 1}),
    "selected": measure(["head", "tail"], {(1, 5): 3}, video_index=1, ranges=[[2, 9]]),
    "point": measure(["head"], {(0, 0): 1, (1, 0): 3}, labelled=["head"]),
    "two skeletons": measure(["head", "tail"], ALL, second=["tail", "head"]),
    "listed twice": measure(["head", "tail"], {(0, 0): 1, (1, 5): 3}, days=(0, 0)),
    "twice": measure(["head", "tail"], ALL, days=(0, 0)),
    "mixed": measure(["head", "tail"], ALL, second=["tail", "nose"]),
    "other": measure(["nose", "tail"], ALL),
    "named": [
        measure(["head", "tail"], ALL, names=names, has_tracker=has_tracker).get("identity_metrics")
        for names, has_tracker in [
            (["male", "female"], False), (["female", "male"], False), (["male", "pup"], False),
            (["track_0", "track_1"], True), (None, False),
        ]
    ],
}))`;

Deno.test({
  name: "accuracy: every labelled frame counts, by its own video and body parts",
  ignore: lacks("sleap-nn", "sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      // sleap-nn logs to standard output too.
      const printed = await sleapPython(PROGRAM, folder);
      const { other, mixed, twice, astray, named, ...records } = JSON.parse(
        printed.split("\n").at(-1) ?? "",
      );
      const rows = Object.entries<{ body_parts: string[]; labelled_frames: number }>(records).map((
        [name, record],
      ) => {
        const { error_median_px, map, recall } = figuresOf(
          metricsSchema.parse(record),
          record.body_parts,
        );
        return [name, record.labelled_frames, error_median_px, map?.toFixed(2), recall];
      });
      deepEqual(rows, [
        ["all", 4, 2, "1.00", 1],
        ["reordered", 4, 2, "1.00", 1],
        ["omitted", 4, 3, "0.26", 1],
        ["nothing", 4, null, "0.00", null],
        ["selected", 1, 3, "1.00", 1],
        ["point", 4, 2, undefined, 0.5],
        ["two skeletons", 4, 2, "1.00", 1],
        ["listed twice", 2, 2, "1.00", 1],
      ]);
      deepEqual(
        [records.omitted, records.nothing, records.point, astray].map((one) => one.animals),
        [
          { labelled: 4, predicted: 1, matched: 1 },
          { labelled: 4, predicted: 0, matched: 0 },
          { labelled: 4, predicted: 2, matched: 2 },
          { labelled: 4, predicted: 2, matched: 1 },
        ],
      );
      deepEqual(named, [...[4, 0, 2].map((right) => ({ compared: 4, right })), null, null]);
      match(mixed.unmeasured, /skeletons with different body parts/);
      match(twice.unmeasured, /a frame is labelled twice/);
      match(other.unmeasured, /predicts nose, tail, but the labels have head, tail/);
    }),
});
