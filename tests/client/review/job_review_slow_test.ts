/** Tests the project that a review writes from `predictions.slp`, whose every tenth frame has a spurious fly. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { appendFileSync, copyFileSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { reviewJob } from "../../../lib/client/review/job_review.ts";
import { provenancePathOf } from "../../../lib/sleap/runner/result_files.ts";
import type { RequestInfo } from "../../../lib/results/provenance.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { requireWholeCorrections } from "../../../lib/planning/further_labels.ts";
import { countPredictions } from "../../../lib/sleap/labels/prediction_count.ts";
import { previewPredictions } from "../../../lib/sleap/labels/prediction_preview.ts";
import { addSuggestions } from "../../../lib/sleap/labels/review/swap_suggestions.ts";
import { inspectPackage } from "../../../lib/sleap/labels/training_package.ts";
import type { QualityFlag, VideoQuality } from "../../../lib/sleap/quality/video_quality.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";

/** Copies the predictions into `folder`, with `video` as their recording. */
function predictionsIn(folder: string, video = "flies.mp4"): string {
  mkdirSync(join(folder, "videos"), { recursive: true });
  copyFileSync(fixture(video), join(folder, "videos/arena.mp4"));
  copyFileSync(fixture("predictions.slp"), join(folder, "predictions.slp"));
  return join(folder, "predictions.slp");
}

function row(predictions: string | undefined, ...flags: QualityFlag[]): VideoQuality {
  const measured = { figures: undefined, unmeasured: undefined, severity: 0 };
  return { video: "arena.mp4", taskId: undefined, predictions, videoIndex: 0, flags, ...measured };
}

function storeOf(output: string): LocalStore {
  return new LocalStore(join(dirname(output), "home"));
}

function review(output: string, frames: number, ...rows: VideoQuality[]) {
  return reviewJob("job-1", { output, frames }, () => Promise.resolve(rows), storeOf(output));
}

Deno.test("a review has the doubtful frames as predictions, which cannot be trained on", () =>
  withFolder(async (folder) => {
    const { file, frames } = await review(join(folder, "new/r.slp"), 3, row(predictionsIn(folder)));
    deepEqual(frames.map(({ frame }) => frame % 10), [0, 0, 0]);
    const { animals, tracks } = await countPredictions(file);
    deepEqual([animals, tracks, readdirSync(join(folder, "new")).toSorted()], [9, 0, [
      "home",
      "r.slp",
    ]]);
    await rejects(
      inspectPackage(file, { frames: "anywhere" }),
      /3 predicted frames but no labelled/,
    );
  }));

Deno.test("flagged frames are preferred, and a faulty picture removes none that has animals", () =>
  withFolder(async (folder) => {
    const flagged = row(
      predictionsIn(folder),
      { kind: "blank", reason: "blank", ranges: [[0, 79]] },
      { kind: "low_scores", reason: "unsure", ranges: [[81, 89]] },
    );
    const { frames, warnings } = await review(join(folder, "r.slp"), 200, flagged);
    equal(frames.length, 100);
    match(warnings.join(), /The 100 frames show only (\d+) doubtful moments.* --frames \1 /);
    ok(frames.every(({ reason }) => reason !== "blank"));
    ok(frames.slice(0, 2).some(({ reason }) => reason === "unsure"));
  }));

Deno.test("a review names what it leaves out, and never replaces a file", () =>
  withFolder(async (folder) => {
    const output = join(folder, "r.slp");
    const damaged = join(folder, "damaged.slp");
    await Deno.writeTextFile(damaged, "text");
    await rejects(review(output, 1, row(fixture("flies.slp"))), /no frames to review\. All its/);
    await rejects(review(output, 0, row(predictionsIn(folder))), /1 to 1000 frames/);
    await rejects(
      review(join(folder, "r.pkg.slp"), 1, row(predictionsIn(folder))),
      /must name a \.slp/,
    );
    await rejects(review(damaged, 1, row(predictionsIn(folder))), /already exists/);
    await rejects(review(join(damaged, "r.slp"), 1, row(predictionsIn(folder))), /Cannot write/);
    const late = async () => {
      await Deno.writeTextFile(output, "mine");
      return [row(predictionsIn(folder))];
    };
    await rejects(reviewJob("job-1", { output }, late, storeOf(output)), /already exists/);
    equal(await Deno.readTextFile(output), "mine");
    const rows = [row(undefined), row(damaged), row(predictionsIn(folder))];
    const { warnings } = await review(join(folder, "other.slp"), 1, ...rows);
    match(warnings.join("\n"), /1 video without predictions.*\n.*damaged\.slp is not a SLEAP/);
    deepEqual(readdirSync(folder).toSorted(), [
      "damaged.slp",
      "home",
      "other.slp",
      "predictions.slp",
      "r.slp",
      "videos",
    ]);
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
    sio.Video(sys.argv[2], open_backend=False),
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
      const video = join(folder, "día a.mp4");
      await Deno.copyFile(fixture("flies.mp4"), video);
      await sleapPython(WRITE, predictions, video);
      const { file } = await review(join(folder, "r.slp"), 9, row(predictions));
      equal(await sleapPython(COMPARE, predictions, file), "4 True");
      const blank = row(predictions, { kind: "blank", reason: "blank", ranges: [[0, 1]] });
      const { frames } = await review(join(folder, "blank.slp"), 9, blank);
      deepEqual(frames.filter(({ video }) => video.endsWith("a.mp4")).map(({ frame }) => frame), [
        1,
      ]);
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
  name: "a training refuses half corrected frames, and never learns a review's predictions",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      const { file } = await review(join(folder, "r.slp"), 5, row(predictionsIn(folder)));
      await sleapPython(CORRECT, file);
      equal((await inspectPackage(file, { frames: "anywhere" })).labelledFrames, 2);
      await rejects(requireWholeCorrections([file], false), /in 1 labelled frame: /);
      const files = [fixture("flies.slp"), file];
      await rejects(requireWholeCorrections(files, true), /user_instances_only/);
    }),
});

