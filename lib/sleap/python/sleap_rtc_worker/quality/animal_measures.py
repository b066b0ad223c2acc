"""Measures the number of animals in each frame, and their scores."""

from __future__ import annotations

import numpy as np

from ..poses.arrays import Integers, Mask
from .found_animals import Animals
from .frame_stretches import LASTING_FRAMES, is_mostly, peak, runs_of, stretches, summary
from .quality_record import AnimalCount, AnimalMeasures

# Numbers of animals that are further from the usual one count as this far. A record holds 32.
COUNT_REACH = 15


def usual_count(counts: Integers) -> int:
    """Returns the upper median of the frames that have animals."""
    found = np.sort(counts[counts > 0])
    return int(found[len(found) // 2]) if len(found) > 0 else 0


def count_stretches(
    counts: Integers, frames: Integers, is_usable: Mask, stated: int = 0
) -> list[AnimalCount]:
    """Returns the frames that have each number of animals, however briefly."""
    usual = usual_count(counts)
    # The frames that have the stated number of animals stay apart, however rare they are.
    most = np.maximum(usual + COUNT_REACH, stated * (counts >= stated))
    counts = counts.clip(usual - COUNT_REACH, most)
    return [
        {
            "animals": int(number),
            **stretches(runs_of((counts == number) & is_usable), frames),
            "peak": peak((counts == number) & is_usable),
            "peak_at_most": peak((counts <= number) & is_usable),
            "peak_at_least": peak((counts >= number) & is_usable),
        }
        for number in np.unique(counts[is_usable])
    ]


def measure_animals(
    animals: Animals, frames: Integers, is_usable: Mask, stated: int
) -> AnimalMeasures:
    """No animal counts as lost in a frame that is not usable. `stated` is the user's number, or 0."""
    is_usable = is_usable if is_usable.any() else ~is_usable
    positions = np.searchsorted(frames, animals.frame)
    counts = np.bincount(positions, minlength=len(frames))
    usual = usual_count(counts)
    scores = np.bincount(positions, animals.score, len(frames)) / np.where(counts, counts, np.nan)
    is_low = is_mostly(scores < (summary(scores, np.median) or 0) / 2)
    low = runs_of(is_low & is_usable, LASTING_FRAMES)
    is_lastingly_low = np.zeros(len(frames), bool)
    for first, last in low:
        is_lastingly_low[first : last + 1] = True
    body = summary(animals.size, np.median)
    return {
        "animals_per_frame": usual,
        "animal_counts": count_stretches(counts, frames, is_usable, stated),
        "missing_points": summary(animals.missing, np.mean),
        "score_mean": summary(animals.score, np.mean),
        "score_p5": summary(animals.score, lambda values: np.percentile(values, 5)),
        "low_scores": {**stretches(low, frames), "peak": peak(is_lastingly_low)},
        "body_px": body,
    }
