"""Gives every pose of a video a track of its own in its frame. `track_layout.ts` states the rule."""

import itertools
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any

import sleap_io as sio


def free_name(stem: str, taken: set[str]) -> str:
    """Returns `stem`, or else `stem_2`, `stem_3` and so on, and adds that name to `taken`."""
    numbered = (f"{stem}_{number}" for number in itertools.count(2))
    name = next(one for one in itertools.chain([stem], numbered) if one not in taken)
    taken.add(name)
    return name


def namesakes(frames: Iterable[Any], tracks: Sequence[Any]) -> set[int]:
    """Returns the ID of each track that shares a frame with an earlier one of its name."""
    order = {id(track): index for index, track in enumerate(tracks)}
    found = set()
    for frame in frames:
        present = {order[id(pose.track)] for pose in frame.instances if pose.track is not None}
        seen = set()
        for track in (tracks[index] for index in sorted(present)):
            if track.name in seen:
                found.add(id(track))
            seen.add(track.name)
    return found


def separate_tracks(frames: Sequence[Any], tracks: Sequence[Any]) -> list[Any]:
    """Moves the poses of one video that need it to new tracks, and returns those."""
    poses_max: Counter[int] = Counter()
    for frame in frames:
        poses_max |= Counter(id(pose.track) for pose in frame.instances)
    taken = {str(track.name) for track in tracks}
    renamed = namesakes(frames, tracks)
    # The tracks that take the poses of each stored one, from a frame's last pose to its first.
    slots: dict[int, list[Any]] = {id(None): []}
    for track in (one for one in tracks if id(one) in poses_max):
        is_renamed = id(track) in renamed
        slots[id(track)] = [sio.Track(free_name(str(track.name), taken)) if is_renamed else track]
    for key, own in slots.items():
        stem = f"{own[0].name}_duplicate" if own else "untracked"
        own += [sio.Track(free_name(stem, taken)) for _ in range(len(own), poses_max[key])]
    for frame in frames:
        counts: Counter[int] = Counter()
        for pose in reversed(frame.instances):
            key = id(pose.track)
            pose.track = slots[key][counts[key]]
            counts[key] += 1
    known = set(map(id, tracks))
    return [track for own in slots.values() for track in own if id(track) not in known]
