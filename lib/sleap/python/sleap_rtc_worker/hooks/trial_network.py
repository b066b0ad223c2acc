"""Makes the self-test's predictions comparable, although its model has learned nothing.

Such a model's maps are nearly flat: a GPU's rounding can move their maxima, and a wrong frame hardly
changes their scores. So each map gets a high peak. The places of the first two spell the code of
`trial_video.py` that the network has seen, and the others follow from a digest of its weights. A wrong
frame or bit moves the pose, and rounding cannot. The map's own value there, relative to the frame's
largest, remains a part of the score.
"""

import hashlib
import os
import time
from typing import Any

from ..upstream.availability import fits
from ..upstream.patching import Function, intercept
from .trial_video import code_of

MODEL_VARIABLE = "SLEAP_RTC_TRIAL_MODEL"
# The rest of a map is at most 1. Lower: rounding moves the refined points further.
PEAK = 100
# The training's timeout. It ends a process whose worker has died.
MODEL_WAIT_S = 15 * 60
POLL_S = 0.05


def with_peaks(maps: Any, codes: list[int], digest: bytes) -> Any:
    """`maps` has the axes frame, body part, y and x."""
    sizes = maps.abs().cpu().numpy()
    for frame, code in zip(sizes, codes):
        frame /= frame.max() or 1
        cells = frame[0].size
        for part, place in zip(frame, [code, code // cells, *digest]):
            part[divmod(place % cells, part.shape[1])] += PEAK
    return maps.new_tensor(sizes)


def mark_outputs() -> None:
    # This imports the rest of a prediction's slow modules, so that they overlap with the training.
    if not fits("trial_network"):
        return

    @intercept("sleap_nn.training.lightning_modules:Model.forward")
    def forward(plain: Function, network: Any, frames: Any) -> Any:
        weights = b"".join(one.cpu().numpy().tobytes() for one in network.state_dict().values())
        digest = hashlib.sha256(weights).digest()
        codes = [code_of(frame.transpose(1, 2, 0), 1) for frame in frames.cpu().numpy()]
        outputs = plain(network, frames)
        return {head: with_peaks(maps, codes, digest) for head, maps in outputs.items()}


def prepare_trial() -> bool:
    """Returns whether this is the self-test. Call it before CUDA starts, since it waits for the training's GPU."""
    folder = os.environ.get(MODEL_VARIABLE)
    if folder is None:
        return False
    mark_outputs()
    deadline = time.monotonic() + MODEL_WAIT_S
    while not os.path.exists(folder):
        if time.monotonic() > deadline:
            raise TimeoutError("The self-test's training has saved no model")
        time.sleep(POLL_S)
    return True
