"""Writes videos with one fault each, and predictions on them, into FOLDER/NAME. Argument: FOLDER"""

import os
import sys
from collections.abc import Callable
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


def film(
    name: str,
    shown: list[int],
    extension: str = "mp4",
    light: Callable[[int, Any], Any] = lambda _, image: image,
) -> Any:
    """`shown` has the moment that each frame shows, or -1 for a black one. `light` changes a frame."""
    (FOLDER / name).mkdir(exist_ok=True)
    path, (y, x) = FOLDER / name / f"video.{extension}", np.mgrid[:SIZE, :SIZE]
    with av.open(str(path), "w", options={"movflags": "faststart"}) as container:
        stream = container.add_stream("libx264", 30, {"g": "50", "preset": "ultrafast"})
        stream.width = stream.height = SIZE
        for at, moment in enumerate(shown):
            points = [
                point for animal in range(2 * (moment >= 0)) for point in pose(animal, moment)
            ]
            glows = (np.exp(-((x - px) ** 2 + (y - py) ** 2) / 14) for px, py in points)
            image = (
                light(at, 200 * sum(glows, np.zeros((SIZE, SIZE)))).clip(0, 255).astype(np.uint8)
            )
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


def scene(name: str, shown: list[int], light: Callable[[int, Any], Any], found: Any = None) -> None:
    """Animals are found in the moments of `found`, which defaults to those that are shown."""
    path = Path(film("scenes", shown, light=light).filename).rename(FOLDER / f"scenes/{name}.mp4")
    video = sio.load_video(str(path))
    for at, moment in enumerate(found or shown):
        poses = both(moment) if moment >= 0 else []
        if name == "hung_camera" and at >= 60:
            poses[0][1] = np.nan
        scenes.append(predicted(video, at, poses))


def dusk(at: int, image: Any) -> Any:
    return with_walls(image) if at < 60 else 10 + image / 20


def with_walls(image: Any) -> Any:
    return np.pad(image[4:-4, 4:-4] + 20, 4, constant_values=250)


def with_clock(image: Any) -> Any:
    image[2:7, 4:30:3] = 255
    return image


def noise(level: float) -> Any:
    return RANDOM.normal(0, level, (SIZE, SIZE))


scenes: list[Any] = []
RANDOM, moving = np.random.default_rng(0), list(range(120))
away, resting = moving[:60] + [-1] * 60, moving[:60] + [60] * 60
scene("night", moving, dusk)
scene("missed_at_night", moving, dusk, away)
scene("empty_night", away, lambda at, image: with_walls(image) if at < 60 else 10 + noise(3))
scene("empty_arena", away, lambda _, image: image + 90)
scene("control", [-1] * 120, lambda _, image: image + 90)
scene("nap", moving[:30] + [30] * 60 + moving[30:60], lambda _, image: image + 30)
scene("sleep", resting, lambda _, image: image + 30)
scene("gray", away, lambda at, image: image + (30 if at < 60 else 128))
scene("clock", away, lambda at, image: with_clock(image + 30 * (at < 60)))
still = moving[:20] + [20] * 40
scene("asleep_at_dusk", still + [20] * 60, dusk, still + [-1] * 60)
scene("hung_until_gone", still + [-1] * 60, lambda _, image: image + 90)
# The step of five gray levels stands for a key frame shortly before the freeze ends.
hung = still + [20] * 40 + moving[44:64]
scene("hung_over_key_frame", hung, lambda at, image: image + 60 + 5 * (at >= 94))
last = noise(6)
scene("hung_camera", resting, lambda at, image: image + 30 + (noise(6) if at < 60 else last))
save("scenes", scenes, list(dict.fromkeys(frame.video for frame in scenes)))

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
