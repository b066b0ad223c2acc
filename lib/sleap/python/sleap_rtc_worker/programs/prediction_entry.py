"""Runs a prediction of sleap-nn on exactly the frames that it names. Arguments: those of sleap-nn.

The value of `--frames` may also be `@FILE`, a file of ranges. sleap-nn takes several ranges only as
a plain list, which may be longer than a command line can be.
"""

import gc
import importlib
from collections.abc import Callable

from ..fixes.kept_labels import keep_labels
from ..hooks.stopped_tracking import end_tracking_on_stop
from ..hooks.tracker_input import record_tracker_input
from ..hooks.trial_network import prepare_trial
from ..shortcuts.frame_scores import collect_garbage_rarely, score_frames_at_once
from ..stage.arguments import value_of, with_frames
from ..stage.memory_request import LABELS_COST, admit_stage
from ..stage.program_state import PROCESS
from ..stage.progress import report_phase
from ..stage.quick_exit import run_and_exit
from ..stage.required_gpus import require_gpus
from .exact_prediction import predict_exactly


def read_frames_file(path: str) -> list[int]:
    with open(path, encoding="ascii") as file:
        ranges = [part.split("-") for part in file.read().split(",")]
    return [frame for ends in ranges for frame in range(int(ends[0]), int(ends[-1]) + 1)]


def predict_here(args: list[str]) -> None:
    # Tracking existing predictions needs no GPU.
    if "--model_paths" in args:
        prepare_trial()
        require_gpus()
    else:
        admit_stage(value_of(args, "--data_path") or "", LABELS_COST)
        collect_garbage_rarely()
        keep_labels(value_of(args, "-o") or "")
        end_tracking_on_stop(value_of(args, "-o") or "")
    predict_exactly(args)


def run_prediction(predict: Callable[[list[str]], object], args: list[str]) -> None:
    report_phase("loading")
    # The imports create a million lasting objects. Searching them for garbage takes seconds.
    gc.disable()
    importlib.import_module("sleap_nn.cli")
    if "--tracking" in args:
        score_frames_at_once()
        record_tracker_input(value_of(args, "-o") or "")
    if not PROCESS.is_reused:
        gc.freeze()
    gc.enable()
    frames = value_of(args, "--frames") or ""
    if frames.startswith("@"):
        args = with_frames(args, read_frames_file(frames[1:]))
    predict(args)


def main(*args: str) -> None:
    run_and_exit(lambda: run_prediction(predict_here, list(args)))