/**
 * Writes videos with dropped frames that show their numbers, and predictions whose x is that number.
 * The model's labels name the first 20 frames of the even video through a copy.
 */
const WRITE_DROPPED = `
import os, shutil, sys, av, numpy as np, sleap_io as sio
os.chdir(sys.argv[1])
skeleton = sio.Skeleton(["nose"])
for name, codec in zip(sys.argv[2:], ["libx264", "libx264", "libx264", "libx264", "mpeg4"]):
    with av.open(name, "w") as file:
        stream = file.add_stream(codec, rate=30, options={"g": "12", "qmax": "3"}, width=64, height=16)
        for number in range(80):
            bits = np.kron(30 + 190 * np.unpackbits(np.uint8([number])), np.ones((16, 8), np.uint8))
            frame = av.VideoFrame.from_ndarray(bits, format="gray")
            frame.pts = number + (0 if "even" in name else 5 * (number > 10) + 3 * (number > 35))
            file.mux(stream.encode(frame))
        file.mux(stream.encode())
    video = sio.load_video(os.path.abspath(name))
    animal = lambda x: sio.PredictedInstance.from_numpy(np.array([[x, 1.0]]), skeleton, np.ones(1), 1)
    sio.Labels([sio.LabeledFrame(video, at, [animal(at)]) for at in range(80)]).save(name + ".slp")
os.mkdir("model")
copy = sio.load_video(shutil.copyfile(sys.argv[2], os.path.abspath("copy.mp4")))
label = lambda: sio.Instance.from_numpy(np.ones((1, 2)), skeleton)
labels = sio.Labels([sio.LabeledFrame(copy, at, [label()]) for at in range(20)])
labels.save("model/labels_gt.train.0.slp")
`;
/** Prints the numbers that are predicted and shown in each suggested frame, after a jump to it. */
const SHOWN = `
import json, sys, numpy as np, sleap_io as sio
def shown(frame):
    image = sio.load_video(frame.video.filename, keep_open=False)[frame.frame_idx]
    return int(np.packbits(image[8, 4::8, 0] > 125)[0])
frames = sio.load_slp(sys.argv[1])
print(json.dumps([[int(one[0].numpy()[0, 0]) for one in frames], [shown(one) for one in frames]]))
`;

Deno.test({
  name: "a review has no frame that the model has learnt, and each prediction on its own picture",
  ignore: lacks("sleap-nn", "sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      const videos = ["even.mp4", "a.mp4", "b.mkv", "c.avi", "d.avi"];
      await sleapPython(WRITE_DROPPED, folder, ...videos);
      const [even = "", ...uneven] = videos.map((name) => join(folder, `${name}.slp`));
      const moved = await review(join(folder, "r.slp"), 160, ...uneven.map((file) => row(file)));
      match(moved.warnings.join(), /Frames were dropped in 4 videos/);
      const [predicted, shown] = JSON.parse(await sleapPython(SHOWN, moved.file));
      deepEqual([shown.length, shown], [160, predicted]);

      const reviewWith = async (name: string, model: Partial<RequestInfo>) => {
        const none = { files: [] };
        const request = {
          submitted_at: "",
          sleap_rtc_version: "",
          worker_videos: [],
          options: {},
          inputs: none,
          models: none,
          videos: none,
          ...model,
        };
        const record = { format: 1, job_id: "job-1", request, worker: { id: "" }, results: [] };
        await Deno.writeTextFile(provenancePathOf(even), JSON.stringify(record));
        const { frames, warnings } = await review(join(folder, name), 100, row(even));
        const aboutLabels = warnings.filter((text) => !text.startsWith("No frame looks wrong"));
        return [frames.length, Math.min(...frames.map(({ frame }) => frame)), aboutLabels.length];
      };
      const path = join(folder, "model/best.ckpt");
      const files = [{ path, bytes: 0, modified: null, fingerprint: "", sha256: null }];
      deepEqual(await reviewWith("own.slp", { models: { files } }), [60, 20, 0]);
      const id = jobIdSchema.parse("job-model0123456789abcdef");
      deepEqual(await reviewWith("foreign.slp", { model_job: id }), [80, 0, 1]);
      await storeOf(even).addPublication(id, [dirname(path)]);
      deepEqual(await reviewWith("published.slp", { model_job: id }), [60, 20, 0]);
    }),
});

