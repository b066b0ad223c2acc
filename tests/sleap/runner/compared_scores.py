"""Tracks generated poses with and without `frame_scores.py`.

Prints JSON: for each case, its log and whether all scores and tracks were equal in every bit.
"""

import contextlib
import io
import json
import warnings
from unittest import mock

import numpy as np
import sleap_io as sio
import sleap_nn
from sleap_nn.tracking.tracker import Tracker
from sleap_rtc_worker.shortcuts.frame_scores import score_frames_at_once

# Animals, body parts and frames.
SCENES = {"pair": (2, 13, 60), "crowd": (7, 5, 30), "points": (3, 1, 40)}
CENTROIDS = {"features": "centroids", "scoring_method": "euclidean_dist"}
BOXES = {"features": "bboxes", "scoring_method": "iou"}
QUANTILE = {"scoring_reduction": "robust_quantile", "robust_best_instance": 0.8}
OPTIONS = [
    {},
    {"candidates_method": "local_queues"},
    {"max_tracks": 2, "track_matching_method": "greedy"},
    # NumPy adds eight or more numbers in another order.
    {"window_size": 20, "oks_stddev": 0.07},
    {"min_match_points": 4, "min_new_track_points": 2},
    {"scoring_reduction": "max"},
    QUANTILE,
    {"scoring_method": "euclidean_dist"},
    CENTROIDS,
    {**CENTROIDS, **QUANTILE, "max_tracks": 3},
    BOXES,
    {**BOXES, "scoring_reduction": "max", "use_flow": True},
    {"use_flow": True},
    {"use_kalman": True, "tracking_target_instance_count": 2},
]


def generate(animals, parts, length):
    """Animals overlap and hide, points are missing, and the longest gap outlasts a window."""
    random = np.random.default_rng(animals)
    steps = random.normal(0, 0.7, (length, animals, parts, 2))
    points = (random.uniform(20, 76, (animals, parts, 2)) + steps.cumsum(0)).astype(np.float32)
    points[random.random((length, animals, parts)) < 0.1] = np.nan
    points[12, 0] = np.nan
    is_shown = random.random((length, animals)) < 0.85
    is_shown[[0, 5, *range(18, 25)]] = False
    skeleton = sio.Skeleton([f"part{index}" for index in range(parts)])
    return [
        [sio.PredictedInstance.from_numpy(pose, skeleton) for pose in random.permutation(poses)]
        for poses in (poses[shown] for poses, shown in zip(points, is_shown))
    ]


def track(frames, options):
    """Returns each frame's costs, and the points, track and tracking score of its poses."""
    tracker, results = Tracker.from_config(**options), []
    floor = np.random.default_rng(1).integers(0, 255, (96, 96, 1), np.uint8)
    plain_assign = Tracker.assign_tracks

    def assign(tracker, current, costs):
        results.append((costs.shape, costs.tobytes()))
        return plain_assign(tracker, current, costs)

    with mock.patch.object(Tracker, "assign_tracks", assign):
        for index, poses in enumerate(frames):
            copies = [sio.PredictedInstance.from_numpy(x.numpy(), x.skeleton) for x in poses]
            for pose in tracker.track(copies, index, np.roll(floor, index, axis=0)):
                name = pose.track and pose.track.name
                results.append((pose.numpy().tobytes(), name, pose.tracking_score))
    return results


def compare(frames, options):
    expected, log = track(frames, options), io.StringIO()
    restored = mock.patch.object(Tracker, "get_scores", Tracker.get_scores)
    with restored, contextlib.redirect_stdout(log):
        score_frames_at_once()
        return {"is_equal": track(frames, options) == expected, "log": log.getvalue()}


def main():
    warnings.simplefilter("ignore")
    sleap_nn.logger.remove()
    scenes = {name: generate(*size) for name, size in SCENES.items()}
    cases = {
        f"{name} {options}": compare(frames, options)
        for name, frames in scenes.items()
        for options in OPTIONS
        if options.get("min_match_points", 0) < SCENES[name][1]
    }
    pair = scenes["pair"]
    others = {"options": compare(pair, {"features": "bboxes", "scoring_method": "euclidean_dist"})}
    with mock.patch.object(sleap_nn, "__version__", "0.0.0"):
        others["version"] = compare(pair, {})
    with mock.patch.object(np, "mean", lambda values, axis: np.nextafter(values.mean(axis), 2)):
        others["rounding"] = compare(pair, {})
    print(json.dumps({"cases": cases, "others": others}))


if __name__ == "__main__":
    main()
