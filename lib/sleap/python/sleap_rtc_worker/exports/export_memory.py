"""Estimates the memory of the exports that load all predictions.

NWB has a series for each body part of each track. A tracker that starts many short tracks therefore
needs far more memory than its poses do.
"""

import contextlib
import os
from typing import Any

import h5py
import numpy as np

from ..poses.flat_tables import read_rows
from ..stage.memory_request import LABELS_COST, admit_stage, size_of_file

# The most memory that the worker's jobs can have. It is not set without a worker.
LIMIT_VARIABLE = "SLEAP_RTC_MEMORY_LIMIT"
# The objects of one series, measured with pynwb 4.2.
SERIES_BYTES = 30_000


def nwb_slots(file: Any) -> int:
    """Each video has its own series for the tracks that it uses."""
    frames = read_rows(file, "frames")
    animals = (frames["instance_id_end"] - frames["instance_id_start"]).astype(int)
    videos = np.repeat(frames["video"].astype(np.int64), animals)
    return len(np.unique((videos << 32) + read_rows(file, "instances")["track"]))


def series_bytes(path: str) -> int:
    """Returns 0 for an unreadable file. The export reports that itself."""
    size = size_of_file(path)
    if size.animals > 0:
        with contextlib.suppress(LookupError, ValueError), h5py.File(path, "r") as file:
            return nwb_slots(file) * (size.points // size.animals) * SERIES_BYTES
    return 0


def admit_export(path: str, file_format: str) -> "str | None":
    """Waits for the memory of an export that loads all predictions, or returns why it cannot fit."""
    series = series_bytes(path) if file_format == "nwb" else 0
    # Only NWB takes as much as `LABELS_COST`, and an export that may fit must not be refused.
    poses = size_of_file(path).bytes_at(LABELS_COST) if file_format == "nwb" else 0
    needed, limit = max(series, poses), float(os.environ.get(LIMIT_VARIABLE, "inf"))
    if needed > limit:
        remedy = "Limit the tracks with --max-tracks" if series > poses else "Select fewer --frames"
        return (
            f"it needs about {needed / 1e9:.1f} GB of memory, and the worker has "
            f"{limit / 1e9:.1f} GB. {remedy}, export csv, or use a worker with more memory"
        )
    admit_stage(path, LABELS_COST, series)
    return None
