"""Measures which frames of a video were predicted, and how many should have been."""

from __future__ import annotations

from typing import Any

import numpy as np

from ..fixes.exact_frames import LAST_FRAME, ExactVideo
from ..poses.arrays import Integers
from ..stage.stage_order import QualityOrder
from .frame_stretches import RANGES_MAX
from .quality_record import CoverageMeasures

# A longer gap between existing predictions may lie between two ranges that were predicted.
OMITTED_FRAMES_MAX = 100


def with_omitted_frames(listed: Integers) -> Integers:
    """Fills the short gaps among consecutive frames, since many files omit those without animals."""
    gaps = np.diff(listed) - 1
    if len(gaps) == 0 or np.median(gaps) > 0:
        return listed
    short = np.flatnonzero((gaps > 0) & (gaps <= OMITTED_FRAMES_MAX))
    return np.sort(
        np.concatenate([listed, *(np.arange(listed[at] + 1, listed[at + 1]) for at in short)])
    )


def measure_coverage(
    video: Any,
    exact: ExactVideo | None,
    listed: Integers,
    damaged: list[list[int]],
    order: QualityOrder,
) -> tuple[CoverageMeasures, Integers]:
    """Also returns the predicted frames. `listed` has those in the file, which may omit empty ones."""
    start, end = order.range or (0, int(listed[-1]))
    end = LAST_FRAME if end is None else end
    if exact is not None:
        exact.limit(end + 1)
    # Only the prediction has decoded every frame, so only it knows about damaged ones.
    lost = [frame for first, last in damaged for frame in range(first, last + 1)]
    frames = listed
    expected = len(np.union1d(listed, lost))
    if order.range is not None:
        claimed, readable = (len(video),) * 2 if exact is None else (exact.claimed, exact.stop)
        if exact is not None and readable < min(end + 1, claimed):
            claimed = readable if exact.is_complete else claimed - len(exact.packets.hidden)
        expected = max(0, min(end + 1, claimed) - start)
        if not order.keeps_empty_frames or len(listed) == 0:
            frames = np.union1d(listed, np.arange(start, min(end + 1, readable)))
    frames = np.setdiff1d(frames, lost) if lost else frames
    measures: CoverageMeasures = {
        "frames_expected": int(expected),
        "frames_read": len(frames),
        "stop": max([int(frames[-1]), *lost[-1:]]) + 1,
        "damaged": {"frames": len(lost), "ranges": damaged[:RANGES_MAX]},
        # A cut after the requested frames does not affect them.
        "is_file_cut": exact is not None and exact.stop <= end and exact.packets.structure.is_cut,
    }
    return measures, frames
