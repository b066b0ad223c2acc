"""Tells the user and the quality check which frames of a video have no poses because of damage."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable

import numpy as np

from ..fixes.exact_frames import ExactVideo
from ..poses.arrays import Integers
from ..quality.picture_survey import EMPTY_SURVEY, SurveyRecord, save_surveys
from ..stage.job_warnings import warn_beside

NAMED_RANGES_MAX = 20


def ranges_of(frames: Iterable[int]) -> list[list[int]]:
    """Returns the first and the last of each run of ascending frames."""
    ranges: list[list[int]] = []
    for frame in frames:
        if not ranges or ranges[-1][1] != frame - 1:
            ranges.append([frame, frame])
        ranges[-1][1] = frame
    return ranges


def damaged_among(frames: Integers, video: ExactVideo) -> list[list[int]]:
    return ranges_of(frames[np.isin(frames, list(video.lost))].tolist())


def report_damage(
    video: ExactVideo, frames: Integers, surveys: list[SurveyRecord], output: str
) -> None:
    name, damaged = os.path.basename(video.path), damaged_among(frames, video)
    if sum(last + 1 - first for first, last in damaged) == len(frames) > 0:
        sys.exit(f"All requested frames of {name} are damaged. Restore it from a backup.")
    if damaged:
        named = [f"{first}-{last}" if last > first else str(first) for first, last in damaged]
        rest = f" and {len(named) - NAMED_RANGES_MAX} more ranges" * (len(named) > NAMED_RANGES_MAX)
        warn_beside(
            output,
            f"{name} is damaged, so these frames have no poses: "
            f"{', '.join(named[:NAMED_RANGES_MAX])}{rest}. The other frames keep their numbers.",
        )
    if surveys or damaged:
        first, *others = surveys or [EMPTY_SURVEY]
        save_surveys([{**first, "damaged": damaged}, *others], video.path, output)
