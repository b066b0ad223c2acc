/** Compares the rules about tracker options, and the filters of existing predictions, with sleap-nn. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { z } from "zod";
import { ignoredOptionWarnings } from "../../../lib/sleap/runner/ignored_option.ts";
import { trackFlag } from "../../../lib/sleap/runner/option_group.ts";
import {
  appearanceOption,
  detectionFault,
  trackerFault,
} from "../../../lib/sleap/runner/tracker_fault.ts";
import {
  type TrackerSettings,
  TRACKING_OPTIONS,
  trackingOptionArgs,
} from "../../../lib/sleap/runner/tracking_option.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import { sampled } from "../../support/test_size.ts";
import TRACKED_POSES from "./tracked_poses.py" with { type: "text" };

/** Lets a program import `loop_order.py`. */
const WITH_LOOP = `import sys
sys.dont_write_bytecode = True
sys.path.append(${JSON.stringify(import.meta.dirname)})
from loop_order import run_loop
`;
const BODY_PARTS = 5;

interface Case {
  readonly options: TrackerSettings;
  readonly parts?: number;
  /** One of sleap-nn's, or `loop` for the worker's own. */
  readonly command?: string;
}

/** Returns the digest of each case's tracks, or null if sleap-nn fails. */
function digests(cases: readonly Case[]): Promise<(string | null)[]> {
  const lines = cases.map(({ options, parts = BODY_PARTS, command = "predict" }) => [
    parts,
    [command, ...trackingOptionArgs({ tracking: true, ...options })],
  ]);
  return withFolder(async (folder) => {
    const printed = await sleapPython(WITH_LOOP + TRACKED_POSES, folder, JSON.stringify(lines));
    return z.array(z.string().nullable()).parse(JSON.parse(printed.split("\n").at(-1) ?? ""));
  });
}

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name: `sleap-nn: ${name}`, ignore: lacks("sleap-nn"), fn });
}

const choices = (name: string) => {
  const { kind = "flag" } = TRACKING_OPTIONS[name] ?? {};
  return [undefined, ...typeof kind === "string" ? [] : kind];
};
const PAIRS = choices("features").flatMap((features) =>
  choices("scoring_method").map((scoring_method) => ({ features, scoring_method }))
);
const NEEDING_COUNT: TrackerSettings[] = [
  { post_connect_single_breaks: true },
  { tracking_pre_cull_to_target: 1 },
  { tracking_pre_cull_to_target: 0 },
  { use_kalman: true },
  { use_kalman: true, use_flow: true },
];
const COUNTS = [
  {},
  { max_tracks: 2 },
  { max_instances: 2 },
  { tracking_target_instance_count: 2 },
  { max_instances: 2, tracking_target_instance_count: 0 },
];

test("exactly the tracker options that fail are refused", async () => {
  const counted = NEEDING_COUNT.flatMap((one) =>
    COUNTS.map((count) => ({ options: { ...one, ...count } }))
  );
  const cases: Case[] = [
    ...sampled(PAIRS.flatMap((options) => [{ options }, { options, parts: 1 }]), 3),
    ...sampled(counted, 2),
    { options: { use_flow: true, of_window_size: "2" } },
    { options: { use_flow: true, of_window_size: "3" } },
    { options: { use_flow: true, of_img_scale: "0" } },
    { options: { track_buffer: "5" } },
    { options: { tracker: "sort", scoring_method: "iou" } },
    { options: { tracker: "sort", features: "masks" } },
    { options: { tracker: "sort", use_kalman: true } },
  ];
  const results = await digests(cases);
  const wrong = cases.filter(({ options: given, parts = BODY_PARTS }, index) => {
    const options = { tracking: true, ...given };
    const refusal = trackerFault(options) ?? appearanceOption(options) ??
      detectionFault(options, [parts === 1 ? "points" : "poses"]);
    return (refusal !== undefined) !== (results[index] === null);
  });
  deepEqual(wrong, []);
});

