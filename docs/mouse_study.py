"""Draws the study of docs/first_model.md into the current folder: two mice in three cages.

The labels in mice.slp show only mice that are darker than the floor, so no model that is trained on
them finds the white mice of cage 3. With `--correct FILE`, this script stands in for a person who
corrects the suggested frames of FILE in SLEAP.

`--crossing` draws the recordings of docs/proofreading.md instead, and `--transpose FILE` stands in for
a person who transposes the animals at each suggestion.
"""

from __future__ import annotations

import argparse
from collections.abc import Callable
from pathlib import Path

import cv2
import numpy as np
import sleap_io as sio

WIDTH, HEIGHT, FRAMES, FRAMES_PER_SECOND = 384, 256, 180, 30
# Each body part's distance ahead of the body's centre, and to its right.
PARTS = {
    "nose": (40, 0),
    "left_ear": (22, -12),
    "right_ear": (22, 12),
    "body": (0, 0),
    "tail_base": (-22, 0),
}
EDGES = [("body", part) for part in PARTS if part != "body"]
BLACK_MOUSE, WHITE_MOUSE = {"fur": 25, "skin": 70}, {"fur": 255, "skin": 200}
Walk = Callable[[int, float], tuple[np.ndarray, float]]
# A pair of models that trains in a few minutes on a CPU.
CONFIG = """data_config:
  preprocessing: {{ ensure_grayscale: true, scale: {scale} }}
  use_augmentations_train: true
  augmentation_config:
    geometric: {{ rotation_min: -{turn}, rotation_max: {turn}, affine_p: 1.0 }}
model_config:
  backbone_config:
    unet: {{ filters: 12, filters_rate: 1.5, max_stride: 8, output_stride: 2 }}
  head_configs:
    {model}: {{ confmaps: {{ anchor_part: body, sigma: {sigma}, output_stride: 2 }} }}
trainer_config:
  seed: 1
  train_data_loader: {{ batch_size: 4, shuffle: true }}
  min_train_steps_per_epoch: {steps}
  max_epochs: 5
  visualize_preds_during_training: true
  optimizer: {{ lr: 0.002, amsgrad: {amsgrad} }}
"""


def placement(mouse: int, moment: float) -> tuple[np.ndarray, float]:
    """Returns a mouse's centre and heading. Both circle the cage, and one sometimes catches up."""
    angle = moment + mouse * (2.3 + 1.1 * np.sin(0.83 * moment))
    centre = np.array([WIDTH / 2 + 125 * np.cos(angle), HEIGHT / 2 + 72 * np.sin(angle)])
    heading = np.arctan2(72 * np.cos(angle), -125 * np.sin(angle)) + 0.2 * np.sin(5.3 * angle)
    return centre, heading


def crossing(mouse: int, moment: float) -> tuple[np.ndarray, float]:
    """Both mice walk to the right, and one climbs over the other."""
    across = 60 * np.tanh(3 * (moment - 1.99)) * (2 * mouse - 1)
    return np.array([70 + 60 * moment, HEIGHT / 2 + across]), 0.0


def locate(
    mouse: int, moment: float, offsets: list[tuple[float, float]], walk: Walk = placement
) -> np.ndarray:
    """Converts distances ahead of a mouse and to its right into pixels. Its tail swings."""
    centre, heading = walk(mouse, moment)
    ahead, right = np.array(offsets, dtype=float).T
    right += 0.01 * np.sin(7.1 * moment + mouse) * np.minimum(ahead + 22, 0) ** 2
    turn = np.array([[np.cos(heading), np.sin(heading)], [-np.sin(heading), np.cos(heading)]])
    return np.asarray(centre + np.stack([ahead, right], axis=1) @ turn)


def draw(moment: float, is_white: bool, walk: Walk = placement) -> np.ndarray:
    y, x = np.mgrid[:HEIGHT, :WIDTH]
    picture = (135 - ((x - WIDTH / 2) ** 2 + (y - HEIGHT / 2) ** 2) / 2500).astype(np.uint8)
    # A scale bar gives all cages the same contrast, so that only the model's faults are flagged.
    picture[HEIGHT - 10 : HEIGHT - 5, 6:46] = np.repeat([0, 255, 0, 255], 10)
    ovals = [
        ((22, -12), (10, 12), "skin"),
        ((22, 12), (10, 12), "skin"),
        ((0, 0), (47, 28), "fur"),
        ((25, 0), (29, 17), "fur"),
        ((36, 0), (10, 7), "fur"),
    ]
    shades = WHITE_MOUSE if is_white else BLACK_MOUSE
    for mouse in (0, 1):
        tail = locate(mouse, moment, [(ahead, 0) for ahead in range(-20, -56, -3)], walk)
        line = [tail.round().astype(np.int32)]
        cv2.polylines(picture, line, False, shades["skin"], 2, cv2.LINE_AA)
        degrees = np.degrees(walk(mouse, moment)[1])
        for offset, size, surface in ovals:
            box = (tuple(locate(mouse, moment, [offset], walk)[0]), size, degrees)
            cv2.ellipse(picture, box, shades[surface], -1, cv2.LINE_AA)
    return np.asarray(cv2.GaussianBlur(picture, (0, 0), 0.7))


