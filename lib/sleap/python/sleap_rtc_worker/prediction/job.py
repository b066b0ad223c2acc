"""Chooses the way in which an order runs."""

import os
import sys
from collections.abc import Callable, Sequence
from multiprocessing.connection import Connection

from sleap_nn import cli

from ..fixes.frame_damage import UnknownPlace
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..fixes.video_description import describe_every_video
from ..stage.program_state import PROCESS
from ..stage.stage_order import PredictionOrder
from ..upstream.availability import require_names
from .follower import can_follow, follow
from .loop import predict
from .plain_command import run_plain_command
from .retracking import track_existing
from .settings import Settings


def guarded(settings: Settings, work: Callable[[], None]) -> None:
    """Reports an error as sleap-nn's command would. That has a guard of its own."""
    try:
        cli._run_guarded(work, gui=settings["gui"] and not settings.has_embedding_model)
    except UnknownPlace as error:
        sys.exit(str(error))


def run(settings: Settings) -> None:
    if not settings.order.models:
        track_existing(settings)
    elif settings.has_embedding_model:
        run_plain_command(settings)
    elif PROCESS.descriptors:
        with Connection(os.dup(PROCESS.descriptors[0])) as follower:
            predict(settings, follower)
    elif can_follow(settings):
        follow(settings, lambda link: guarded(settings, lambda: predict(settings, link)))
    else:
        predict(settings, None)


def run_order(order: PredictionOrder, options: Sequence[str]) -> None:
    require_names("prediction_loop")
    describe_every_video()
    keep_hdf5_axes()
    settings = Settings(order, options)
    guarded(settings, lambda: run(settings))
