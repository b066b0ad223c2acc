"""Prepares labels so that sleap-io's writers, which drop or misdraw some poses, get all that SLEAP shows."""

from collections.abc import Sequence
from typing import Any

import numpy as np
import sleap_io as sio

from ..poses.shown_poses import keep_shown

# NWB needs a confidence, and a person's label has no score of its own.
LABEL_SCORE = 1.0


def joined_skeleton(skeletons: Sequence[Any]) -> Any:
    """Returns the first skeleton, followed by the body parts and edges that only the others have."""
    if len(skeletons) == 1:
        return skeletons[0]
    parts = dict.fromkeys(part for one in skeletons for part in one.node_names)
    edges = dict.fromkeys(edge for one in skeletons for edge in one.edge_names)
    return sio.Skeleton(list(parts), edges=list(edges), name=skeletons[0].name)


def as_prediction(pose: Any, skeleton: Any) -> Any:
    """sleap-io's writers choose and order labels by rules of their own, but leave predictions alone."""
    is_label = not isinstance(pose, sio.PredictedInstance)
    if pose.skeleton is skeleton and not is_label:
        return pose
    places = [skeleton.index(part) for part in pose.skeleton.node_names]
    points, scores = np.full((len(skeleton), 2), np.nan), np.full(len(skeleton), np.nan)
    points[places] = pose.numpy()
    scores[places] = LABEL_SCORE if is_label else pose.points["score"]
    score = LABEL_SCORE if is_label else pose.score
    return sio.PredictedInstance.from_numpy(points, skeleton, scores, score, track=pose.track)


def frames_by_video(labels: Any) -> list[list[Any]]:
    """Returns each video's frames in order, each once, with the shown poses as predictions of one skeleton."""
    keep_shown(labels.labeled_frames)
    videos: dict[int, dict[int, Any]] = {id(video): {} for video in labels.videos}
    for frame in sorted(labels.labeled_frames, key=lambda frame: frame.frame_idx):
        first = videos[id(frame.video)].setdefault(frame.frame_idx, frame)
        if first is not frame:
            first.instances += frame.instances
    for frames in videos.values():
        used = {id(pose.skeleton) for frame in frames.values() for pose in frame.instances}
        skeleton = joined_skeleton([one for one in labels.skeletons if id(one) in used] or [None])
        for frame in frames.values():
            frame.instances = [as_prediction(pose, skeleton) for pose in frame.instances]
    return [list(frames.values()) for frames in videos.values()]


def skeletons_of(frames: Sequence[Any]) -> list[Any]:
    found = {id(pose.skeleton): pose.skeleton for frame in frames for pose in frame.instances}
    return list(found.values())