test("an option that is said to have no effect changes no track", async () => {
  const base = { max_tracks: 3 };
  const ignored: TrackerSettings[] = [
    { max_instances: 1 },
    { crop_size: "8", filter_min_centroid_distance: "50" },
    { candidates_method: "fixed_window" },
    { robust_best_instance: 0.1 },
    { tracking_target_instance_count: 1 },
    { tracking_pre_cull_iou_threshold: 0.1 },
    { tracking_clean_iou_threshold: 0.1 },
    { filter_overlapping_threshold: 0.1 },
    { of_window_size: "5", kf_init_frame_count: "2", euclidean_scale: "5" },
  ];
  const facts = { modelTypes: [], input: "labels", mayHaveMasks: false } as const;
  const cases = [{}, ...ignored].map((options) => ({
    options: { ...base, ...options },
    command: "loop",
  }));
  const [plain, ...results] = await digests(cases);
  ok(plain);
  for (const [index, options] of ignored.entries()) {
    const said = ignoredOptionWarnings({ tracking: true, ...base, ...options }, facts, trackFlag);
    ok(Object.keys(options).every((name) => said.join().includes(trackFlag(name))), said.join());
    equal(results[index], plain, JSON.stringify(options));
  }
});

test("filtered predictions get the tracks of sleap-nn track", async () => {
  const filters: TrackerSettings[] = [
    {},
    { filter_overlapping: true },
    { filter_overlapping: true, filter_overlapping_method: "oks", filter_overlapping_threshold: 0 },
    { filter_min_visible_nodes: "5" },
    { filter_min_instance_score: "0.5" },
    { filter_min_mean_node_score: "0.75" },
    {
      filter_overlapping: true,
      filter_overlapping_threshold: 0.3,
      filter_min_visible_node_fraction: "0.9",
    },
  ];
  const results = await digests(
    ["track", "loop"].flatMap((command) => filters.map((options) => ({ options, command }))),
  );
  const theirs = results.slice(0, filters.length);
  const ours = results.slice(filters.length);
  equal(new Set(theirs.filter(Boolean)).size, filters.length);
  deepEqual(ours, theirs);
});

/** Two labels overlap each other, and two predictions whose scores are those of a bottom-up model. */
const FILTER_CORRECTIONS = `
import numpy as np, sleap_io as sio
from sleap_rtc_worker.prediction.pose_filters import apply_filters
points, skeleton = np.array([[0, 0], [9, 9], [np.nan, np.nan]]), sio.Skeleton(["a", "b", "c"])
limits = ("visible_nodes", "visible_node_fraction", "mean_node_score", "instance_score")
for method, strict in [("iou", None), ("oks", None), *(("iou", name) for name in limits)]:
    poses = [sio.PredictedInstance.from_numpy(points, skeleton, np.ones(3), s) for s in (6, 7)]
    poses += [sio.Instance.from_numpy(points, skeleton) for _ in range(2)]
    frame = sio.LabeledFrame(sio.Video("a.mp4", open_backend=False), 0, poses)
    apply_filters(sio.Labels([frame]), {
        "filter_overlapping": True,
        "filter_overlapping_method": method,
        "filter_overlapping_threshold": 0.5,
        **{f"filter_min_{name}": 9 * (name == strict) for name in limits},
    })
    print(len(frame.user_instances), len(frame.predicted_instances))
`;

test("no filter removes a label", async () => {
  const counts = await sleapPython(FILTER_CORRECTIONS);
  deepEqual(counts.split("\n"), ["2 1", "2 1", "2 0", "2 0", "2 0", "2 0"]);
});

