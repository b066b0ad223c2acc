"""Reads the place, size and score of each animal in a file of predictions."""

from __future__ import annotations

import os
from collections.abc import Iterator
from typing import Any, NamedTuple

import numpy as np

from ..hooks.tracker_input import DETECTION_KINDS, TRACKER_INPUT_NAME, UNKNOWN_VIDEO
from ..poses.arrays import Floats, Integers, Mask, Rows
from ..poses.flat_tables import count_rows, read_rows
from ..poses.shown_poses import LABELLED, PREDICTED, shown_rows

BLOCK_ROWS = 20_000


class Animals(NamedTuple):
    """One array entry for each predicted animal. What it lacks is NaN, or -1 for the track."""

    video: Integers
    frame: Integers
    track: Integers
    x: Floats
    y: Floats
    size: Floats
    score: Floats
    missing: Floats

    def where(self, mask: Mask | Integers) -> Animals:
        return Animals._make(column[mask] for column in self)


def describe_poses(instances: Rows, file: Any, table: str) -> Floats:
    """Returns the x, y, size, score and missing share of some instances, as five rows."""
    starts = instances["point_id_start"].astype(np.int64)
    lengths = instances["point_id_end"].astype(np.int64) - starts
    points = read_rows(file, table, int(starts.min()), int((starts + lengths).max()))
    parts = np.arange(lengths.max())
    rows = np.minimum((starts - starts.min())[:, None] + parts, len(points) - 1)
    is_found = (parts < lengths[:, None]) & (points["visible"] & np.isfinite(points["x"]))[rows]
    x, y = (np.where(is_found, points[name][rows], np.nan) for name in ("x", "y"))
    # A person's labels have no scores.
    has_scores = "score" in points.dtype.names
    score = np.where(is_found, points["score"][rows], np.nan) if has_scores else None
    found = is_found.sum(axis=1)
    means = [
        found * np.nan
        if values is None
        else np.nansum(values, axis=1) / np.where(found, found, np.nan)
        for values in (x, y, score)
    ]
    spans = [np.fmax.reduce(values, axis=1) - np.fmin.reduce(values, axis=1) for values in (x, y)]
    size = np.where(found > 1, np.hypot(*spans), np.nan)
    return np.array([*means[:2], size, means[2], 1 - found / lengths], np.float32)


def instance_blocks(file: Any) -> Iterator[Rows]:
    """Yields the instances that have points, in blocks, since a day of them would not fit in memory."""
    for start in range(0, count_rows(file, "instances"), BLOCK_ROWS):
        rows = read_rows(file, "instances", start, start + BLOCK_ROWS)
        is_pose = np.isin(rows["instance_type"], (LABELLED, PREDICTED))
        yield rows[is_pose & (rows["point_id_end"] > rows["point_id_start"])]


def is_among(values: Integers, ordered: Integers) -> Mask:
    return np.searchsorted(ordered, values, "right") > np.searchsorted(ordered, values)


def hidden_predictions(file: Any) -> Integers:
    """Returns the sorted IDs of the predictions that a person's labels replace."""
    ids = [block["frame_id"][block["instance_type"] == LABELLED] for block in instance_blocks(file)]
    labelled = np.unique(np.concatenate(ids))
    poses = np.concatenate(
        [block[is_among(block["frame_id"], labelled)] for block in instance_blocks(file)]
    )
    return np.sort(np.delete(poses["instance_id"], shown_rows(poses)))


def read_animals(file: Any, frames: Rows, counts_labels: bool) -> tuple[Animals, str]:
    """Also returns their kind."""
    has_labels = counts_labels and count_rows(file, "points") > 0
    hidden = hidden_predictions(file) if has_labels else np.zeros(0, np.int64)
    blocks = []
    for block in instance_blocks(file):
        at = np.searchsorted(frames["frame_id"], block["frame_id"])
        is_label = block["instance_type"] == LABELLED
        is_kept = ~is_label & ~is_among(block["instance_id"], hidden)
        for is_read, table in ((is_kept, "pred_points"), (is_label & has_labels, "points")):
            rows, shown = block[is_read], frames[at[is_read]]
            if len(rows) > 0:
                place = (shown["video"].copy(), shown["frame_idx"].astype(np.int64))
                blocks.append((*place, rows["track"].copy(), *describe_poses(rows, file, table)))
    if blocks:
        return Animals(*map(np.concatenate, zip(*blocks))), "poses"
    video = frame = track = np.zeros(0, np.int64)
    # These stand in for poses in the predictions of segmentation, box and centroid models.
    kind = next((name for name in DETECTION_KINDS[1:] if count_rows(file, name) > 0), "poses")
    if kind != "poses":
        video, frame, track = (file[kind][key][:] for key in ("video", "frame_idx", "track"))
    unknown = np.full(len(frame), np.nan)
    return Animals(video, frame.astype(np.int64), track, *[unknown] * 5), kind


def read_tracker_input(predictions: str, kind: str, videos: int) -> Integers:
    """Returns the video, frame and number of detections of each frame that the tracker was given."""
    path = os.path.join(os.path.dirname(predictions), TRACKER_INPUT_NAME)
    numbers = np.fromfile(path, np.int32) if os.path.exists(path) else np.zeros(0, np.int32)
    rows = numbers.reshape(-1, 2 + len(DETECTION_KINDS))[:, [0, 1, 2 + DETECTION_KINDS.index(kind)]]
    if videos == 1:
        rows[rows[:, 0] == UNKNOWN_VIDEO, 0] = 0
    return rows
