"""Runs a job's last prediction with `--tracking`, after which the job needs no GPU.

Arguments: ORDER, then those of sleap-nn.
"""

import json
import sys
from collections.abc import Sequence
from functools import partial

from ..fixes.exact_frames import ExactVideo, open_exactly
from ..hooks.tracking_hook import hook_tracking
from ..hooks.trial_network import prepare_trial
from ..shortcuts.tracking_forks import import_for_forks, track_beside
from ..stage.arguments import parse_frames, value_of
from ..stage.gpu_unneeded import give_up_gpu
from ..stage.program_state import PROCESS, NeedsOwnFork
from ..stage.quick_exit import run_and_exit
from ..stage.required_gpus import require_gpus
from ..stage.stage_order import TrackingOrder
from ..upstream.availability import can_install
from ..warm.fork_safety import is_cuda_initialized, postpone_cuda
from .exact_prediction import predict_exactly
from .prediction_entry import run_prediction
from .spooled_prediction import predict_into

# These take a few seconds to track. Lower: short videos pay for two forks, and gain nothing.
LONG_FRAMES_MIN = 1_000


def open_if_maybe_long(args: Sequence[str]) -> "ExactVideo | None":
    """Returns the prediction's one video, unless the options select only few of its frames."""
    path, frames = value_of(args, "--data_path") or "", value_of(args, "--frames")
    index = value_of(args, "--video_index")
    if frames is not None and len(parse_frames(frames)) < LONG_FRAMES_MIN:
        return None
    if any(arg.startswith("--only_") for arg in args):
        return None
    return open_exactly(path, int(index) if index and path.endswith(".slp") else None)


def predict_and_track(order: TrackingOrder, args: Sequence[str]) -> None:
    video = open_if_maybe_long(args) if sys.platform == "linux" else None
    if video is not None and video.claimed >= LONG_FRAMES_MIN and can_install("parallel_tracking"):
        # A fork would lack the threads of its decoder.
        video = None
        if PROCESS.is_reused:
            raise NeedsOwnFork
        import_for_forks()
        if not is_cuda_initialized():
            track_beside(lambda spool: predict_into(spool, args), args, order.allows_blocks)
            return
    if value_of(args, "--device") == "cpu":
        # There is no CUDA context to free, so this needs no fork.
        hook_tracking().before.append(lambda _labels: give_up_gpu())
    prepare_trial()
    require_gpus()
    predict_exactly(args, opened=video)


def main(text: str, *args: str) -> None:
    order = TrackingOrder(**json.loads(text))
    if sys.platform == "linux":
        postpone_cuda()
    run_and_exit(lambda: run_prediction(partial(predict_and_track, order), list(args)))