/** Arguments: a folder and command lines. Three animals are labelled in frames 0 and 2 of four. */
const TRACK_LABELS = `
import contextlib, os, sys, numpy as np, sleap_io as sio
os.chdir(sys.argv[1])
sio.save_video(np.zeros((4, 32, 32, 3), np.uint8), "a.mp4")
video, skeleton = sio.load_video("a.mp4"), sio.Skeleton(["a", "b"])
places = [np.array([[0.0, 0], [6, 6]]) + 10 * animal for animal in range(3)]
def poses(at):
    found = [sio.PredictedInstance.from_numpy(x, skeleton, np.ones(2), 7) for x in places if at]
    # In frame 2, a prediction of the last animal remains beside its label.
    sources = [*found[:2], None] if at else [None] * 3
    labels = [sio.Instance.from_numpy(x, skeleton, from_predicted=y) for x, y in zip(places, sources)]
    return found + labels * (at % 2 == 0)
sio.Labels([sio.LabeledFrame(video, at, poses(at)) for at in range(4)]).save("a.slp")
counts = []
for at, line in enumerate(sys.argv[2:]):
    if os.fork() == 0:
        with contextlib.suppress(SystemExit):
            run_loop(f"{line} --data_path a.slp -o ./{at}.slp --tracking".split())
        os._exit(0)
    os.wait()
    counts.append(os.path.exists(f"{at}.slp") and sum(len(x.user_instances) for x in sio.load_slp(f"{at}.slp")))
print(*counts)
`;

test("no tracker option removes or repeats a label", async () => {
  const classic = [
    "--max_tracks 2",
    "",
    "--max_instances 1",
    "--min_new_track_points 5 --no_empty_frames",
    "--tracking_clean_instance_count 1 --tracking_clean_iou_threshold 0.1",
    "--tracking_target_instance_count 2 --tracking_pre_cull_to_target 1",
    "--tracking_target_instance_count 2 --post_connect_single_breaks",
    "--tracking_target_instance_count 2 --use_kalman",
    "--use_flow --frames 0-2",
  ];
  const lines = [
    ...sampled(classic, 2),
    "--tracker bytetrack --max_tracks 1",
    "--link_tracklets --max_tracks 1",
    "--video_index 0 --max_tracks 1",
  ];
  await withFolder(async (folder) => {
    const counts = (await sleapPython(WITH_LOOP + TRACK_LABELS, folder, ...lines)).split("\n").at(
      -1,
    )?.split(
      " ",
    );
    deepEqual(lines.map((line, at) => [line, counts?.[at]]).filter(([, kept]) => kept !== "6"), []);
    ok(
      Deno.readTextFileSync(`${folder}/sleap-rtc-warnings.txt`).includes(
        "no track to 2 of your labels",
      ),
    );
  });
});

/** Argument: a folder. Two animals stand still, and the first is corrected in the middle frame. */
const TRACK_CORRECTION = `
import os, sys, numpy as np, sleap_io as sio
os.chdir(sys.argv[1])
sio.save_video(np.zeros((3, 32, 32, 3), np.uint8), "a.mp4")
video, skeleton, tracks = sio.load_video("a.mp4"), sio.Skeleton(["a", "b"]), [sio.Track("x"), sio.Track("y")]
places = [np.array([[0.0, 0], [6, 6]]) + 20 * animal for animal in range(2)]
def poses():
    return [sio.PredictedInstance.from_numpy(x, skeleton, np.ones(2), 1, t) for x, t in zip(places, tracks)]
frames = [sio.LabeledFrame(video, at, poses()) for at in range(3)]
wrong = frames[1][0]
wrong.points["xy"] += 9
frames[1].instances.append(sio.Instance.from_numpy(places[0], skeleton, tracks[0], from_predicted=wrong))
sio.Labels(frames).save("a.slp")
run_loop("--data_path a.slp -o ./b.slp --tracking".split())
saved = sio.load_slp("b.slp")
print(len(saved.tracks), *(f"{type(x).__name__}:{x.track.name}:{x.numpy()[0, 0]:.0f}" for x in saved[1]))
`;

test("a corrected frame is tracked with its other animals, and without the wrong pose", () =>
  withFolder(async (folder) => {
    const printed = await sleapPython(WITH_LOOP + TRACK_CORRECTION, folder);
    equal(printed.split("\n").at(-1), "2 Instance:track_0:0 PredictedInstance:track_1:20");
  }));
