"""Describes the clip and the models that the generated inputs and the simulated GPU share."""

from typing import Any, NamedTuple

import numpy as np

FRAMES, SIZE = 500, 1024
RATE, FRAME_BYTES, NOISE_LEVELS = 30, 32_000, 3.0
ENCODING = {
    "preset": "superfast",
    "g": "250",
    "sc_threshold": "0",
    "b": str(8 * FRAME_BYTES * RATE),
}
# A picture's top rows show its number in this many bits.
BITS = 16
PAF_STRIDE = 8
# Thorax, head, abdomen, and then a wing, three legs and an eye on each side, as x + iy.
SIDE = np.array([-48 + 16j, 38 + 30j, 4 + 42j, -28 + 38j, 40 + 12j])
BODY = np.array([0, 30, -36, *SIDE, *SIDE.conj()])
EDGES = np.array([(int(part in (7, 12)), part) for part in range(1, len(BODY))])
# The first frame and the length of each animal's pauses, and of the times that it is not found.
PAUSES = [[(60, 45), (330, 30)], [(85, 40), (410, 25)]]
MISSES = [[(140, 3), (215, 1), (372, 4)], []]


class Model(NamedTuple):
    scale: float
    filters: int
    max_stride: int
    output_stride: int


# These are the defaults of `sleap-rtc train`.
MODELS = {
    "centroid": Model(0.5, 16, 16, 2),
    "centered_instance": Model(1.0, 24, 16, 4),
    "bottomup": Model(1.0, 16, 32, 4),
    "single_instance": Model(1.0, 16, 16, 2),
}


def mask_of(stretches: list[list[tuple[int, int]]]) -> Any:
    mask = np.zeros((FRAMES, len(stretches)), bool)
    for animal, own in enumerate(stretches):
        for first, length in own:
            mask[first : first + length, animal] = True
    return mask


def true_poses() -> Any:
    """Returns x and y by frame, animal and part. Each animal walks one lap, so the clip can repeat."""
    steps = (~mask_of(PAUSES)).cumsum(axis=0)
    turn = np.exp(2j * np.pi * steps / steps[-1])[..., None]
    points = np.array([[320 + 450j], [710 + 580j]]) + [[1], [-1]] * turn * (150 + 1j * BODY)
    return np.stack([points.real, points.imag], axis=-1)
