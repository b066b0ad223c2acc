"""Estimates the memory of the exports that load all predictions.

An analysis file's table has a cell for each body part of each track in each frame, even where that
track is absent, and NWB has a series for each body part of each track. A tracker that starts many
short tracks therefore needs far more memory than its poses do.
"""

import contextlib
import json
import os
from typing import Any

import h5py
import numpy as np

from ..poses.flat_tables import read_rows
from ..stage.memory_request import LABELS_COST, admit_stage, size_of_file

# The most memory that the worker's jobs can have. It is not set without a worker.
LIMIT_VARIABLE = "SLEAP_RTC_MEMORY_LIMIT"
# A cell of an analysis file has three numbers. The objects of a series were measured with pynwb 4.2.
SLOT_BYTES = {"h5": 24, "nwb": 30_000}


def nwb_slots(file: Any) -> int:
    """Each video has its own series for the tracks that it uses."""
    frames = read_rows(file["frames"])
    animals = (frames["instance_id_end"] - frames["instance_id_start"]).astype(int)
    videos = np.repeat(frames["video"].astype(np.int64), animals)
    return len(np.unique((videos << 32) + read_rows(file["instances"])["track"]))


def analysis_slots(file: Any) -> int:
    """Each video gets a table in turn, with its whole length and the tracks of all videos."""
    frames = read_rows(file["frames"])
    lengths, shown = [int(frames["frame_idx"].max()) + 1], set(np.unique(frames["video"]))
    for index, video in enumerate(file["videos_json"]):
        shape = json.loads(video)["backend"].get("shape")
        if shape and index in shown:
            lengths.append(shape[0])
    return max(lengths) * len(file["tracks_json"])


def table_bytes(path: str, file_format: str) -> int:
    """Returns 0 for an unreadable file. The export reports that itself."""
    size = size_of_file(path)
    if file_format in SLOT_BYTES and size.animals > 0:
        with contextlib.suppress(LookupError, ValueError), h5py.File(path, "r") as file:
            slots = nwb_slots(file) if file_format == "nwb" else analysis_slots(file)
            return slots * (size.points // size.animals) * SLOT_BYTES[file_format]
    return 0


def admit_export(path: str, file_format: str) -> "str | None":
    """Waits for the memory of an export that loads all predictions, or returns why it cannot fit."""
    table = table_bytes(path, file_format)
    # Only NWB takes as much as `LABELS_COST`, and an export that may fit must not be refused.
    poses = size_of_file(path).bytes_at(LABELS_COST) if file_format == "nwb" else 0
    needed, limit = max(table, poses), float(os.environ.get(LIMIT_VARIABLE, "inf"))
    if needed > limit:
        remedy = "Limit the tracks with --max-tracks" if table > poses else "Select fewer --frames"
        return (
            f"it needs about {needed / 1e9:.1f} GB of memory, and the worker has "
            f"{limit / 1e9:.1f} GB. {remedy}, export csv, or use a worker with more memory"
        )
    # For h5, sleap-io copies up to the whole table while it writes.
    admit_stage(path, LABELS_COST, 2 * table if file_format == "h5" else table)
    return None
