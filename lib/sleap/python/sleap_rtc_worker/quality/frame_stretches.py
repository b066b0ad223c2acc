"""Finds and summarizes stretches of frames.

A _position_ is an index into the predicted frames, which need not be consecutive.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np

from ..poses.arrays import Floats, Integers, Mask
from .quality_record import Stretches

RANGES_MAX = 20
# Scores are median-filtered, and shorter stretches than this are flicker.
LASTING_FRAMES = 9
# So many consecutive frames are judged as a clip would be. `quality_rules.ts` has the same number.
WINDOW_FRAMES = 1_000
# Jumps or track breaks that are at most this many frames apart form one stretch.
CLUSTER_FRAMES = 30
Runs = list[tuple[int, int]]


def runs_of(mask: Mask | list[bool], least: int = 1) -> Runs:
    """Returns the first and last position of each run of true values, longest first."""
    edges = np.flatnonzero(np.diff(np.concatenate([[False], mask, [False]]))).reshape(-1, 2)
    edges = edges[edges[:, 1] - edges[:, 0] >= least]
    order = np.argsort(edges[:, 0] - edges[:, 1], kind="stable")
    return [(int(start), int(stop) - 1) for start, stop in edges[order]]


def stretches(runs: Runs, frames: Integers) -> Stretches:
    ranges = [[int(frames[first]), int(frames[last])] for first, last in runs[:RANGES_MAX]]
    return {"frames": sum(last - first + 1 for first, last in runs), "ranges": ranges}


def peak(events: Integers | Mask) -> int:
    """Returns the most events in any window. `events` has their number in each frame."""
    before = np.concatenate([np.zeros(WINDOW_FRAMES, np.int64), np.cumsum(events)])
    return int((before[WINDOW_FRAMES:] - before[:-WINDOW_FRAMES]).max(initial=0))


def clusters(events: Integers) -> Stretches:
    """Groups the frames of events into stretches, those with the most events first."""
    events = np.sort(events)
    groups = np.split(events, np.flatnonzero(np.diff(events) > CLUSTER_FRAMES) + 1)
    worst = sorted(filter(len, groups), key=len, reverse=True)[:RANGES_MAX]
    return {"frames": len(events), "ranges": [[int(one[0]), int(one[-1])] for one in worst]}


def is_mostly(mask: Mask) -> Mask:
    """Applies a median filter, which removes flicker."""
    padded = np.pad(mask.astype(np.int32), LASTING_FRAMES // 2, mode="symmetric")
    return np.convolve(padded, np.ones(LASTING_FRAMES, np.int32), "valid") > LASTING_FRAMES // 2


def summary(values: Floats, reduce: Callable[[Floats], Any]) -> float | None:
    finite = values[np.isfinite(values)]
    return round(float(reduce(finite)), 4) if len(finite) > 0 else None
