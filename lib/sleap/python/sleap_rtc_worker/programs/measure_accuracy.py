"""Evaluates a prediction on labelled frames against those labels, with sleap-nn. Arguments: ORDER"""

from __future__ import annotations

import json
import math
import os
from typing import Any

import numpy as np
import sleap_io as sio

from ..stage.memory_request import LABELS_COST, admit_stage
from ..stage.stage_order import AccuracyOrder

# How far sleap-nn lets a centroid lie from its label, in pixels. One point has no area for OKS.
CENTROID_OPTIONS = {"match_method": "centroid", "match_threshold": 50.0}


def selected_labels(order: AccuracyOrder) -> Any:
    """Returns the labels of the frames that were predicted on."""
    labels = sio.load_slp(order.source)
    frames = [frame for frame in labels if frame.user_instances]
    if order.video_index is not None:
        frames = [frame for frame in frames if frame.video is labels.videos[order.video_index]]
        # Without a video's index, sleap-nn ignores a selection of frames.
        if order.ranges is not None:
            ranges = order.ranges
            frames = [one for one in frames if any(a <= one.frame_idx <= b for a, b in ranges)]
    return sio.Labels(labeled_frames=frames)


def obstacle(labels: Any, predictions: Any) -> str | None:
    if len(labels) == 0:
        return "no frame has a labelled pose"
    poses = [pose for frame in predictions for pose in frame.instances]
    if not poses:
        has_shapes = any(getattr(one, kind, []) for one in predictions for kind in ("masks", "bboxes"))
        return "the model predicts no poses" if has_shapes else None
    predicted, labelled = poses[0].skeleton.node_names, labels.skeletons[0].node_names
    if sorted(predicted) == sorted(labelled) or len(predicted) == len(labelled) == 1:
        return None
    return f"the model predicts {', '.join(predicted)}, but the labels have {', '.join(labelled)}"


def aligned(predictions: Any, labels: Any) -> Any:
    """Returns the predictions for each labelled frame, on the labels' own videos and skeleton.

    sleap-nn compares body parts by their positions, and ignores a frame that the predictions omit.
    Animals that were missed there would not count.
    """
    skeleton = labels.skeletons[0]
    found = {}
    for frame in predictions:
        poses = []
        for pose in frame.predicted_instances:
            names = pose.skeleton.node_names
            order = [names.index(name) for name in skeleton.node_names] if len(names) > 1 else [0]
            points = pose.numpy()[order]
            poses.append(sio.PredictedInstance.from_numpy(points, skeleton=skeleton, score=pose.score))
        found[identity(frame.video), frame.frame_idx] = poses
    frames = [
        sio.LabeledFrame(one.video, one.frame_idx, found.pop((identity(one.video), one.frame_idx), []))
        for one in labels
    ]
    videos = {identity(video) for video in labels.videos}
    if len(videos) < len(labels.videos) or any(video not in videos for video, _ in found):
        raise ValueError("Cannot tell which videos of the labels the predictions belong to")
    return sio.Labels(labeled_frames=frames, videos=labels.videos, skeletons=labels.skeletons)


def identity(video: Any) -> str:
    files = video.filename if isinstance(video.filename, list) else [video.filename]
    settings = [video.backend_metadata.get("dataset") or None, video.backend_metadata.get("crop")]
    return json.dumps([[os.path.realpath(file) for file in files], settings])


def plain(value: Any) -> Any:
    """Returns metrics as sleap-nn saves them in JSON: with null for NaN, and without `pcks`."""
    if isinstance(value, (np.ndarray, np.generic)):
        return plain(value.tolist())
    if isinstance(value, dict):
        return {key: plain(inner) for key, inner in value.items() if key != "pcks"}
    if isinstance(value, (list, tuple)):
        return [plain(inner) for inner in value]
    return None if isinstance(value, float) and not math.isfinite(value) else value


def measure(order: AccuracyOrder) -> dict[str, Any]:
    labels, predictions = selected_labels(order), sio.load_slp(order.predictions)
    reason = obstacle(labels, predictions)
    if reason is not None:
        return {"unmeasured": reason}
    from sleap_nn.evaluation import Evaluator

    parts = labels.skeletons[0].node_names
    options = CENTROID_OPTIONS if len(parts) == 1 else {}
    evaluator = Evaluator(labels, aligned(predictions, labels), **options)
    if len(evaluator.frame_pairs) != len(labels):
        raise ValueError(f"sleap-nn has paired {len(evaluator.frame_pairs)} of {len(labels)} frames")
    return {"body_parts": parts, "labelled_frames": len(labels), **plain(evaluator.evaluate())}


def main(text: str) -> None:
    order = AccuracyOrder(**json.loads(text))
    admit_stage(order.source, LABELS_COST)
    with open(order.scratch, "w", encoding="ascii") as file:
        json.dump(measure(order), file)
    os.replace(order.scratch, order.record)
