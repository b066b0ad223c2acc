"""Runs a prediction of sleap-nn with the reader of `exact_frames.py`, and with the shortcuts."""

import bisect
import contextlib
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from ..fixes.damaged_seeks import refuse_damaged_seeks
from ..fixes.exact_frames import (
    LAST_FRAME,
    ExactVideo,
    UnknownPlace,
    note_length,
    open_exactly,
    replace_reader,
)
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..fixes.heap_trimming import trimming_heap
from ..fixes.lost_colour import keep_colour_for
from ..fixes.video_decoders import DAMAGED
from ..fixes.video_description import describe_every_video
from ..hooks.prediction_hook import hook_prediction
from ..hooks.saved_settings import skip_saved_settings
from ..stage.arguments import parse_frames, value_of, with_frames
from ..stage.job_warnings import warn_beside
from ..stage.program_state import retire_process
from ..stage.stop_request import keeps_frames, report_uncounted
from ..upstream.availability import fits, is_on

if TYPE_CHECKING:
    from ..quality.picture_survey import SurveyRecord

# The quality check samples most frames of a shorter video, and should do so after the GPU is free.
SURVEYED_FRAMES_MIN = 64
NAMED_RANGES_MAX = 20


def run_sleap_nn(args: Sequence[str]) -> None:
    from sleap_nn.cli import cli

    if fits("prediction_hook"):
        hook_prediction().output = value_of(args, "-o") or ""
    elif "--model_paths" in args or not keeps_frames():
        report_uncounted("predicting" if "--model_paths" in args else "tracking")
    if "--model_paths" in args:
        skip_saved_settings()
    describe_every_video()
    keep_hdf5_axes()
    keep_colour_for(args)
    sys.argv = ["sleap-nn", *args]
    try:
        cli()
    except SystemExit as end:
        if end.code:
            raise


@contextlib.contextmanager
def using_shortcuts(args: Sequence[str]) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        if "--model_paths" in args:
            stack.enter_context(trimming_heap())
            if is_on("fast_feeding"):
                from ..shortcuts.fast_feeding import feed_ahead

                hook_prediction().feed = feed_ahead
            if is_on("streamed_saving"):
                from ..shortcuts.streamed_saving import stream_frames

                stream_frames(args, stack)
        yield


def start_survey(video: ExactVideo, frames: Sequence[int]) -> "SurveyRecord | None":
    """Returns a survey that fills as the video is read."""
    if len(frames) < SURVEYED_FRAMES_MIN:
        return None
    from ..quality.picture_survey import Surveyor

    surveyor = Surveyor(frames)
    video.on_decoded = surveyor.see
    return surveyor.survey


def follows_labels(args: Sequence[str], frames: "Sequence[int] | None") -> bool:
    """Returns whether the frames of a labels file must be the pictures that SLEAP shows for them.

    SLEAP's window seeks as sleap-io does, so labels were drawn on those pictures, and predictions
    that the window asks for are drawn on them.
    """
    is_from_start = frames is None or (isinstance(frames, range) and frames[0] == 0)
    is_selected = any(arg.startswith("--only_") for arg in args) or "--video_index" not in args
    return is_selected or ("--gui" in args and not is_from_start)


def predict_exactly(
    args: Sequence[str],
    on_attempt: Callable[[ExactVideo], None] = lambda _video: None,
    opened: "ExactVideo | None" = None,
) -> None:
    """Runs a prediction of sleap-nn, whose frames are in ascending order. `opened` is its video."""
    path, text = value_of(args, "--data_path") or "", value_of(args, "--frames")
    frames = None if text is None else parse_frames(text)
    is_labels = path.endswith(".slp")
    video = None
    if not is_labels:
        video = opened or open_exactly(path)
    elif "--model_paths" in args and not follows_labels(args, frames):
        video = opened or open_exactly(path, int(value_of(args, "--video_index") or 0))
    if video is None:
        refuse_damaged_seeks()
        with using_shortcuts(args):
            run_sleap_nn(args)
        return
    wanted = range(LAST_FRAME + 1) if frames is None else frames
    # SLEAP takes a video of another length for another video, so labels keep the header's.
    stop = min(wanted[-1] + 1, video.claimed) if is_labels else wanted[-1] + 1
    video.limit(stop)
    replace_reader(video, compares=True)
    with using_shortcuts(args):
        try:
            video.watch(wanted[0])
            survey = predict_readable(args, video, wanted, on_attempt)
        except UnknownPlace as error:
            sys.exit(str(error))
    note_length(video, stop)
    output = value_of(args, "-o") or ""
    damaged = ranges_of(frame for frame in sorted(video.lost) if is_among(frame, wanted))
    if damaged:
        warn_beside(output, describe_damage(video.path, damaged))
    if survey is not None or damaged:
        from ..quality.picture_survey import EMPTY_SURVEY, save_surveys

        save_surveys([{**(survey or EMPTY_SURVEY), "damaged": damaged}], video.path, output)


def is_among(frame: int, frames: Sequence[int]) -> bool:
    at = bisect.bisect_left(frames, frame)
    return at < len(frames) and frames[at] == frame


def ranges_of(frames: Iterable[int]) -> list[list[int]]:
    """Returns the first and the last of each run of ascending frames."""
    ranges: list[list[int]] = []
    for frame in frames:
        if not ranges or ranges[-1][1] != frame - 1:
            ranges.append([frame, frame])
        ranges[-1][1] = frame
    return ranges


def describe_damage(path: str, ranges: list[list[int]]) -> str:
    named = [f"{first}-{last}" if last > first else str(first) for first, last in ranges]
    rest = f" and {len(named) - NAMED_RANGES_MAX} more ranges" * (len(named) > NAMED_RANGES_MAX)
    return (
        f"{os.path.basename(path)} is damaged, so these frames have no poses: "
        f"{', '.join(named[:NAMED_RANGES_MAX])}{rest}. The other frames keep their numbers."
    )


def readable_frames(video: ExactVideo, wanted: Sequence[int]) -> Sequence[int]:
    frames = wanted[: bisect.bisect_left(wanted, video.stop)]
    if not frames:
        sys.exit(f"--frames starts at {wanted[0]}, but the last frame is {video.stop - 1}")
    if video.lost:
        frames = [frame for frame in frames if frame not in video.lost]
    if not frames:
        name = os.path.basename(video.path)
        sys.exit(f"All requested frames of {name} are damaged. Restore it from a backup.")
    return frames


def predict_readable(
    args: Sequence[str],
    video: ExactVideo,
    wanted: Sequence[int],
    on_attempt: Callable[[ExactVideo], None],
) -> "SurveyRecord | None":
    """Starts again whenever reading shows that further frames cannot be read."""
    while True:
        video.has_changed = False
        frames = readable_frames(video, wanted)
        if video.lost or video.stop < min(wanted[-1] + 1, video.claimed):
            args = with_frames(args, frames)
        survey = start_survey(video, frames)
        on_attempt(video)
        try:
            run_sleap_nn(args)
        except (Exception, SystemExit):
            # Releases of sleap-nn pass a reader's error on, replace it, or only log it.
            video.require_places()
            if not video.has_changed:
                raise
        video.require_places()
        if not video.has_changed:
            return survey
        retire_process(DAMAGED)
        video.note("Some frames do not decode. Predicting again without them.")
