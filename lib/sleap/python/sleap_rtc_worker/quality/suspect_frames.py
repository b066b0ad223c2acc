"""Chooses the frames to decode, from the stretches in which the predictions look unusual."""

from __future__ import annotations

import numpy as np

from ..poses.arrays import Integers, Mask
from .animal_measures import usual_count
from .found_animals import Animals
from .frame_stretches import LASTING_FRAMES, WINDOW_FRAMES, Runs, runs_of, summary
from .picture_sample import SAMPLES, even_positions
from .picture_survey import Survey

# Stretches of still animals, and of an unusual count, that are sampled too.
SUSPECTS = 6
# Each whole window adds as many, up to this number. Higher: a long video takes longer to measure.
MORE_SUSPECTS_MAX = 60
# A stretch with this share of sound frames is no suspect. Cameras repeat a frame now and then.
SOUND_SHARE = 0.9
STILL_PX = 0.25
# After a frozen picture, animals move by so many of their next steps at once. They also move by so
# many pixels and this share of their size, since a sleeping animal twitches.
LEAP_STEPS, LEAP_PX, LEAP_SHARE = 3, 4, 0.2


def find_pauses(animals: Animals, positions: Integers, counts: Integers) -> tuple[Runs, Mask]:
    """Returns the stretches in which no animal moves, and the frames after which they leap."""
    sums = [np.bincount(positions, np.nan_to_num(v), len(counts)) for v in (animals.x, animals.y)]
    steps = np.hypot(*np.diff(sums))
    still = [(first, last + 1) for first, last in runs_of(steps <= STILL_PX * counts[1:], 2)]
    # An animal that comes or goes changes the sums too.
    steps = np.pad(np.where(np.diff(counts) == 0, steps, 0), (0, LASTING_FRAMES))
    large = np.flatnonzero(
        steps >= max(LEAP_PX, LEAP_SHARE * (summary(animals.size, np.median) or 0))
    )
    following = np.mean([steps[large + ahead] for ahead in range(1, LASTING_FRAMES)], axis=0)
    is_leap = np.zeros(len(counts), bool)
    is_leap[large] = steps[large] > LEAP_STEPS * following
    return still, is_leap


def suspect_positions(still: Runs, is_leap: Mask, counts: Integers, sound: Mask) -> set[int]:
    """Returns where to sample the stretches in which a blank or frozen picture would show in the predictions.

    A stretch needs no samples if its frames are known to be `sound`.
    """
    # An animal's many naps must not take the place of a short freeze.
    sudden = [run for run in still if is_leap[run[1]]]
    unusual = runs_of(counts != usual_count(counts), 3)
    suspects = still[:SUSPECTS] + sudden[:SUSPECTS] + unusual[:SUSPECTS]
    probes = [(first, last, (first + last) // 2) for first, last in suspects]
    # The longest few of a long video would hide a fault that a clip of it shows.
    more = min(MORE_SUSPECTS_MAX, SUSPECTS * (len(counts) // WINDOW_FRAMES))
    for first, last in sudden[SUSPECTS : SUSPECTS + more] + runs_of(counts == 0, 3)[:more]:
        # The frame after it keeps two faults from being joined into one.
        probes.append((first, last, min(last + 1, len(counts) - 1)))

    def is_cleared(first: int, last: int, other: int) -> bool:
        # The frame before it may end a freeze, which is judged by what follows.
        are_sound = sound[[max(0, first - 2), first, last, other]].all()
        return bool(are_sound and sound[first : last + 1].mean() >= SOUND_SHARE)

    return {at for probe in probes if not is_cleared(*probe) for at in probe}


def may_prove_freeze(positions: set[int], is_leap: Mask, counts: Integers, survey: Survey) -> bool:
    """Returns whether samples at these positions could give `find_frozen` the evidence that it needs."""
    is_abrupt = is_leap | np.append((counts[:-1] > 0) & (counts[1:] == 0), False)
    # A key frame changes one frame of a frozen picture, but not two in a row.
    can_end = any(
        is_abrupt[at] and not survey.ordinary[max(0, at - 2) : at].all() for at in positions
    )
    return can_end or any(sample.is_noisy for sample in survey.samples.values())


def positions_to_decode(still: Runs, is_leap: Mask, counts: Integers, survey: Survey) -> set[int]:
    """Returns the suspects, and the evenly spaced frames that have no surveyed one nearby."""
    reach, surveyed = len(counts) / SAMPLES, set(survey.samples)
    lacking = {
        at
        for at in even_positions(len(counts))
        if all(abs(at - known) > reach for known in surveyed)
    }
    suspects = suspect_positions(still, is_leap, counts, survey.ordinary)
    # In a strongly compressed video, every rest is a suspect, although most can never count as frozen.
    if not lacking and not may_prove_freeze(suspects | surveyed, is_leap, counts, survey):
        suspects = suspect_positions(still, is_leap, counts, survey.shown)
    return (suspects | lacking) - surveyed
