"""Writes FOLDER/predictions.slp, whose videos have swapped and corrected identities. Argument: FOLDER"""

import sys
from collections.abc import Callable
from typing import Any

import numpy as np
import sleap_io as sio

SKELETON = sio.Skeleton(["head", "tail"])
TRACKS = [sio.Track(name) for name in ("ann", "bob", "cat", "dan", *"efghijklmnopqrst")]
# The x and y of each track's animal, which is 40 pixels long.
Places = list[tuple[float, float]]
frames: list[Any] = []


def scene(name: str, places_at: Callable[[int], Places], length: int = 200) -> list[Any]:
    video = sio.Video(f"{name}.mp4", open_backend=False)
    for at in range(length):
        poses = [np.array([[x, y], [x + 40, y]], float) for x, y in places_at(at)]
        animals = [
            sio.PredictedInstance.from_numpy(pose, SKELETON, np.ones(2), 1, track=track)
            for pose, track in zip(poses, TRACKS)
        ]
        frames.append(sio.LabeledFrame(video, at, animals))
    return frames[-length:]


def meetings(at: int, is_swapped: bool) -> Places:
    """One pair passes after frame 150, where a swap makes the steps shorter. The other rests in contact."""
    passing = [(12 * (at - 150.5), 0.0), (-12 * (at - 150.5), 4.0)]
    resting = [(0.0, 500.0), (0.0, 508.0 + 2 * max(0, at - 30))]
    return (passing[::-1] if is_swapped else passing) + resting


scene("swapped", lambda at: meetings(at, at > 150))
scene("corrected", lambda at: meetings(at, False))
scene("flicker", lambda at: [(at, 0), (at, 30)][:: -1 if at // 4 % 2 else 1])
for at, frame in enumerate(scene("labelled", lambda at: [(at, 0), (at, 100)])[:120]):
    first = frame.instances[0]
    # In turn: a label that is drawn anew, one that is made from a prediction, and one from the other animal's.
    source = [None, *frame.instances][at % 3]
    frame.instances.append(
        sio.Instance.from_numpy(first.numpy(), SKELETON, TRACKS[0], from_predicted=source)
    )
scene("single", lambda _: [(0, 0), (0, 5)], 1)
scene("group", lambda at: [(0, 100 * row) for row in range(20 if at < 10 else 2)])
sio.Labels(frames).save(f"{sys.argv[1]}/predictions.slp", embed=False)
