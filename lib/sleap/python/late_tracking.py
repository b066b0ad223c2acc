"""Tracks a long video after the process that used the GPU has exited.

A CUDA context is freed safely only with its process. So sleap-nn runs in a fork, which passes on
the arguments of its calls to track and to save instead of making them. This process then makes the
same calls, and has no imports to wait for.
"""

import ctypes
import gc
import importlib
import os
import pickle
import signal
import sys
import tempfile
from collections.abc import Sequence
from typing import IO, TYPE_CHECKING, Any

if TYPE_CHECKING:
    # At run time, the text of these files precedes this one.
    from exact_frames import (  # noqa: TC004
        open_exactly,
        parse_frames,
        predict_exactly,
        replace_reader,
        value_of,
    )
    from fork_safety import is_cuda_initialized, postpone_cuda  # noqa: TC004
    from gpu_unneeded import give_up_gpu  # noqa: TC004
    from quick_exit import run_and_exit  # noqa: TC004

# These take a few seconds to track. Lower: short videos pay for a fork, and gain nothing.
LATE_TRACKING_FRAMES_MIN = 1_000
PR_SET_PDEATHSIG = 1
ENDING_SIGNALS = (signal.SIGINT, signal.SIGTERM)


def is_long(args: Sequence[str]) -> bool:
    """Returns whether the prediction covers many frames of one video."""
    path, frames = value_of(args, "--data_path") or "", value_of(args, "--frames")
    index = value_of(args, "--video_index")
    if frames is not None and len(parse_frames(frames)) < LATE_TRACKING_FRAMES_MIN:
        return False
    if any(arg.startswith("--only_") for arg in args):
        return False
    video = open_exactly(path, int(index) if index and path.endswith(".slp") else None)
    return video is not None and video.claimed >= LATE_TRACKING_FRAMES_MIN


def predict_untracked(args: Sequence[str], calls: IO[bytes]) -> None:
    """Runs in the fork. Writes nothing to `calls` if sleap-nn tracks in another way."""
    from sleap_nn.inference import predictor, run

    plain_track, plain_save = predictor.apply_tracking, run.save_predictions

    def track(labels: Any, config: Any, progress: Any) -> Any:
        for video in labels.videos:
            # An open decoder cannot be pickled. sleap-io opens another when it needs one.
            if hasattr(video.backend, "_open_reader"):
                video.backend._open_reader = None
        try:
            pickle.dump((labels, config), calls)
        except (TypeError, AttributeError, pickle.PicklingError) as error:
            print(f"The job keeps its GPU while it tracks: {error}", file=sys.stderr)
            calls.truncate(calls.seek(0))
            return plain_track(labels, config, progress)
        return labels

    def save(labels: Any, *rest: Any, **options: Any) -> None:
        if calls.tell() == 0:
            plain_save(labels, *rest, **options)
        else:
            pickle.dump((labels.provenance, rest, options), calls)

    predictor.apply_tracking, run.save_predictions = track, save
    video = predict_exactly(args)
    if calls.tell() > 0:
        pickle.dump(video and (video.path, video.stop), calls)
    calls.flush()


def track_and_save(args: Sequence[str], calls: IO[bytes]) -> None:
    """Does what `Predictor.predict` and `predict` do after the last batch."""
    from sleap_nn import cli
    from sleap_nn.inference import predictor, provenance, run

    labels, config = pickle.load(calls)
    record, rest, options = pickle.load(calls)
    read = pickle.load(calls)
    calls.close()
    video = read and open_exactly(read[0])
    if video is not None:
        # Some trackers look at the frames, which must be those that were predicted.
        video.limit(read[1])
        replace_reader(video, compares=False)
    if "--gui" in args:
        labels = predictor.apply_tracking(labels, config, cli._gui_progress_callback())
    else:
        bar = cli._make_rich_progress()
        try:
            report = cli._rich_task_callback(bar, "Tracking...")
            labels = predictor.apply_tracking(labels, config, report)
        finally:
            bar.stop()
    if "--no_empty_frames" in args:
        labels.clean(frames=True, skeletons=False)
        record.get("frame_selection", {})["frames_processed"] = len(labels)
    if hasattr(provenance, "carry_tracking_record"):
        record = provenance.carry_tracking_record(record, labels, config)
    labels.provenance = record
    run.save_predictions(labels, *rest, **options)


def give_up_gpu_at_tracking() -> None:
    """A prediction on the CPU has no CUDA context to free, so it needs no fork for that."""
    from sleap_nn.inference import predictor

    plain_track = predictor.apply_tracking

    def track(*args: Any, **options: Any) -> Any:
        give_up_gpu()
        return plain_track(*args, **options)

    predictor.apply_tracking = track


def end_like(pid: int) -> None:
    """Waits for the fork, and ends as it did unless it succeeded. Signals reach both processes."""
    signal.pthread_sigmask(signal.SIG_BLOCK, ENDING_SIGNALS)
    code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    if code > 0:
        os._exit(code)
    if code < 0:
        if code != -signal.SIGKILL:
            signal.signal(-code, signal.SIG_DFL)
        signal.raise_signal(-code)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, ENDING_SIGNALS)


def predict_then_track(args: Sequence[str]) -> None:
    """Runs a prediction with `--tracking`, after which the job needs no GPU."""
    is_late = sys.platform == "linux" and is_long(args)
    if is_late:
        # The video's decoder must be closed, since its threads would be missing in the fork.
        gc.collect()
        gc.disable()
        for name in ("predictor", "provenance", "run"):
            importlib.import_module(f"sleap_nn.inference.{name}")
        gc.freeze()
        gc.enable()
    if not is_late or is_cuda_initialized():
        if value_of(args, "--device") == "cpu":
            give_up_gpu_at_tracking()
        predict_exactly(args)
        return
    from sleap_nn.cli import _run_guarded

    with tempfile.TemporaryFile() as calls:
        pid = os.fork()
        if pid == 0:
            ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
            run_and_exit(lambda: predict_untracked(args, calls))
        end_like(pid)
        if calls.seek(0, os.SEEK_END) > 0:
            give_up_gpu()
            calls.seek(0)
            _run_guarded(lambda: track_and_save(args, calls), gui="--gui" in args)


if sys.platform == "linux":
    postpone_cuda()
