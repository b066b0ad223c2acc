"""Writes videos with one fault each, and predictions on them, into FOLDER/NAME. Argument: FOLDER"""

import os
import sys
from pathlib import Path
from typing import Any

import av
import numpy as np
import sleap_io as sio

FRAMES, SIZE = 400, 64
SKELETON = sio.Skeleton(["head", "tail"])
FOLDER = Path(sys.argv[1])


def pose(animal: int, frame: int) -> Any:
    head = np.array([36 + 16 * np.sin(frame / 9 + animal), 16 + 30 * animal])
    return np.array([head, head + (-10, 3)])


def film(name: str, shown: list[int], extension: str = "mp4") -> Any:
    """`shown` has the moment that each frame shows, or -1 for a black one."""
    (FOLDER / name).mkdir(exist_ok=True)
    path, (y, x) = FOLDER / name / f"video.{extension}", np.mgrid[:SIZE, :SIZE]
    with av.open(str(path), "w", options={"movflags": "faststart"}) as container:
        stream = container.add_stream("libx264", 30, {"g": "50", "preset": "ultrafast"})
        stream.width = stream.height = SIZE
        for moment in shown:
            points = [point for animal in range(2 * (moment >= 0)) for point in pose(animal, moment)]
            glows = (np.exp(-((x - px) ** 2 + (y - py) ** 2) / 14) for px, py in points)
            image = (200 * sum(glows, np.zeros((SIZE, SIZE)))).astype(np.uint8)
            container.mux(stream.encode(av.VideoFrame.from_ndarray(image, format="gray")))
        container.mux(stream.encode())
    return sio.load_video(str(path))


def predicted(video: Any, frame: int, poses: list[Any], tracks: Any = (None, None)) -> Any:
    animals = [
        sio.PredictedInstance.from_numpy(points, SKELETON, np.full(2, 0.8), score=1.6, track=track)
        for points, track in zip(poses, tracks)
    ]
    return sio.LabeledFrame(video, frame, animals)


def save(name: str, frames: list[Any], videos: list[Any]) -> None:
    labels = sio.Labels(frames, videos=videos, skeletons=[SKELETON])
    labels.save(str(FOLDER / name / "predictions.slp"), embed=False)


def both(moment: int) -> list[Any]:
    return [pose(0, moment), pose(1, moment)]


# The model is confidently wrong on the black frames.
shown = [-1 if 103 <= at <= 109 else 200 if 200 <= at <= 260 else at for at in range(FRAMES)]
video = film("picture", shown)
save("picture", [predicted(video, at, both(moment)) for at, moment in enumerate(shown)], [video])

video = film("tracks", list(range(FRAMES)))
tracks = [sio.Track(f"track_{number}") for number in range(5)]
frames = []
for at in range(FRAMES):
    poses = both(at)[:: -1 if 300 <= at < 320 and at % 2 else 1][: 1 if 40 <= at < 100 else 2]
    poses[0][1] = np.nan if at < 40 else poses[0][1]
    frames.append(predicted(video, at, poses, [tracks[0], tracks[1 + at // 100]]))
save("tracks", frames, [video])

for extension in ("mp4", "mkv", "avi"):
    video = film(extension, list(range(FRAMES)), extension)
    # As with --no-empty-frames, the predictions do not show where the video ends.
    save(extension, [predicted(video, at, both(at)) for at in range(100)], [video])
    os.truncate(video.filename, int(os.path.getsize(video.filename) * 0.7))

videos = [film("labels", [0], "mkv"), film("labels", [-1] * 20), film("labels", [-1] * 20, "avi")]
save("labels", [predicted(one, at, both(at)) for one in videos[1:] for at in (2, 9, 15)], videos)
