"""Draws a mouse in an arena, for the pictures in the docs. Argument: FOLDER

Writes mouse.pkg.slp and three videos in day1. The camera of the second fails twice.
"""

import sys
from pathlib import Path

import cv2
import numpy as np
import sleap_io as sio

WIDTH, HEIGHT, FRAMES = 512, 320, 300
# Each body part's distance ahead of the body's centre, and to its right.
PARTS = {
    "nose": (62, 0),
    "left_ear": (28, -21),
    "right_ear": (28, 21),
    "neck": (20, 0),
    "body": (-12, 0),
    "tail_base": (-52, 0),
    "tail_tip": (-104, 0),
}
BONES = [("nose", "left_ear"), ("nose", "right_ear"), ("left_ear", "neck"), ("right_ear", "neck")]
SPINE = [("neck", "body"), ("body", "tail_base"), ("tail_base", "tail_tip")]


def draw(moment: float) -> tuple[np.ndarray, np.ndarray]:
    """Returns a picture and the positions of the body parts."""
    centre = np.array([256 + 130 * np.cos(moment), 160 + 48 * np.sin(moment)])
    heading = np.arctan2(48 * np.cos(moment), -130 * np.sin(moment)) + 0.2 * np.sin(5.3 * moment)
    turn = np.array([[np.cos(heading), np.sin(heading)], [-np.sin(heading), np.cos(heading)]])
    y, x = np.mgrid[:HEIGHT, :WIDTH]
    picture = (205 - ((x - 256) ** 2 + (y - 160) ** 2) / 1500).astype(np.uint8)

    def place(ahead: float, right: float) -> np.ndarray:
        bend = 0.006 * np.sin(7.1 * moment) * min(ahead + 40, 0) ** 2
        return centre + np.array([ahead, right + bend]) @ turn

    def oval(ahead: float, right: float, size: tuple[int, int], shade: int) -> None:
        box = (tuple(place(ahead, right)), size, np.degrees(heading))
        cv2.ellipse(picture, box, shade, -1, cv2.LINE_AA)

    tail = np.array([place(ahead, 0) for ahead in range(-48, -105, -4)])
    cv2.polylines(picture, [tail.round().astype(np.int32)], False, 105, 4, cv2.LINE_AA)
    for side in (-1, 1):
        oval(-30 + 7 * side * np.sin(24 * moment), 25 * side, (17, 8), 115)
        oval(28, 21 * side, (17, 21), 90)
    oval(-12, 0, (84, 50), 45)
    oval(34, 0, (52, 31), 45)
    oval(55, 0, (18, 12), 45)
    points = np.array([place(*offsets) for offsets in PARTS.values()])
    return cv2.GaussianBlur(picture, (0, 0), 0.9), points


def film(path: Path, pictures: list[np.ndarray]) -> None:
    sio.save_video(np.stack(pictures)[..., None].repeat(3, axis=-1), str(path))


folder = Path(sys.argv[1])
pictures, poses = zip(*(draw(0.37 * step) for step in range(60)))
film(folder / "labelled.mp4", list(pictures))
video, skeleton = sio.load_video(str(folder / "labelled.mp4")), sio.Skeleton([*PARTS], BONES + SPINE)
frames = [
    sio.LabeledFrame(video, index, [sio.Instance.from_numpy(points, skeleton)])
    for index, points in enumerate(poses)
]
sio.Labels(frames).save(str(folder / "mouse.pkg.slp"), embed="user")

(folder / "day1").mkdir()
for cage in (1, 2, 3):
    shown = [draw(cage + frame / 45)[0] for frame in range(FRAMES)]
    if cage == 2:
        shown[60:130] = [shown[60]] * 70
        shown[230:255] = [np.zeros_like(shown[0])] * 25
    film(folder / "day1" / f"cage{cage}.mp4", shown)
