"""Runs a training of sleap-nn with our hooks, fixes and shortcuts. Arguments: those of sleap-nn."""

import gc
import os
import sys

from ..fixes.best_checkpoint import name_best_checkpoint
from ..fixes.damaged_seeks import refuse_damaged_seeks
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..fixes.lost_colour import keep_colour_in_training
from ..fixes.negative_centroids import keep_negative_frames
from ..fixes.ordered_videos import save_videos_in_order
from ..fixes.video_description import describe_every_video
from ..hooks.named_animals import count_named_animals
from ..hooks.saved_settings import skip_saved_settings
from ..hooks.training_hook import hook_training
from ..shortcuts.frame_cache import cache_frames_by_default
from ..shortcuts.sparse_targets import use_sparse_targets
from ..stage.progress import report_phase
from ..stage.quick_exit import run_and_exit
from ..stage.required_gpus import require_gpus


def train(args: list[str], has_ranks: bool = False) -> None:
    report_phase("loading")
    # The imports create a million lasting objects. Searching them for garbage takes seconds.
    gc.disable()
    request = os.environ.get("SLEAP_RTC_STOP_REQUEST")
    if request and args[:1] == ["train"]:
        hook_training(request, has_ranks)
        name_best_checkpoint()
    from sleap_nn.cli import cli

    require_gpus()
    skip_saved_settings()
    cache_frames_by_default()
    save_videos_in_order()
    describe_every_video()
    keep_hdf5_axes()
    keep_colour_in_training(args)
    refuse_damaged_seeks()
    keep_negative_frames(args)
    count_named_animals()
    use_sparse_targets()
    # A rank exits in the usual way, at which extensions report frozen objects as leaks.
    if not has_ranks:
        gc.freeze()
    gc.enable()
    sys.argv = ["sleap-nn", *args]
    sys.exit(cli())


def main(*args: str) -> None:
    run_and_exit(lambda: train(list(args)))
