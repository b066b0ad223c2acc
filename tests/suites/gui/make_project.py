"""make_project.py FOLDER: draws two animals in a video, and saves a partly labelled project."""

import sys
from pathlib import Path

import numpy as np
import sleap_io as sio

SIZE, FRAMES, LABELLED, SUGGESTED = 128, 32, range(0, 32, 2), (5, 13, 21, 29)
#: Each body part's distance from the centre, radius and brightness.
PARTS = {"head": (11, 4, 235), "body": (0, 7, 150), "tail": (-12, 3, 90)}


def pose(frame, animal):
    angle = 0.19 * frame + np.pi * animal
    centre = SIZE / 2 + (30 + 8 * animal) * np.array([np.cos(angle), np.sin(angle)])
    heading = np.array([-np.sin(angle), np.cos(angle)])
    return np.array([centre + distance * heading for distance, _, _ in PARTS.values()])


def picture(frame):
    y, x = np.mgrid[:SIZE, :SIZE]
    image = np.full((SIZE, SIZE), 20.0)
    for animal in (0, 1):
        for (px, py), (_, radius, brightness) in zip(pose(frame, animal), PARTS.values()):
            blob = np.exp(-((((x - px) ** 2 + (y - py) ** 2) / radius**2) ** 2))
            image = np.maximum(image, brightness * blob)
    return image.astype(np.uint8)[..., None].repeat(3, axis=-1)


folder = Path(sys.argv[1])
folder.mkdir()
sio.save_video(np.stack([picture(frame) for frame in range(FRAMES)]), str(folder / "day1.mp4"))
video = sio.load_video(str(folder / "day1.mp4"))
skeleton = sio.Skeleton(list(PARTS), edges=[("body", "head"), ("body", "tail")])
frames = [
    sio.LabeledFrame(
        video, frame, [sio.Instance.from_numpy(pose(frame, one), skeleton) for one in (0, 1)]
    )
    for frame in LABELLED
]
suggestions = [sio.SuggestionFrame(video, frame) for frame in SUGGESTED]
labels = sio.Labels(frames, videos=[video], skeletons=[skeleton], suggestions=suggestions)
labels.save(str(folder / "animals.slp"))
