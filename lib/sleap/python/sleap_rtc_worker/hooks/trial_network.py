"""Makes the self-test's predictions comparable, although its model has learned nothing.

Such a model's maps are nearly flat: a GPU's rounding can move their maxima, and a wrong frame hardly
changes their scores. So each map gets a high peak, at a place that follows from a digest of the
network's weights and input. One wrong bit in those moves the pose, and rounding cannot. The map's
own value there, relative to the frame's largest, remains a part of the score.
"""

import hashlib
import os
import time
from typing import Any

from ..upstream.availability import fits
from ..upstream.patching import Function, intercept

MODEL_VARIABLE = "SLEAP_RTC_TRIAL_MODEL"
# The rest of a map is at most 1. Lower: rounding moves the refined points further.
PEAK = 100
# The training's timeout. It ends a process whose worker has died.
MODEL_WAIT_S = 15 * 60
POLL_S = 0.05


def with_peaks(maps: Any, digests: list[bytes]) -> Any:
    """`maps` has the axes frame, body part, y and x."""
    sizes = maps.abs().cpu().numpy()
    for frame, digest in zip(sizes, digests):
        frame /= frame.max() or 1
        for part, y, x in zip(frame, digest[::2], digest[1::2]):
            part[y % part.shape[0], x % part.shape[1]] += PEAK
    return maps.new_tensor(sizes)


def mark_outputs() -> None:
    # This imports the rest of a prediction's slow modules, so that they overlap with the training.
    if not fits("trial_network"):
        return

    @intercept("sleap_nn.training.lightning_modules:Model.forward")
    def forward(plain: Function, network: Any, frames: Any) -> Any:
        weights = b"".join(one.cpu().numpy().tobytes() for one in network.state_dict().values())
        digests = [hashlib.sha256(weights + one.tobytes()).digest() for one in frames.cpu().numpy()]
        return {head: with_peaks(maps, digests) for head, maps in plain(network, frames).items()}


def prepare_trial() -> None:
    """Does nothing outside the self-test. Call it before CUDA starts, since it waits for the training's GPU."""
    folder = os.environ.get(MODEL_VARIABLE)
    if folder is None:
        return
    mark_outputs()
    deadline = time.monotonic() + MODEL_WAIT_S
    while not os.path.exists(folder):
        if time.monotonic() > deadline:
            raise TimeoutError("The self-test's training has saved no model")
        time.sleep(POLL_S)
