"""Writes FOLDER/predictions.slp, whose videos each have one episode in 6,000 frames. Argument: FOLDER"""

import sys
from collections.abc import Callable
from typing import Any

import numpy as np
import sleap_io as sio

FRAMES, START = 6_000, 3_000
SKELETON = sio.Skeleton(["head", "tail"])
TRACKS = [sio.Track(f"track_{number}") for number in range(12)]
# The track, x and y of each animal in a frame.
Places = list[tuple[int, float, float]]
frames: list[Any] = []


def scene(name: str, length: int, change: Callable[[int, Places], Places]) -> None:
    """Two animals of 40 pixels walk side by side. `change` gets the frames of the episode, from 0."""
    video = sio.Video(f"{name}.mp4", open_backend=False)
    for at in range(FRAMES):
        places = [(0, at % 2, 0.0), (1, at % 2, 100.0)]
        if START <= at < START + length:
            places = change(at - START, places)
        animals = [
            sio.PredictedInstance.from_numpy(
                np.array([[x, y], [x + 40, y]]), SKELETON, np.ones(2), 1, track=TRACKS[track]
            )
            for track, x, y in places
        ]
        # SLEAP used to omit the frames without animals.
        frames.extend([sio.LabeledFrame(video, at, animals)] if animals else [])


def touch(at: int, places: Places) -> Places:
    """The second animal approaches by 2 pixels a frame, and leaves again."""
    return [places[0], (1, places[1][1], 4.0 + 2 * abs(at - 48))]


scene("flicker", 600, lambda at, places: places[: 1 if at % 16 >= 12 else 2])
scene("jumps", 40, lambda at, places: [(0, 200 * (at % 2), 0), places[1]])
scene("fragments", 1_000, lambda at, places: [places[0], (2 + at // 100, *places[1][1:])])
scene("touch", 96, touch)
scene("exchange", 500, lambda _, places: [(1 - track, x, y) for track, x, y in places])
scene("hiding", 30, lambda _, places: places[:1])
scene("omitted", 500, lambda at, places: places if 20 <= at < 300 else [])
scene("proofread", 100, lambda _, places: places[:1])
for frame in frames[-FRAMES:][START : START + 200]:
    poses = [np.array([[0, y], [40, y]]) for y in (0.0, 100.0)]
    frame.instances += [
        sio.Instance.from_numpy(one, SKELETON, track) for one, track in zip(poses, TRACKS)
    ]
sio.Labels(frames).save(f"{sys.argv[1]}/predictions.slp", embed=False)