/** Writes predictions on both halves of a picture. Each pose lies on its half's only bright pixel. */
const WRITE_WELLS = `
import os, sys, imageio.v3 as iio, numpy as np, sleap_io as sio
os.chdir(sys.argv[1])
plate = np.zeros((16, 32), "uint8")
plate[3, 4] = plate[9, 16 + 7] = 255
iio.imwrite("plate.png", plate)
whole = sio.load_video(os.path.abspath("plate.png"))
skeleton = sio.Skeleton(["head"])
wells = [(whole.crop((0, 0, 16, 16)), [4, 3]), (whole.crop((16, -2, 34, 16), fill=9), [7, 11])]
frames = [
    sio.LabeledFrame(video, 0, [sio.PredictedInstance.from_numpy(np.array([at], float), skeleton, np.ones(1), 0.5)])
    for video, at in [*wells, (whole, [23, 9])]
]
sio.Labels(frames).save("wells.slp")
`;
/** Prints the picture's size and first pixel, and the pixel under the pose, for each frame. */
const UNDER_POSES = `
import json, sys, sleap_io as sio
def seen(frame):
    x, y = frame[0].numpy()[0].astype(int)
    return [*frame.image.shape[:2], int(frame.image[0, 0, 0]), int(frame.image[y, x, 0])]
print(json.dumps([sorted(seen(frame) for frame in sio.load_slp(path)) for path in sys.argv[1:]]))
`;

Deno.test({
  name: "both kinds of review and the player keep the crops of one recording",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      await sleapPython(WRITE_WELLS, folder);
      const source = join(folder, "wells.slp");
      const { file } = await review(join(folder, "r.slp"), 3, row(source));
      const copy = join(folder, "copy.slp");
      await Deno.copyFile(source, copy);
      const moved = new Map([0, 1].map((video) => [video, [join(folder, "plate.png")]]));
      await addSuggestions({ copy, source, moved, frames: [{ video: 1, frame: 0 }] });
      const seen = [[16, 16, 0, 255], [16, 32, 0, 255], [18, 18, 9, 255]];
      deepEqual(JSON.parse(await sleapPython(UNDER_POSES, file, copy)), [seen, seen]);
      const { crop, shape } = await previewPredictions(source) ?? {};
      deepEqual([crop?.crop, shape?.width], [[0, 0, 16, 16], 32]);
    }),
});

Deno.test("a review tells an unreadable video or model from an absent one", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const predictions = predictionsIn(folder);
    const path = join(folder, "model/best.ckpt");
    const request = {
      submitted_at: "",
      sleap_rtc_version: "",
      worker_videos: [],
      options: {},
      inputs: { files: [] },
      videos: { files: [] },
      models: { files: [{ path, bytes: 0, modified: null, fingerprint: "", sha256: null }] },
    };
    const record = { format: 1, job_id: "job-1", request, worker: { id: "" }, results: [] };
    await Deno.writeTextFile(provenancePathOf(predictions), JSON.stringify(record));
    const absent = await review(join(folder, "absent.slp"), 3, row(predictions));
    match(absent.warnings.join(), /labels are not on this computer/);

    await Deno.symlink("unmounted", join(folder, "model"));
    const { frames, warnings } = await review(join(folder, "unknown.slp"), 3, row(predictions));
    deepEqual([frames.length, warnings.length], [3, 1]);
    match(warnings[0] ?? "", /^Cannot read .*model.* \(a link leads .*may repeat frames/);

    const withoutVideo = () => review(join(folder, "r.slp"), 3, row(predictions));
    await Deno.remove(join(folder, "videos"), { recursive: true });
    await rejects(withoutVideo(), /no frames to review.*arena\.mp4 is not here/);
    await Deno.symlink("unmounted", join(folder, "videos"));
    await rejects(withoutVideo(), /no frames to review.*arena\.mp4 cannot be read \(a link leads /);
  }));

Deno.test("a review leaves out a video whose dropped frames it cannot renumber", () =>
  withFolder(async (folder) => {
    const even = row(predictionsIn(join(folder, "even")));
    const uneven = row(predictionsIn(join(folder, "uneven"), "dropped.mp4"));
    const retracked = { ...uneven, video: "poses.slp" };
    await rejects(review(join(folder, "r.slp"), 3, retracked), /no frames to review.*`ffmpeg -i /);
    // An empty segment index, with which seeks cannot be predicted.
    appendFileSync(join(folder, "uneven/videos/arena.mp4"), "\0\0\0\x08sidx");
    await rejects(review(join(folder, "r.slp"), 3, uneven), /no frames to review.*`ffmpeg -i /);
    const { frames, warnings } = await review(join(folder, "r.slp"), 9, uneven, even);
    deepEqual(
      new Set(frames.map(({ video }) => video)),
      new Set([join(folder, "even/videos/arena.mp4")]),
    );
    match(warnings.join(), /Left out 1 video\. .*uneven.* lacks some frames/);
  }));
