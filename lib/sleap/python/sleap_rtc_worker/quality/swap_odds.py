"""Weighs a tracker's step against the same step with two identities exchanged.

A link joins a sighting to a later one. Its cost is how far each lies from where the other's velocity
leads, so the frames on both sides count. The odds of a swap grow with the cost of the tracker's
links, relative to that of the exchanged ones. Whole poses rank real swaps no better than centers.
"""

from collections.abc import Iterator
from typing import NamedTuple

import numpy as np

from ..poses.arrays import Centres, Floats, Integers, Mask

# A velocity is the mean of so many steps, and is trusted for as many frames.
VELOCITY_STEPS = 2
# Added to each cost, in animal sizes. Lower: the jitter of resting animals decides.
JITTER_BODIES = 0.15
# How steeply the odds follow the ratio of the costs. Lower: long, harmless contacts come first.
ODDS_POWER = 4
# A track that is missing remains a rival for so many frames. Higher: fragmented tracks take longer.
RIVAL_FRAMES = 30
# How much further than an animal's own track a rival may be, in animal sizes.
RIVAL_BODIES = 2
# Pairs that are compared at once. Higher: more memory.
PAIRS_MAX = 200_000


class Sightings(NamedTuple):
    """One array entry for each tracked animal in each frame, in the order of the frames."""

    # An index into the predicted frames.
    position: Integers
    track: Integers
    # The center, as a complex number.
    point: Centres
    # The entries of the same track before and after this one, or this one itself at the ends.
    before: Integers
    after: Integers


def link_sightings(position: Integers, track: Integers, point: Centres) -> Sightings:
    order = np.argsort(position, kind="stable")
    position, track, point = position[order], track[order], point[order]
    order = np.argsort(track, kind="stable")
    is_continued = np.diff(track[order]) == 0
    earlier, later = order[:-1][is_continued], order[1:][is_continued]
    before, after = (np.arange(len(order), dtype=np.int32) for _ in range(2))
    before[later], after[earlier] = earlier, later
    return Sightings(position, track, point, before, after)


def velocity(seen: Sightings, rows: Integers, neighbors: Integers) -> Centres:
    ends = rows
    for _ in range(VELOCITY_STEPS):
        ends = neighbors[ends]
    elapsed = seen.position[rows] - seen.position[ends]
    return (seen.point[rows] - seen.point[ends]) / np.where(elapsed, elapsed, 1)


def link_cost(seen: Sightings, earlier: Integers, later: Integers, size: float) -> Floats:
    step = seen.point[later] - seen.point[earlier]
    elapsed = np.minimum(seen.position[later] - seen.position[earlier], VELOCITY_STEPS)
    forward = np.abs(step - elapsed * velocity(seen, earlier, seen.before))
    backward = np.abs(step - elapsed * velocity(seen, later, seen.after))
    cost: Floats = (forward + backward) / (2 * size) + JITTER_BODIES
    return cost


def rival_pairs(
    seen: Sightings, rows: Integers, size: float
) -> Iterator[tuple[Integers, Integers]]:
    """Yields blocks of indexes into `rows`, each beside the latest sighting of another track nearby."""
    positions, points, own = seen.position[rows], seen.point[rows], seen.before[rows]
    reach = np.abs(points - seen.point[own]) + RIVAL_BODIES * size
    for start in range(0, len(seen.position), PAIRS_MAX):
        block = np.arange(start, min(start + PAIRS_MAX, len(seen.position)))
        since, after = seen.position[block], seen.after[block]
        waits = np.where(after == block, RIVAL_FRAMES, seen.position[after] - since).clip(
            0, RIVAL_FRAMES
        )
        at, stop = (np.searchsorted(positions, one, "right") for one in (since, since + waits))
        while (is_left := at < stop).any():
            block, at, stop = block[is_left], at[is_left], stop[is_left]
            is_rival = (block != own[at]) & (np.abs(points[at] - seen.point[block]) < reach[at])
            yield at[is_rival], block[is_rival]
            at = at + 1


def is_present(seen: Sightings, rows: Integers, rivals: Integers) -> Mask:
    is_in_frame: Mask = seen.position[seen.after[rivals]] == seen.position[rows]
    return is_in_frame


def exchange_odds(seen: Sightings, rows: Integers, rivals: Integers, size: float) -> Floats:
    own, others = seen.before[rows], seen.after[rivals]
    # A rival that is missing from the frame has no animal to give in return.
    is_mutual = is_present(seen, rows, rivals)
    kept = link_cost(seen, own, rows, size) + is_mutual * link_cost(seen, rivals, others, size)
    exchanged = link_cost(seen, rivals, rows, size) + is_mutual * link_cost(seen, own, others, size)
    # A new track has no link to compare, but may continue a rival that has just been lost.
    is_new = own == rows
    odds: Floats = np.where(is_new, ~is_mutual * JITTER_BODIES / exchanged, kept / exchanged)
    return odds**ODDS_POWER


def weigh_steps(seen: Sightings, rows: Integers, size: float) -> tuple[Floats, Integers, Mask]:
    """Returns the odds of a swap in the step to each of the sorted `rows`.

    Also returns the track of its likeliest rival or -1, and whether that is in the frame too.
    """
    odds, best = np.zeros(len(rows)), np.full(len(rows), -1, np.int32)
    for at, rivals in rival_pairs(seen, rows, size):
        found = exchange_odds(seen, rows[at], rivals, size)
        np.maximum.at(odds, at, found)
        is_best = found == odds[at]
        best[at[is_best]] = rivals[is_best]
    # A long step may also end on an animal that has had no track for a while.
    is_lone = best < 0
    cost = link_cost(seen, seen.before[rows[is_lone]], rows[is_lone], size)
    odds[is_lone] = np.minimum(cost / RIVAL_BODIES, 1) ** ODDS_POWER
    return odds, np.where(is_lone, -1, seen.track[best]), ~is_lone & is_present(seen, rows, best)
