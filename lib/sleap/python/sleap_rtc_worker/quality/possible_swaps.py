"""Finds the places where a tracker may have exchanged identities.

A track's step from one frame to the next is doubtful in three cases:

- contact: another track was almost as near to where it arrives.
- crossing: another track was nearer, or the step is so long that it may end on another animal.
- reappearance: the track starts, or returns after a gap.

Distances are between the centers of animals, in units of their size. Places are ranked by the sum of
their frames' odds of a swap.

Arrays have one entry for each sighting, which is one animal in one frame, unless they say otherwise.
If two animals are seen in frame 10, one in frame 20 and two in frame 30:

    frames    10 20 30     one entry for each predicted frame
    counts     2  1  2     the same
    position   0 0 1 2 2   an index into `frames`
    track      0 1 1 0 1
    before     0 1 1 0 2   the sighting of the same track before, or else the sighting itself
"""

from typing import NamedTuple

import numpy as np

from ..poses.arrays import Centres, Floats, Integers, Mask
from .quality_record import PossibleSwaps, SwapPlace
from .swap_odds import Sightings, weigh_steps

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
# `quality_record.ts` accepts no more places, and no more likely swaps in one.
PLACES_MAX = 1_000
# Animals whose rivals are searched at once. Higher: more memory.
RIVAL_ROWS = 200_000
# A swap is likely from these odds. Lower: animals that lie on each other seem to swap all the time.
LIKELY_ODDS = 1.2
# A place names the animals whose swap is likely, or has this share of its highest odds.
NAMED_ODDS_SHARE = 0.1
NAMED_MAX = 8


class Doubts(NamedTuple):
    """One array entry for each doubtful step, in the order of the frames."""

    position: Integers
    kind: Integers
    track: Integers
    odds: Floats
    # The track with which it was most likely exchanged, or -1.
    rival: Integers
    is_rival_present: Mask


def rival_steps(position: Integers, track: Integers, point: Centres, counts: Integers) -> Floats:
    """Returns each animal's distance to the nearest other track of the frame before."""
    first_of_frame = np.cumsum(counts) - counts
    nearest = np.full(len(position), np.inf, np.float32)
    for start in range(counts[0], len(position), RIVAL_ROWS):
        rows = np.arange(start, min(start + RIVAL_ROWS, len(position)))
        previous = position[rows] - 1
        # Each round compares all rows with one animal of their previous frame, if it has that many.
        for number in range(counts[previous].max()):
            has_rival = counts[previous] > number
            rows = rows[has_rival]
            previous = previous[has_rival]
            rivals = first_of_frame[previous] + number
            apart = np.where(
                track[rivals] == track[rows], np.inf, np.abs(point[rows] - point[rivals])
            )
            nearest[rows] = np.minimum(nearest[rows], apart)
    return nearest


def doubtful_steps(
    seen: Sightings, frames: Integers, expected: Integers, body: "float | None"
) -> Doubts:
    position, track, point, before, _ = seen
    counts = np.bincount(position, minlength=len(frames))
    step = np.abs(point - point[before])
    # A job may predict only every nth frame.
    stride = np.median(np.diff(frames)) if len(frames) > 1 else 1
    frame = frames[position]
    is_first = before == np.arange(len(before))
    is_back = is_first | (frame - frame[before] > stride)
    ordinary = step[~is_back] if not is_back.all() else np.zeros(1)
    size = body or BODY_STEPS * float(ordinary.mean()) or 1.0
    hop_after_frame = np.where(counts < expected, UNRIVALLED_HOP_BODIES, HOP_BODIES)
    hop = size * hop_after_frame[position - 1]
    is_hop = step > np.maximum(hop, HOP_STEPS * np.median(ordinary))
    lead = rival_steps(position, track, point, counts) - step
    kinds = np.full(len(position), -1, np.int8)
    kinds[lead < MARGIN_BODIES * size] = CONTACT
    kinds[is_hop | (lead < 0)] = CROSSING
    kinds[is_back] = REAPPEARANCE
    # The first animals have no identity to lose.
    rows = np.flatnonzero((kinds >= 0) & (position > position[0]))
    return Doubts(position[rows], kinds[rows], track[rows], *weigh_steps(seen, rows, size))


def describe_place(steps: Doubts, frames: Integers, names: list[str], rank: int) -> SwapPlace:
    """Describes one run of doubtful steps. Its tracks and likely frames come likeliest first."""
    order = np.argsort(-steps.odds, kind="stable")
    ordered_odds = steps.odds[order]
    ordered_frames = frames[steps.position[order]]
    named = order[ordered_odds >= np.minimum(NAMED_ODDS_SHARE * steps.odds.max(), LIKELY_ODDS)]
    tracks = dict.fromkeys(
        np.column_stack([steps.track[named], steps.rival[named]]).ravel().tolist()
    )
    tracks.pop(-1, None)
    likely = dict.fromkeys(ordered_frames[ordered_odds >= LIKELY_ODDS].tolist())
    place: SwapPlace = {
        "kind": SWAP_KINDS[steps.kind.max()],
        "range": [int(frames[steps.position[0] - 1]), int(frames[steps.position[-1]])],
        "frame": int(ordered_frames[0]),
        "tracks": [{"index": one, "name": names[one]} for one in list(tracks)[:NAMED_MAX]],
        "rank": rank,
    }
    if likely:
        place["likely"] = list(likely)[:PLACES_MAX]
    return place


def likely_swaps(doubts: Doubts) -> Integers:
    """Returns the position of each. Two animals that are exchanged with each other count once."""
    # Animals often walk to where a hidden one was last seen, also in proofread tracks.
    is_likely = (doubts.odds >= LIKELY_ODDS) & doubts.is_rival_present
    pairs = np.sort([doubts.track[is_likely], doubts.rival[is_likely]], axis=0)
    positions: Integers = np.unique([doubts.position[is_likely], *pairs], axis=1)[0]
    return positions


def find_possible_swaps(
    seen: Sightings, frames: Integers, expected: Integers, body: "float | None", names: list[str]
) -> tuple[PossibleSwaps, Integers]:
    """Returns the record of the places, and an index into `frames` for each likely swap.

    `expected` is the number of animals in each of the predicted `frames`.
    """
    doubts = doubtful_steps(seen, frames, expected, body)
    # One entry for each predicted frame: the odds of its likeliest swap.
    odds = np.zeros(len(frames))
    np.maximum.at(odds, doubts.position, doubts.odds)
    edges = np.flatnonzero(np.diff(doubts.position, prepend=-np.inf, append=np.inf) > JOINED_FRAMES)
    # One entry for each place. Doubts at the positions 3, 4 and 20 make two places, with the starts
    # 0 and 2 in `doubts`, and with the positions 2 to 4 and 19 to 20.
    starts = edges[:-1]
    stops = edges[1:]
    firsts = doubts.position[starts] - 1
    lasts = doubts.position[stops - 1]
    likeliest = np.argsort(-np.add.reduceat(odds, firsts), kind="stable")[:PLACES_MAX]
    places = []
    for rank, at in enumerate(likeliest, 1):
        steps = Doubts._make(column[starts[at] : stops[at]] for column in doubts)
        places.append(describe_place(steps, frames, names, rank))
    places.sort(key=lambda place: place["range"])
    record: PossibleSwaps = {
        "count": len(starts),
        "frames": int((lasts - firsts + 1).sum()),
        "places": places,
    }
    return record, likely_swaps(doubts)
