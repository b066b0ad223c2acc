"""Runs a prediction of sleap-nn on exactly the frames that it names. Arguments: those of sleap-nn.

The value of `--frames` may also be `@FILE`, a file of ranges. sleap-nn takes several ranges only as
a plain list, which may be longer than a command line can be.
"""

import gc
import importlib
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    # At run time, the text of these files precedes this one.
    from exact_frames import predict_exactly, value_of, with_frames  # noqa: TC004
    from frame_scores import collect_garbage_rarely, score_frames_at_once  # noqa: TC004
    from memory_request import LABELS_COST, admit_stage  # noqa: TC004
    from required_gpus import require_gpus  # noqa: TC004
    from tracker_input import record_tracker_input  # noqa: TC004


def read_frames_file(path: str) -> list[int]:
    with open(path, encoding="ascii") as file:
        ranges = [part.split("-") for part in file.read().split(",")]
    return [frame for ends in ranges for frame in range(int(ends[0]), int(ends[-1]) + 1)]


def predict_here(args: list[str]) -> None:
    # Tracking existing predictions needs no GPU.
    if "--model_paths" in args:
        require_gpus()
    else:
        admit_stage(value_of(args, "--data_path") or "", LABELS_COST)
        collect_garbage_rarely()
    predict_exactly(args)


def main(predict: Callable[[list[str]], object]) -> None:
    args = sys.argv[1:]
    # The imports create a million lasting objects. Searching them for garbage takes seconds.
    gc.disable()
    importlib.import_module("sleap_nn.cli")
    if "--tracking" in args:
        score_frames_at_once()
        record_tracker_input(args[0], value_of(args, "-o") or "")
    gc.freeze()
    gc.enable()
    frames = value_of(args, "--frames") or ""
    if frames.startswith("@"):
        args = with_frames(args, read_frames_file(frames[1:]))
    predict(args)
