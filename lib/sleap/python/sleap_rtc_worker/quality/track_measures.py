"""Measures a tracker's work: breaks, jumps, dropped detections and possible swaps."""

from __future__ import annotations

import numpy as np

from ..poses.arrays import Integers
from .animal_measures import count_stretches, usual_count
from .found_animals import Animals
from .frame_stretches import LASTING_FRAMES, WINDOW_FRAMES, clusters, peak, summary
from .possible_swaps import find_possible_swaps
from .quality_record import (
    AnimalMeasures,
    Dropped,
    Jumps,
    PossibleSwaps,
    TrackBreaks,
    TrackMeasures,
)
from .swap_odds import link_sightings

# A window with fewer extra tracks is not fragmented. `quality_rules.ts` has the same number.
WINDOW_BREAKS = 3


def least_covered(tracked: Animals, frames: Integers, usual: int) -> float:
    """Returns the lowest share of animals in the main tracks, among the windows with extra tracks."""
    order = np.argsort(tracked.frame, kind="stable")
    tracks, step = tracked.track[order], WINDOW_FRAMES // 10
    edges = np.append(np.searchsorted(tracked.frame[order], frames), len(tracks))
    last = max(0, len(frames) - WINDOW_FRAMES)
    least = 1.0
    for start in [*range(0, last, step), last]:
        window = tracks[edges[start] : edges[min(len(frames), start + WINDOW_FRAMES)]]
        lengths = np.sort(np.unique(window, return_counts=True)[1])[::-1]
        if len(lengths) >= usual + WINDOW_BREAKS:
            least = min(least, float(lengths[:usual].sum() / len(window)))
    return least


def find_breaks(animals: Animals, frames: Integers, usual: int) -> TrackBreaks | None:
    tracked = animals.where(animals.track >= 0)
    _, starts, lengths = np.unique(tracked.track, return_index=True, return_counts=True)
    if len(lengths) == 0:
        return None
    return {
        **clusters(np.sort(tracked.frame[starts])[usual:]),
        "covered": float(np.sort(lengths)[::-1][:usual].sum() / lengths.sum()),
        "least_covered": least_covered(tracked, frames, usual),
    }


def find_jumps(animals: Animals, frames: Integers, usual: int, body: float | None) -> Jumps | None:
    """A single animal needs no track to be followed."""
    tracked = animals.where(animals.track >= 0)
    if len(tracked.track) == 0 and usual == 1:
        _, firsts, numbers = np.unique(animals.frame, return_index=True, return_counts=True)
        tracked = animals.where(firsts[numbers == 1])
    tracked = tracked.where(np.lexsort((tracked.frame, tracked.track)))
    is_step = (np.diff(tracked.frame) == 1) & (np.diff(tracked.track) == 0)
    steps = np.hypot(np.diff(tracked.x), np.diff(tracked.y))[is_step]
    typical = summary(steps, np.median)
    if not body or typical is None:
        return None
    # In a time-lapse recording, every step is longer than the animal.
    events = tracked.frame[1:][is_step][steps > max(body, 5 * typical)]
    most = peak(np.bincount(np.searchsorted(frames, events)))
    return {**clusters(events), "peak": most, "steps": len(steps)}


def find_dropped(
    animals: Animals, offered: Integers, frames: Integers
) -> tuple[Dropped | None, Integers]:
    """Also returns the number of detections in each frame before tracking."""
    positions = np.searchsorted(frames, animals.frame)
    detected = np.bincount(positions, minlength=len(frames))
    if len(offered) == 0 or not np.isin(animals.frame, offered[:, 1]).all():
        return None, detected
    kept = np.bincount(positions[animals.track >= 0], minlength=len(frames))
    given = np.bincount(np.searchsorted(frames, offered[:, 1]), offered[:, 2], len(frames))
    detected = np.maximum(detected, given.astype(np.int64))
    dropped: Dropped = {
        "detections": int((given - kept).clip(0).sum()),
        "detected_counts": count_stretches(detected, frames, np.ones(len(frames), bool)),
    }
    return dropped, detected


def find_swaps(
    animals: Animals, detected: Integers, frames: Integers, body: float | None, names: list[str]
) -> PossibleSwaps | None:
    is_placed = (animals.track >= 0) & np.isfinite(animals.x)
    if not is_placed.any():
        return None
    usual = usual_count(detected)
    # A lone animal has no other to be mistaken for, and a stray detection is none.
    if usual < 2 and np.sum(detected > 1) < LASTING_FRAMES:
        return {"count": 0, "frames": 0, "places": []}
    positions = np.searchsorted(frames, animals.frame[is_placed])
    centres = (animals.x + 1j * animals.y)[is_placed]
    seen = link_sightings(positions, animals.track[is_placed], centres)
    swaps, likely = find_possible_swaps(seen, frames, np.maximum(detected, usual), body, names)
    swaps["likely"] = {**clusters(frames[likely]), "peak": peak(np.bincount(likely))}
    return swaps


def measure_tracks(
    animals: Animals, offered: Integers, frames: Integers, found: AnimalMeasures, names: list[str]
) -> TrackMeasures:
    """`offered` has the rows of `read_tracker_input`, and `names` those of all tracks."""
    usual = found["animals_per_frame"]
    body = found["body_px"]
    dropped, detected = find_dropped(animals, offered, frames)
    return {
        "tracks": len(np.unique(animals.track[animals.track >= 0])),
        "jumps": find_jumps(animals, frames, usual, body),
        "track_breaks": find_breaks(animals, frames, usual),
        "dropped": dropped,
        "possible_swaps": find_swaps(animals, detected, frames, body, names),
    }
