"""Estimates the memory of the exports for which sleap-io builds a table of all frames and tracks.

The table has a cell for each body part of each track in each frame, even where that track is absent.
A tracker that starts many short tracks therefore needs far more memory than its poses do.
"""

import contextlib
import json
import os
from typing import Any

import h5py
import numpy as np

from .memory_request import LABELS_COST, admit_stage, size_of_file

# The most memory that the worker's jobs can have. It is not set without a worker.
LIMIT_VARIABLE = "SLEAP_RTC_MEMORY_LIMIT"
# A cell has three numbers of 8 bytes. For NWB, sleap-io always holds a second copy.
CELL_BYTES = {"h5": 24, "nwb": 48}


def nwb_slots(file: Any) -> int:
    """One table has a row for each frame number with animals, and each video's tracks side by side."""
    frames = file["frames"][:]
    animals = (frames["instance_id_end"] - frames["instance_id_start"]).astype(int)
    videos = np.repeat(frames["video"].astype(np.int64), animals)
    columns = np.unique((videos << 32) + file["instances"]["track"])
    return len(np.unique(frames["frame_idx"][animals > 0])) * len(columns)


def analysis_slots(file: Any) -> int:
    """Each video gets a table in turn, with its whole length and the tracks of all videos."""
    frames = file["frames"][:]
    lengths, shown = [int(frames["frame_idx"].max()) + 1], set(np.unique(frames["video"]))
    for index, video in enumerate(file["videos_json"]):
        shape = json.loads(video)["backend"].get("shape")
        if shape and index in shown:
            lengths.append(shape[0])
    return max(lengths) * len(file["tracks_json"])


def table_bytes(path: str, file_format: str) -> int:
    """Returns 0 for an unreadable file. The export reports that itself."""
    size = size_of_file(path)
    if file_format in CELL_BYTES and size.animals > 0:
        with contextlib.suppress(LookupError, ValueError), h5py.File(path, "r") as file:
            slots = nwb_slots(file) if file_format == "nwb" else analysis_slots(file)
            return slots * (size.points // size.animals) * CELL_BYTES[file_format]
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
