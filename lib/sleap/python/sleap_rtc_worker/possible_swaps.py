"""Finds the places where a tracker may have exchanged identities.

A track's step from one frame to the next is doubtful in three cases:

- contact: another track was almost as near to where it arrives.
- crossing: another track was nearer, or the step is so long that it may end on another animal.
- reappearance: the track starts, or returns after a gap.

Distances are between the centers of animals, in units of their size.
"""

from typing import Any

import numpy as np

# The higher index names a place that has several kinds.
SWAP_KINDS = ("contact", "reappearance", "crossing")
CONTACT, REAPPEARANCE, CROSSING = range(3)
# How much further than its own track another may be. Higher: every courtship is one long place.
MARGIN_BODIES = 0.25
# A long step, and one after a frame that lacks an animal, which a track takes over most easily.
HOP_BODIES, UNRIVALLED_HOP_BODIES = 1.0, 0.5
# In a time-lapse recording, a long step must also be so many ordinary ones.
HOP_STEPS = 5
# An animal with a single point is taken to be so many of its mean steps long.
BODY_STEPS = 10
# Doubtful steps that are at most this many frames apart form one place.
JOINED_FRAMES = 5
# `quality_record.ts` accepts no more.
PLACES_MAX = 1_000
# Animals whose rivals are searched at once. Higher: more memory.
RIVAL_ROWS = 200_000


def own_steps(frame: Any, track: Any, point: Any) -> tuple[Any, Any]:
    """Returns the frames and pixels since each animal's track was last seen, or infinity and 0."""
    order = np.lexsort((frame, track))
    is_continued = np.diff(track[order]) == 0
    now, before = order[1:][is_continued], order[:-1][is_continued]
    elapsed, step = np.full(len(frame), np.inf, np.float32), np.zeros(len(frame), np.float32)
    elapsed[now], step[now] = frame[now] - frame[before], np.abs(point[now] - point[before])
    return elapsed, step


def rival_steps(position: Any, track: Any, point: Any, counts: Any) -> Any:
    """Returns each animal's distance to the nearest other track of the frame before."""
    starts, nearest = np.cumsum(counts) - counts, np.full(len(position), np.inf, np.float32)
    for start in range(counts[0], len(position), RIVAL_ROWS):
        rows = np.arange(start, min(start + RIVAL_ROWS, len(position)))
        for number in range(counts[position[rows] - 1].max()):
            rows = rows[counts[position[rows] - 1] > number]
            rivals = starts[position[rows] - 1] + number
            apart = np.where(track[rivals] == track[rows], np.inf, np.abs(point[rows] - point[rivals]))
            nearest[rows] = np.minimum(nearest[rows], apart)
    return nearest


def join_places(doubts: Any, frames: Any) -> dict[str, Any]:
    """`doubts` has the kind of each frame's doubtful step, or -1."""
    doubtful = np.flatnonzero(doubts >= 0)
    if len(doubtful) == 0:
        return {"count": 0, "places": []}
    starts = np.flatnonzero(np.diff(doubtful, prepend=-np.inf) > JOINED_FRAMES)
    kinds = np.maximum.reduceat(doubts[doubtful], starts)
    firsts, lasts = doubtful[starts] - 1, np.maximum.reduceat(doubtful, starts)
    # The first thousand would leave the rest of a long recording without places.
    likeliest = np.sort(np.lexsort((firsts - lasts, -kinds))[:PLACES_MAX])
    places = [
        {"kind": SWAP_KINDS[kinds[at]], "range": [int(frames[firsts[at]]), int(frames[lasts[at]])]}
        for at in likeliest
    ]
    return {"count": len(starts), "places": places}


def find_possible_swaps(
    frames: Any, expected: Any, body: "float | None", position: Any, track: Any, point: Any
) -> dict[str, Any]:
    """Returns the number of places, and the likeliest of them in the order of their frames.

    `expected` is the number of animals in each of the predicted `frames`. The last three arguments
    have an entry for each tracked animal: an index into `frames`, its track, and its center as a
    complex number.
    """
    order = np.argsort(position, kind="stable")
    position, track, point = position[order], track[order], point[order]
    counts = np.bincount(position, minlength=len(frames))
    elapsed, step = own_steps(frames[position], track, point)
    # A job may predict only every nth frame.
    is_back = elapsed > (np.median(np.diff(frames)) if len(frames) > 1 else 1)
    ordinary = step[~is_back] if not is_back.all() else np.zeros(1)
    size = body or BODY_STEPS * float(ordinary.mean())
    hop = size * np.where(counts < expected, UNRIVALLED_HOP_BODIES, HOP_BODIES)[position - 1]
    is_hop = step > np.maximum(hop, HOP_STEPS * np.median(ordinary))
    lead = rival_steps(position, track, point, counts) - step
    doubts = np.full(len(frames), -1, np.int8)
    doubts[position[lead < MARGIN_BODIES * size]] = CONTACT
    doubts[position[is_back]] = REAPPEARANCE
    doubts[position[~is_back & (is_hop | (lead < 0))]] = CROSSING
    # The first animals have no identity to lose.
    doubts[position[0]] = -1
    return join_places(doubts, frames)
