"""Runs sleap-nn's own command with our fixes, for an embedding model. It cannot stop or continue."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
from sleap_nn.cli import cli

from ..fixes.damaged_seeks import refuse_damaged_seeks
from ..fixes.exact_frames import ExactVideo, note_on_frames
from ..fixes.heap_trimming import trimming_heap
from ..fixes.lost_colour import colour_keeper
from ..fixes.replaced_reader import replace_reader
from ..hooks.saved_settings import skip_saved_settings
from ..hooks.tracker_input import record_tracker_input
from ..stage.program_state import retire_process
from ..stage.required_gpus import require_gpus
from ..stage.stop_request import report_uncounted
from ..upstream.patching import Function, intercept
from .damage_report import report_damage
from .settings import Settings
from .source import limit_to, open_counted


def run_command(settings: Settings, frames: Sequence[int] | None) -> None:
    order = settings.order
    words = ["predict", "--data_path", order.source, "-o", order.predictions, *settings.options]
    words += [word for model in order.models for word in ("--model_paths", model)]
    words += ["--integral_refinement", settings["integral_refinement"]]
    words += [] if frames is None else ["--frames", ",".join(map(str, frames))]
    try:
        cli(words, "sleap-nn")
    except SystemExit as end:
        if end.code:
            raise


def run_on_readable(settings: Settings, video: ExactVideo, wanted: Sequence[int]) -> None:
    """Starts again whenever reading shows that further frames cannot be read."""
    while True:
        known = len(video.lost), video.stop
        frames = [frame for frame in wanted if frame < video.stop and frame not in video.lost]
        is_all = settings.frames is None and len(frames) >= max(video.stop, video.claimed)
        try:
            if frames:
                run_command(settings, None if is_all else frames)
        except (Exception, SystemExit):
            # sleap-nn may pass a reader's error on, replace it, or only log it.
            video.require_places()
            if known == (len(video.lost), video.stop):
                raise
        video.require_places()
        if known == (len(video.lost), video.stop):
            return
        note_on_frames("Some frames do not decode. Predicting again without them.")


def run_plain_command(settings: Settings) -> None:
    if settings.order.only_saves:
        return
    retire_process("it has run sleap-nn's own command")
    require_gpus()
    report_uncounted("predicting")
    skip_saved_settings()
    settings.keep_colour()
    colour_keeper().can_mix = False

    @intercept("sleap_nn.inference.tracking:apply_tracking")
    def track(plain: Function, labels: Any, *args: Any, **options: Any) -> Any:
        record_tracker_input(labels, settings.order.predictions, is_first=True)
        return plain(labels, *args, **options)

    with trimming_heap():
        if (video := open_counted(settings)) is None:
            refuse_damaged_seeks()
            return run_command(settings, settings.frames)
        reader = replace_reader(video, compares=True)
        wanted = limit_to(video, settings)
        run_on_readable(settings, video, wanted)
    reader.note_length()
    report_damage(video, np.asarray(wanted), [], settings.order.predictions)
