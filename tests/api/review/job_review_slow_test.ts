/** Tests the project that a review writes from `predictions.slp`, whose every tenth frame has a spurious fly. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { reviewWarnings } from "../../../lib/api/requests/further_labels.ts";
import { reviewJob } from "../../../lib/api/review/job_review.ts";
import { countPredictions } from "../../../lib/sleap/labels/prediction_count.ts";
import { inspectPackage } from "../../../lib/sleap/labels/training_package.ts";
import type { QualityFlag, VideoQuality } from "../../../lib/sleap/quality/video_quality.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";

const PREDICTIONS = fixture("predictions.slp");

function row(predictions: string | undefined, ...flags: QualityFlag[]): VideoQuality {
  const measured = { figures: undefined, unmeasured: undefined, severity: 0 };
  return { video: "arena.mp4", taskId: undefined, predictions, videoIndex: 0, flags, ...measured };
}

function review(output: string, frames: number, ...rows: VideoQuality[]) {
  return reviewJob("job-1", { output, frames }, () => Promise.resolve(rows));
}

Deno.test("a review has the doubtful frames as predictions, which cannot be trained on", () =>
  withFolder(async (folder) => {
    const { file, frames, warnings } = await review(join(folder, "new/r.slp"), 3, row(PREDICTIONS));
    deepEqual(frames.map(({ frame }) => frame % 10), [0, 0, 0]);
    match(warnings.join(), /SLEAP will ask for 1 video .*videos\/arena\.mp4/);
    const { animals, tracks } = await countPredictions(file);
    deepEqual([animals, tracks, readdirSync(join(folder, "new"))], [9, 0, ["r.slp"]]);
    await rejects(
      inspectPackage(file, { frames: "anywhere" }),
      /3 predicted frames but no labelled/,
    );
  }));

Deno.test("flagged frames are preferred, unless their picture is faulty", () =>
  withFolder(async (folder) => {
    const flagged = row(
      PREDICTIONS,
      { kind: "blank", reason: "blank", ranges: [[0, 79]] },
      { kind: "low_scores", reason: "unsure", ranges: [[81, 89]] },
    );
    const { frames } = await review(join(folder, "r.slp"), 50, flagged);
    equal(frames.length, 20);
    ok(frames.every(({ frame }) => frame >= 80));
    ok(frames.slice(0, 2).some(({ reason }) => reason === "unsure"));
  }));

Deno.test("a review names what it leaves out, and never replaces a file", () =>
  withFolder(async (folder) => {
    const [output, damaged] = [join(folder, "r.slp"), join(folder, "damaged.slp")];
    await Deno.writeTextFile(damaged, "text");
    await rejects(review(output, 1, row(fixture("flies.slp"))), /no frames to review\. All its/);
    await rejects(review(output, 0, row(PREDICTIONS)), /1 to 1000 frames/);
    await rejects(review(join(folder, "r.pkg.slp"), 1, row(PREDICTIONS)), /must name a \.slp/);
    await rejects(review(damaged, 1, row(PREDICTIONS)), /already exists/);
    await rejects(review(join(damaged, "r.slp"), 1, row(PREDICTIONS)), /Cannot write/);
    const late = async () => {
      await Deno.writeTextFile(output, "mine");
      return [row(PREDICTIONS)];
    };
    await rejects(reviewJob("job-1", { output }, late), /already exists/);
    equal(await Deno.readTextFile(output), "mine");
    const rows = [row(undefined), row(damaged), row(PREDICTIONS)];
    const { warnings } = await review(join(folder, "other.slp"), 1, ...rows);
    match(warnings.join("\n"), /1 video without predictions.*\n.*damaged\.slp is not a SLEAP/);
    deepEqual(readdirSync(folder).toSorted(), ["damaged.slp", "other.slp", "r.slp"]);
  }));

/** Writes predictions with identities, a symmetry, a missing point and an empty frame. */
const WRITE = `
import sys, numpy as np, sleap_io as sio
skeleton = sio.Skeleton(["nose", "öhr", "ear"], [("nose", "ear")], [("öhr", "ear")], "mouse")
male = sio.Track("male")
def animals(frame):
    points = np.array([[frame, 2.5], [np.nan, np.nan], [7, 8]])
    return [sio.PredictedInstance.from_numpy(points, skeleton, np.ones(3) / 2, 0.25, track=male)]
images = ["/b/1.png", "/b/2.png"]
listed = {"filename": images[0], "filenames": images}
videos = [
    sio.Video("/día 1/a.mp4", open_backend=False),
    sio.Video(images, backend_metadata=listed, open_backend=False),
]
frames = [sio.LabeledFrame(video, at, animals(at) if at else []) for video in videos for at in (0, 1)]
sio.Labels(frames).save(sys.argv[1])
`;
const COMPARE = `
import sys, sleap_io as sio
source, review = (sio.load_slp(path, open_videos=False) for path in sys.argv[1:])
def contents(labels):
    def animal(one):
        return type(one).__name__, one.track.name, one.score, one.numpy(scores=True)[[0, 2]].tolist(), one.n_visible
    frames = [(str(f.video.filename), f.frame_idx, [animal(one) for one in f]) for f in labels]
    return sorted(frames), labels.skeleton.name, labels.skeleton.edge_names, len(labels.skeleton.symmetries)
assert contents(source) == contents(review), (contents(source), contents(review))
assert [(s.video, s.frame_idx) for s in review.suggestions] == [(f.video, f.frame_idx) for f in review]
print(len(review.suggestions), review.skeleton.matches(source.skeleton, require_same_order=True))
`;

Deno.test({
  name: "sleap-io reads the same skeleton, videos and poses from a review as from its predictions",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      const predictions = join(folder, "predictions.slp");
      await sleapPython(WRITE, predictions);
      const { file } = await review(join(folder, "r.slp"), 9, row(predictions));
      equal(await sleapPython(COMPARE, predictions, file), "4 True");
    }),
});

/** Corrects every animal of the first frame, and one of the second. */
const CORRECT = `
import sys, sleap_io as sio
labels = sio.load_slp(sys.argv[1], open_videos=False)
for frame, animals in zip(labels, (None, 1)):
    frame.instances += [
        sio.Instance.from_numpy(one.numpy(), skeleton=labels.skeleton, from_predicted=one)
        for one in frame.instances[:animals]
    ]
labels.save(sys.argv[1])
`;

Deno.test({
  name: "a training warns of half corrected frames, and never learns a review's predictions",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      const { file } = await review(join(folder, "r.slp"), 5, row(PREDICTIONS));
      await sleapPython(CORRECT, file);
      equal((await inspectPackage(file, { frames: "anywhere" })).labelledFrames, 2);
      match((await reviewWarnings([file], false)).join(), /than predicted animals in 1 frame\./);
      await rejects(reviewWarnings([fixture("flies.slp"), file], true), /user_instances_only/);
      deepEqual(await reviewWarnings([fixture("flies.slp")], true), []);
    }),
});