def film(path: Path, pictures: list[np.ndarray]) -> None:
    path.parent.mkdir(exist_ok=True)
    frames = np.stack(pictures)[..., None].repeat(3, axis=-1)
    sio.save_video(frames, str(path), fps=FRAMES_PER_SECOND)


def poses(moment: float, skeleton: sio.Skeleton) -> list[sio.Instance]:
    points = [locate(mouse, moment, [*PARTS.values()]) for mouse in (0, 1)]
    return [sio.Instance.from_numpy(pose, skeleton) for pose in points]


def write_labels(name: str, moments: np.ndarray, white_mice: list[bool]) -> None:
    path = Path("videos", f"{name}.mp4")
    film(path, [draw(moment, is_white) for moment, is_white in zip(moments, white_mice)])
    video = sio.load_video(str(path.resolve()))
    skeleton = sio.Skeleton([*PARTS], [*EDGES])
    frames = [
        sio.LabeledFrame(video, index, poses(moment, skeleton))
        for index, moment in enumerate(moments)
    ]
    sio.Labels(frames).save(f"{name}.slp")


def cage_moment(cage: int, frame: int) -> float:
    return 7 * cage + frame / 45


def write_study() -> None:
    write_labels("mice", 40 + 0.9 * np.arange(20), [False] * 20)
    write_labels("test", 70 + 0.7 * np.arange(20), [False, True] * 10)
    for cage in (1, 2, 3):
        pictures = [draw(cage_moment(cage, frame), cage == 3) for frame in range(FRAMES)]
        film(Path("day1", f"cage{cage}.mp4"), pictures)
    for model, scale, sigma, turn, steps in [
        ("centroid", 0.25, 1.5, 15.0, 160),
        ("centered_instance", 0.5, 2.5, 180.0, 100),
    ]:
        # The first centroid model converges, so plain Adam may overshoot when it resumes on new
        # labels, and never find an animal again.
        amsgrad = "true" if model == "centroid" else "false"
        config = CONFIG.format(
            model=model, scale=scale, sigma=sigma, turn=turn, steps=steps, amsgrad=amsgrad
        )
        Path(f"{model}.yaml").write_text(config)


def correct(path: str) -> None:
    labels = sio.load_slp(path)
    for suggestion in labels.suggestions:
        cage = int(Path(suggestion.video.filename).stem.removeprefix("cage"))
        frame = labels.find(suggestion.video, suggestion.frame_idx, return_new=True)[0]
        frame.instances = [*poses(cage_moment(cage, suggestion.frame_idx), labels.skeleton)]
        if frame not in labels.labeled_frames:
            labels.append(frame)
    labels.save(path)


def write_crossing() -> None:
    skeleton = sio.Skeleton([*PARTS], [*EDGES])
    moments = [cage_moment(0, frame) for frame in range(FRAMES)]
    Path("poses").mkdir()
    for name, walk in [("apart", placement), ("crossing", crossing)]:
        path = Path("videos", f"{name}.mp4").resolve()
        film(path, [draw(moment, False, walk) for moment in moments])
        video, frames = sio.load_video(str(path)), []
        for index, moment in enumerate(moments):
            points = [locate(mouse, moment, [*PARTS.values()], walk) for mouse in (0, 1)]
            scores = np.ones(len(PARTS))
            found = [sio.PredictedInstance.from_numpy(one, skeleton, scores, 1) for one in points]
            frames.append(sio.LabeledFrame(video, index, [*found]))
        sio.Labels(frames).save(f"poses/{name}.slp")


def transpose(path: str, at: int | None) -> None:
    labels = sio.load_slp(path)
    for first in (
        [suggestion.frame_idx for suggestion in labels.suggestions] if at is None else [at]
    ):
        for frame in labels.labeled_frames:
            if frame.frame_idx >= first:
                one, other = frame.instances
                one.track, other.track = other.track, one.track
    labels.save(path)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--correct", metavar="FILE")
    parser.add_argument("--crossing", action="store_true")
    parser.add_argument("--transpose", metavar="FILE")
    parser.add_argument("--at", metavar="FRAME", type=int, help="instead of at the suggestions")
    args = parser.parse_args()
    if args.correct:
        correct(args.correct)
    elif args.crossing:
        write_crossing()
    elif args.transpose:
        transpose(args.transpose, args.at)
    else:
        write_study()
