"""Measures a video's brightness and sharpness, and finds where it is blank or frozen."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

import numpy as np

from ..poses.arrays import Integers, Mask, Picture
from .found_animals import Animals
from .frame_stretches import LASTING_FRAMES, runs_of, stretches
from .picture_sample import (
    CLIPPED_LEVELS,
    DARK_LEVELS,
    FROZEN_CHANGE,
    FROZEN_LEVELS,
    Sample,
    gray_of,
    take_sample,
)
from .picture_survey import Survey
from .quality_record import PictureMeasures
from .suspect_frames import find_pauses, positions_to_decode

# A key frame encodes a frozen picture anew, which changes its thumbnail by up to so many levels.
KEY_FRAME_LEVELS = 8
# The standard deviation of a dark picture that still comes from a sensor.
GRAIN_MIN = 0.3


def take_samples(
    read: Callable[[int], Any], frames: Integers, positions: set[int], surveyed: dict[int, Sample]
) -> dict[int, Sample]:
    gray = functools.lru_cache(1)(
        lambda at: gray_of(read(int(frames[at]))) if at < len(frames) else None
    )
    samples = dict(surveyed)
    for at in sorted(positions):
        if (image := gray(at)) is not None:
            samples[at] = take_sample(image, gray(at + 1))
    return dict(sorted(samples.items()))


def is_blank(sample: Sample, floors: list[float], has_animals: bool) -> bool:
    """`floors` are those of the samples that show something. An empty arena has one of them."""
    if sample.has_features:
        return sample.is_caption and not has_animals and min(floors, default=0) > CLIPPED_LEVELS
    if not CLIPPED_LEVELS < sample.floor < 255 - CLIPPED_LEVELS:
        return True
    is_dark = sample.floor < DARK_LEVELS and sample.grain >= GRAIN_MIN
    is_other = all(abs(sample.floor - floor) > FROZEN_LEVELS + floor / 10 for floor in floors)
    return bool(floors) and is_other and not is_dark


def find_blank(samples: dict[int, Sample], counts: Integers) -> Mask:
    floors = [one.floor for one in samples.values() if one.has_features and not one.is_caption]
    taken, blank = list(samples), np.zeros(len(counts), bool)
    for first, last in runs_of([is_blank(samples[at], floors, counts[at] > 0) for at in taken]):
        blank[taken[first] : taken[last] + 1] = True
    return blank


def find_frozen(samples: dict[int, Sample], blank: Mask, is_leap: Mask, counts: Integers) -> Mask:
    """A codec makes the frames of a quiet scene identical too, so a freeze needs other evidence.

    Either the animals leap or vanish when it ends, or the frames around it have noise that it lacks.
    """
    taken = list(samples.items())
    differences = np.array(
        [
            np.abs(one.thumbnail - other.thumbnail).max()
            if one.thumbnail.shape == other.thumbnail.shape and not blank[at]
            else np.inf
            for (_, one), (at, other) in zip(taken, taken[1:])
        ]
    )
    frozen = np.zeros(len(blank), bool)
    # The wider tolerance alone would join a freeze to the rest that follows it.
    runs = runs_of(differences <= FROZEN_LEVELS) + runs_of(differences <= KEY_FRAME_LEVELS)
    for first, last in runs:
        (start, shown), (end, _) = taken[first], taken[last + 1]
        changes = [one.change for _, one in taken[first : last + 1]]
        if end - start < LASTING_FRAMES or np.median(changes) > FROZEN_CHANGE:
            continue
        # The noise depends on the light.
        around = [
            one.is_noisy
            for at, one in taken
            if not start <= at <= end and abs(one.floor - shown.floor) <= shown.floor / 4
        ]
        after = samples.get(end + 1)
        is_equally_lit = after is not None and abs(after.floor - shown.floor) <= FROZEN_LEVELS
        have_vanished = is_equally_lit and counts[end] > counts[end + 1] == 0
        is_abrupt = is_leap[end] or (have_vanished and samples[end].change > FROZEN_CHANGE)
        frozen[start : end + 1] |= is_abrupt or sum(around) > max(2, len(around) / 2)
    return frozen


def best_lit(samples: dict[int, Sample], blank: Mask, counts: Integers) -> list[Sample]:
    """Returns the samples to compare with other videos, whose nights and absences may be shorter."""
    shown = [at for at in samples if not blank[at]] or list(samples)
    means = {at: samples[at].thumbnail.mean() for at in shown}
    least = np.percentile(list(means.values()), 90) * 2 / 3
    lit = [at for at in shown if means[at] >= least]
    return [samples[at] for at in [at for at in lit if counts[at] > 0] or lit]


def measure_picture(
    read: Callable[[int], Picture | None], survey: Survey, frames: Integers, animals: Animals
) -> tuple[PictureMeasures | None, Mask]:
    """Also returns which frames are usable. The others are blank or frozen, and have no animal."""
    positions = np.searchsorted(frames, animals.frame)
    counts = np.bincount(positions, minlength=len(frames))
    still, is_leap = find_pauses(animals, positions, counts)
    wanted = positions_to_decode(still, is_leap, counts, survey)
    samples = take_samples(read, frames, wanted, survey.samples)
    if not samples:
        return None, np.ones(len(frames), bool)
    blank = find_blank(samples, counts) & ~survey.shown
    frozen = find_frozen(samples, blank, is_leap, counts)
    shown = best_lit(samples, blank, counts)
    height, width = samples[max(samples)].size
    measures: PictureMeasures = {
        "width": width,
        "height": height,
        "brightness": round(float(np.median([one.thumbnail.mean() for one in shown])), 2),
        "sharpness": round(float(np.median([one.sharpness for one in shown])), 4),
        "blank": stretches(runs_of(blank), frames),
        "frozen": stretches(runs_of(frozen), frames),
    }
    return measures, ~(blank | frozen) | (counts > 0)
