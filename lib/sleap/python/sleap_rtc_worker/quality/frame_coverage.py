"""Measures which frames of a video were predicted, and how many should have been."""

from __future__ import annotations

import os
import struct
from typing import Any

import numpy as np

from ..fixes.exact_frames import LAST_FRAME, ExactVideo
from ..fixes.video_decoders import hidden_flags
from ..poses.arrays import Integers
from ..stage.stage_order import QualityOrder
from .quality_record import CoverageMeasures

# A longer gap between existing predictions may lie between two ranges that were predicted.
OMITTED_FRAMES_MAX = 100


def is_file_cut(path: str) -> bool:
    """Returns whether an MP4, AVI or Matroska file is shorter than its own structure says."""
    length = os.path.getsize(path)
    with open(path, "rb") as file:
        head = file.read(256)
        if head[:4] == b"RIFF":
            (size,) = struct.unpack("<I", head[4:8])
            return bool(length < size + 8 and size < 2**32 - 1)
        if head[:4] == b"\x1a\x45\xdf\xa3":
            # A finished segment has an 8-byte size. All ones mean that it is unknown.
            at = head.find(b"\x18\x53\x80\x67\x01")
            size = int.from_bytes(head[at + 5 : at + 12], "big")
            return at >= 0 and length < at + 12 + size and size < 2**56 - 1
        at = 0
        while head[4:8] == b"ftyp" and at + 16 <= length:
            file.seek(at)
            size, kind, large = struct.unpack(">I4sQ", file.read(16))
            size = large if size == 1 else size
            if size < 8:
                break
            at += size
            if at > length:
                return kind in (b"mdat", b"moof")
    return False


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
    video: Any, exact: ExactVideo | None, listed: Integers, order: QualityOrder
) -> tuple[CoverageMeasures, Integers]:
    """Also returns the predicted frames. `listed` has those in the file, which may omit empty ones."""
    start, end = order.range or (0, int(listed[-1]))
    end = LAST_FRAME if end is None else end
    if exact is not None:
        exact.limit(end + 1)
    frames = listed
    expected = len(listed)
    if order.range is not None:
        claimed, readable = (len(video),) * 2 if exact is None else (exact.claimed, exact.stop)
        if exact is not None and readable < min(end + 1, claimed):
            claimed -= sum(hidden_flags(exact.path))
        expected = max(0, min(end + 1, claimed) - start)
        # Only the prediction has decoded every frame, so only it knows about damaged ones.
        if not order.keeps_empty_frames or len(listed) == 0:
            frames = np.union1d(listed, np.arange(start, min(end + 1, readable)))
    measures: CoverageMeasures = {
        "frames_expected": int(expected),
        "frames_read": len(frames),
        "stop": int(frames[-1]) + 1,
        # A cut after the requested frames does not affect them.
        "is_file_cut": exact is not None and exact.stop <= end and is_file_cut(exact.path),
    }
    return measures, frames
