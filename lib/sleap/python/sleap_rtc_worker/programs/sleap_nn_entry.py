"""Runs sleap-nn so that a training can be stopped and still evaluates and saves its model.

Lightning reads `Trainer.should_stop` after each batch. Here it is also true once the stop request
file exists. SIGINT would end the training without metrics and may remove the model, so it is
ignored, unless sleap-nn has no Lightning.
"""

import gc
import os
import signal
import sys

from ..fixes.best_checkpoint import name_best_checkpoint
from ..fixes.exact_frames import describe_every_video
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..fixes.ordered_videos import save_videos_in_order
from ..hooks.live_progress import make_live
from ..hooks.resumable_fit import make_resumable
from ..shortcuts.frame_cache import cache_frames_by_default
from ..shortcuts.sparse_targets import use_sparse_targets
from ..stage.quick_exit import run_and_exit
from ..stage.required_gpus import require_gpus


def make_stoppable(request: str) -> None:
    try:
        from lightning.pytorch import Trainer
    except ImportError:
        return
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    Trainer.should_stop = property(
        lambda self: vars(self).get("should_stop", False) or os.path.exists(request),
        lambda self, value: vars(self).update(should_stop=value),
    )
    name_best_checkpoint()
    make_resumable(Trainer)
    make_live(Trainer)


def train(args: list[str]) -> None:
    # The imports create a million lasting objects. Searching them for garbage takes seconds.
    gc.disable()
    request = os.environ.get("SLEAP_RTC_STOP_REQUEST")
    if request and args[:1] == ["train"]:
        make_stoppable(request)
    from sleap_nn.cli import cli

    require_gpus()
    cache_frames_by_default()
    save_videos_in_order()
    describe_every_video()
    keep_hdf5_axes()
    use_sparse_targets()
    gc.freeze()
    gc.enable()
    sys.argv = ["sleap-nn", *args]
    sys.exit(cli())


def main(*args: str) -> None:
    run_and_exit(lambda: train(list(args)))
