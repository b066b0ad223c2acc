"""Reads predictions, and measures how far they are from others and from the true poses."""

from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
import sleap_io as sio
from checking import report, require
from scene import PARTS, true_poses

# The animals that are compared in one frame. A model that finds more fails `require_animals`.
ANIMALS_MAX = 8
# Two equally large changes do not move the same share of a few thousand points.
MOVED_BY_CHANCE = 0.002
ERROR_RATIO_MAX = 1.01
FOUND_SHARE_MIN, FOUND_WITHIN_PIXELS = 0.95, 5


# x, y and the score by frame, track and part.
Poses = Any


class Difference(NamedTuple):
    # The share of the points that only one side has, or that have moved by more than a pixel.
    moved: float
    pixels_max: float
    score_max: float

    def __str__(self) -> str:
        if not any(self):
            return "identical"
        return (
            f"{self.moved:.3%} of the points have moved by over a pixel, by up to "
            f"{self.pixels_max:.2g} px, and scores differ by up to {self.score_max:.2g}"
        )


def read_poses(path: Path, frames: int) -> Poses:
    labels = sio.load_slp(str(path), open_videos=False)
    numbers = [frame.frame_idx for frame in labels]
    require(numbers == list(range(frames)), f"{path} does not have each of {frames} frames once")
    points = np.full((frames, ANIMALS_MAX, len(PARTS), 3), np.nan)
    for number, frame in enumerate(labels):
        for place, animal in enumerate(frame.instances[:ANIMALS_MAX]):
            row = place if animal.track is None else labels.tracks.index(animal.track)
            points[number, row] = animal.numpy(scores=True)
    return points


def difference(one: Poses, other: Poses) -> Difference:
    """Compares `one` with the start of `other`."""
    other = other[: len(one)]
    has_one, has_other = np.isfinite(one[..., 0]), np.isfinite(other[..., 0])
    gaps = np.nan_to_num(one - other)
    pixels = np.hypot(gaps[..., 0], gaps[..., 1])
    moved = ((pixels > 1) | (has_one != has_other)).sum() / (has_one | has_other).sum()
    return Difference(float(moved), float(pixels.max()), float(abs(gaps[..., 2]).max()))


def require_same(what: str, found: Poses, expected: Poses, allowed: Difference) -> None:
    """Fails if the poses differ from those of an undisturbed job by more than `allowed`."""
    actual = difference(found, expected)
    report(f"{what}, beside one undisturbed job: {actual}")
    is_within = all(value <= limit for value, limit in zip(actual, allowed))
    require(is_within, f"{what} differs more than two runs of sleap-nn do: {allowed}")


def errors_of(found: Poses, pixels: int) -> Any:
    """Returns the distances by frame, true animal, predicted animal and part."""
    lap = true_poses(pixels)
    truth = lap[np.arange(len(found)) % len(lap)]
    return np.linalg.norm(truth[:, :, None] - found[:, None, :, :, :2], axis=-1)


def require_close(
    what: str, found: Poses, expected: Poses, allowed: Difference, pixels: int
) -> None:
    """Fails if more points differ from sleap-nn's than `allowed`, or if they are less accurate."""
    count = min(len(found), len(expected))
    actual = difference(found[:count], expected)
    own, plain = (
        np.mean(errors[errors <= FOUND_WITHIN_PIXELS])
        for errors in (errors_of(poses[:count], pixels) for poses in (found, expected))
    )
    report(
        f"{what}, beside sleap-nn: {actual}. The error is {own:.4f} px, and {plain:.4f} px there"
    )
    require(
        actual.moved <= allowed.moved + MOVED_BY_CHANCE,
        f"{what} differs from sleap-nn more than that does from itself without TF32: {allowed}",
    )
    require(own <= ERROR_RATIO_MAX * plain, f"{what} is less accurate than sleap-nn")


def require_animals(what: str, found: Poses, pixels: int) -> None:
    """Fails unless nearly all parts of the drawn animals were found, and few others."""
    errors = errors_of(found, pixels)
    hits = errors <= FOUND_WITHIN_PIXELS
    hit_count = hits.sum(axis=-1).max(axis=-1).sum()
    recall = hit_count / errors[:, :, 0].size
    require(recall >= FOUND_SHARE_MIN, f"{what} has found only {recall:.1%} of the body parts")
    precision = hit_count / np.isfinite(found[..., 0]).sum()
    require(precision >= FOUND_SHARE_MIN, f"Only {precision:.1%} of the points of {what} are right")
    report(
        f"{what}: {recall:.1%} of the parts found, median error {np.median(errors[hits]):.2f} px"
    )
