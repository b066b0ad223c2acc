"""Draws two animals whose poses are known, as videos and labels."""

import sys
from pathlib import Path
from typing import Any

import av
import cv2
import numpy as np
import sleap_io as sio

sys.path.append(str(Path(__file__).parents[1] / "bench" / "gpu"))
from gpu_files import repeat
from gpu_scene import ENCODING, FRAMES, NOISE_LEVELS, RATE

# Each part's place as x + iy, and the brightness of its rim and its centre. All parts look
# different, so that a model learns them within a minute.
PARTS = {
    "thorax": (0, 230, 230),
    "head": (20, 20, 20),
    "abdomen": (-20, 230, 20),
    "tail": (-38, 20, 230),
    "wing": (20j, 160, 160),
}
RIM_PIXELS, CENTRE_PIXELS = 8, 5
EDGES = [
    ("thorax", "head"),
    ("thorax", "abdomen"),
    ("abdomen", "tail"),
    ("thorax", "wing"),
]
LABELLED_FRAMES = 60
# OpenCV draws at fractions of a pixel, given as this many binary digits.
SHIFT = 4


def true_poses(pixels: int) -> Any:
    """Returns x and y by frame, animal and part. The animals walk one lap, so the clip can repeat."""
    turn = np.exp(2j * np.pi * np.arange(FRAMES) / FRAMES)[:, None, None]
    body = np.array([place for place, _, _ in PARTS.values()])
    points = pixels / 2 * (1 + 1j) + [[1], [-1]] * turn * (pixels / 4 - 1j * body)
    return np.stack([points.real, points.imag], axis=-1)


def draw(picture: Any, pose: Any) -> None:
    places = dict(zip(PARTS, (pose * 2**SHIFT).round().astype(int).tolist()))
    for start, end in EDGES:
        cv2.line(picture, places[start], places[end], 120, 3, cv2.LINE_AA, SHIFT)
    for name, (_, rim, centre) in PARTS.items():
        for radius, brightness in (RIM_PIXELS, rim), (CENTRE_PIXELS, centre):
            cv2.circle(picture, places[name], radius << SHIFT, brightness, -1, cv2.LINE_AA, SHIFT)


def write_clip(path: Path, pixels: int, is_grey: bool) -> None:
    """Writes one lap with a camera's noise, which is what makes a video slow to decode."""
    random = np.random.default_rng(0)
    noise = random.normal(0, NOISE_LEVELS, (2 * pixels, 2 * pixels)).round().astype(np.int8)
    floor = cv2.resize(random.integers(70, 90, (8, 8), np.uint8), (pixels, pixels))
    chroma = np.full((pixels // 2, pixels), 128 if is_grey else 140, np.uint8)
    with av.open(str(path), "w") as file:
        stream = file.add_stream("libx264", RATE, options=ENCODING, width=pixels, height=pixels)
        for poses in true_poses(pixels):
            picture = floor.copy()
            for pose in poses:
                draw(picture, pose)
            y, x = random.integers(pixels, size=2)
            picture = (picture + noise[y : y + pixels, x : x + pixels]).astype(np.uint8)
            frame = av.VideoFrame.from_ndarray(np.vstack([picture, chroma]), "yuv420p")
            file.mux(stream.encode(frame))
        file.mux(stream.encode())


def write_labels(path: Path, clip: Path, pixels: int, animals: int) -> None:
    """Writes a package with the first frames. From a video, sleap-nn would seek for each sample."""
    video = sio.load_video(str(clip))
    skeleton = sio.Skeleton(list(PARTS), list(EDGES))
    frames = [
        sio.LabeledFrame(video, number, [sio.Instance.from_numpy(pose, skeleton) for pose in poses])
        for number, poses in enumerate(true_poses(pixels)[:LABELLED_FRAMES, :animals])
    ]
    sio.Labels(frames).save(str(path), embed="user", verbose=False)


def write_video(path: Path, clip: Path, frames: int) -> None:
    """Repeats the clip up to a multiple of 250 frames. No two videos have the same bytes."""
    path.parent.mkdir(exist_ok=True)
    repeat(str(clip), str(frames), str(path))
