"""Reads predictions, and measures how far they are from others and from the true poses."""

from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
import sleap_io as sio
from checking import report, require
from scene import PARTS, true_poses

# The animals that are compared in one frame. A model that finds more fails `require_animals`.
ANIMALS_MAX = 8
FOUND_SHARE_MIN, FOUND_WITHIN_PIXELS = 0.95, 5


class Poses(NamedTuple):
    # x, y and the score by frame, animal and part. The animals are in the order of the file.
    points: Any
    # Each animal's track, by its number. Without an animal or a track, it is -1.
    tracks: Any

    def first(self, frames: int) -> "Poses":
        return Poses(self.points[:frames], self.tracks[:frames])


class Difference(NamedTuple):
    # The points that only one side has.
    unmatched: int
    tracks: int
    pixels_max: float
    score_max: float

    def __str__(self) -> str:
        if not any(self):
            return "identical"
        return (
            f"points differ by up to {self.pixels_max:.2g} px and scores by {self.score_max:.2g}, "
            f"with {self.unmatched} unmatched points and {self.tracks} other tracks"
        )


def read_poses(path: Path, frames: int) -> Poses:
    labels = sio.load_slp(str(path), open_videos=False)
    numbers = [frame.frame_idx for frame in labels]
    require(numbers == list(range(frames)), f"{path} does not have each of {frames} frames once")
    points = np.full((frames, ANIMALS_MAX, len(PARTS), 3), np.nan)
    tracks = np.full((frames, ANIMALS_MAX), -1)
    for number, frame in enumerate(labels):
        for place, animal in enumerate(frame.instances[:ANIMALS_MAX]):
            points[number, place] = animal.numpy(scores=True)
            if animal.track is not None:
                tracks[number, place] = labels.tracks.index(animal.track)
    return Poses(points, tracks)


def difference(one: Poses, other: Poses) -> Difference:
    gaps = np.nan_to_num(one.points - other.points)
    return Difference(
        unmatched=int((np.isnan(one.points) != np.isnan(other.points))[..., 0].sum()),
        tracks=int((one.tracks != other.tracks).sum()),
        pixels_max=float(np.hypot(gaps[..., 0], gaps[..., 1]).max()),
        score_max=float(abs(gaps[..., 2]).max()),
    )


def require_same(what: str, found: Poses, expected: Poses, allowed: Difference) -> None:
    """Fails if the poses differ from the start of `expected` by more than `allowed`."""
    actual = difference(found, expected.first(len(found.points)))
    report(f"{what}, beside sleap-nn: {actual}")
    is_within = all(value <= limit for value, limit in zip(actual, allowed))
    require(is_within, f"{what} differs from sleap-nn more than that does from itself: {allowed}")


def require_animals(what: str, found: Poses, pixels: int) -> None:
    """Fails unless nearly all parts of the drawn animals were found, and few others."""
    lap = true_poses(pixels)
    truth = lap[np.arange(len(found.points)) % len(lap)]
    # By frame, true animal, predicted animal and part.
    errors = np.linalg.norm(truth[:, :, None] - found.points[:, None, :, :, :2], axis=-1)
    hits = errors <= FOUND_WITHIN_PIXELS
    hit_count = hits.sum(axis=-1).max(axis=-1).sum()
    recall = hit_count / truth[..., 0].size
    require(recall >= FOUND_SHARE_MIN, f"{what} has found only {recall:.1%} of the body parts")
    precision = hit_count / np.isfinite(found.points[..., 0]).sum()
    require(precision >= FOUND_SHARE_MIN, f"Only {precision:.1%} of the points of {what} are right")
    report(
        f"{what}: {recall:.1%} of the parts found, median error {np.median(errors[hits]):.2f} px"
    )
