"""Describes one frame's picture for the quality check."""

import base64
from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np

from ..poses.arrays import Floats, Picture

# Evenly spaced samples of a video.
SAMPLES = 32
THUMBNAIL_PX = 128
# Gray levels. A featureless thumbnail spans at most so many, and frozen ones differ by so many.
FLAT_LEVELS, FROZEN_LEVELS = 10, 3
# A small or faint animal differs from the floor by so many gray levels, and so many times the noise.
SPOT_LEVELS, SPOT_NOISES = 4, 8
# Gray levels. A picture is black or white within the first, and dark below the second.
CLIPPED_LEVELS, DARK_LEVELS = 2, 50
# The mean change between two frames of a frozen picture. Lower: an encoder that still refines a
# frozen picture hides it. Sensor noise changes each part of the picture by at least the second.
FROZEN_CHANGE, NOISE_CHANGE = 0.01, 0.05


class Sample(NamedTuple):
    # The height and width of the picture.
    size: Sequence[int]
    thumbnail: Floats
    sharpness: float
    # The mean difference from the next frame.
    change: float
    # Whether all parts of the picture differ from the next frame, as they do with sensor noise.
    is_noisy: bool
    # The median gray level, and the standard deviation.
    floor: float
    grain: float
    has_features: bool
    # Whether it is black but for its top and bottom margins, where a recorder writes the time.
    is_caption: bool


def even_positions(count: int) -> list[int]:
    return [int(at) for at in np.linspace(0, count - 1, SAMPLES)]


def has_spot(image: Picture) -> bool:
    """Returns whether anything stands out from the noise, even if a thumbnail would lose it."""
    import cv2

    # The median removes hot pixels.
    smooth = cv2.blur(cv2.medianBlur(image, 3).astype(np.float32), (5, 5))
    deviations = np.abs(smooth - np.median(smooth[::4, ::4]))
    noise = 1.5 * np.median(deviations[::4, ::4])
    return bool(deviations.max() > max(SPOT_LEVELS, SPOT_NOISES * noise))


def gray_of(image: Picture) -> Any:
    import cv2

    if image is None or image.dtype != np.uint8:
        return None
    if image.shape[-1] != 3:
        return np.ascontiguousarray(image)[..., 0]
    # OpenCV's pictures are reversed views, which are slow to copy.
    if image.strides[-1] < 0:
        return cv2.cvtColor(image[..., ::-1], cv2.COLOR_BGR2GRAY)
    return cv2.cvtColor(np.ascontiguousarray(image), cv2.COLOR_RGB2GRAY)


def take_sample(image: Picture, following: Any) -> Sample:
    """Both pictures are gray. `following` is None after the last frame."""
    import cv2

    change, is_noisy = np.inf, False
    if following is not None and following.shape == image.shape:
        difference = cv2.absdiff(image, following).astype(np.float32)
        parts = cv2.resize(difference, (8, 8), interpolation=cv2.INTER_AREA)
        change, is_noisy = float(parts.mean()), bool(np.percentile(parts, 10) > NOISE_CHANGE)
    smooth = cv2.blur(image, (2, 2))
    edges = cv2.morphologyEx(smooth, cv2.MORPH_GRADIENT, np.ones((3, 3), np.uint8))
    size = [min(THUMBNAIL_PX, side) for side in image.shape[::-1]]
    small = cv2.resize(image, size, interpolation=cv2.INTER_AREA).astype(np.float32)
    sharpness = float(edges.max()) / max(1.0, float(np.ptp(smooth)))
    thumbnail, margin = cv2.blur(small, (3, 3)), len(image) // 6
    return Sample(
        image.shape,
        thumbnail,
        sharpness,
        change,
        is_noisy,
        floor=float(np.median(thumbnail)),
        grain=cv2.meanStdDev(image)[1].item(),
        has_features=bool(np.ptp(thumbnail) > FLAT_LEVELS) or has_spot(image),
        is_caption=bool(smooth[margin : len(image) - margin].max() <= CLIPPED_LEVELS),
    )


def encode_sample(sample: Sample) -> dict[str, Any]:
    """Returns JSON, which a shard may pass to a worker of another release."""
    pixels = base64.b64encode(sample.thumbnail.astype("<f4").tobytes()).decode()
    change = sample.change if np.isfinite(sample.change) else None
    return {**sample._asdict(), "thumbnail": [sample.thumbnail.shape, pixels], "change": change}


def decode_sample(fields: dict[str, Any]) -> Sample:
    shape, pixels = fields["thumbnail"]
    sample = Sample(*(fields[name] for name in Sample._fields))
    return sample._replace(
        thumbnail=np.frombuffer(base64.b64decode(pixels), "<f4").reshape(shape),
        change=np.inf if fields["change"] is None else sample.change,
    )
