"""Keeps a batch's model in a reused process."""

from __future__ import annotations

import functools
import hashlib
import os
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..stage.program_state import PROCESS, retire_process
from ..stage.stage_order import PredictionOrder

if TYPE_CHECKING:
    from ..prediction.model import Model

# Those of weights and configurations.
MODEL_SUFFIXES = (".ckpt", ".safetensors", ".h5", ".onnx", ".trt", ".data", ".yaml", ".json")
# Files whose digests are remembered.
DIGESTS_MAX = 64

# At most one model, with the files and the options that it was loaded from.
KEPT: list[tuple[object, Model]] = []


@functools.lru_cache(DIGESTS_MAX)
def digest_of(path: Path, _state: tuple[int, ...]) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def describe_files(folder: str, known: dict[str, str]) -> dict[str, str]:
    """Each task has the model at another path, and one on shared storage may be replaced."""
    digests = {}
    for path in Path(folder).iterdir():
        if path.suffix in MODEL_SUFFIXES and path.is_file():
            status = path.stat()
            state = (status.st_ino, status.st_size, status.st_ctime_ns)
            digests[path.name] = known.get(os.path.realpath(path)) or digest_of(path, state)
    return digests


def keep_model(order: PredictionOrder, options: dict[str, Any], load: Callable[[], Model]) -> Model:
    if not PROCESS.is_reused:
        return load()
    key = [describe_files(folder, order.digests) for folder in order.models], options
    if not KEPT:
        KEPT.append((key, load()))
    elif KEPT[0][0] == key:
        print(f"Reusing the loaded model on {KEPT[0][1].predictor.device}", flush=True)
    else:
        retire_process("the model has changed")
        KEPT.clear()
        return load()
    return KEPT[0][1]
