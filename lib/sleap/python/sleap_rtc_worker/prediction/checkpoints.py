"""Copies a prediction's records to checkpoints, from which another worker can continue.

A keeper copies each checkpoint whole. The frames are therefore divided among several files, and a
save writes only those that have grown. `lib/protocol/job/checkpoint.ts` describes their names. In
place of the epochs, a name has the thousandths of the file's frames that are done.
"""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

import numpy as np

from ..poses.arrays import Integers
from ..stage.stop_request import keeps_frames
from .record_format import records_at
from .records import Records

# A job may have no more checkpoints.
FILES = 8
# The interval doubles from the first to the second. A short video then writes nothing, and the work
# since the last save and its copying stay within five minutes.
FIRST_SAVE_S, SAVE_EVERY_S = 10, 120


def folder_in(variable: str) -> Path | None:
    """In a job that also trains, these folders are the training's."""
    return Path(os.environ[variable]) if keeps_frames() and variable in os.environ else None


def resumed_checkpoints() -> list[Path]:
    folder = folder_in("SLEAP_RTC_RESUME")
    return [] if folder is None else sorted(folder.glob("*.ckpt"))


class Checkpoints:
    """A failure to write is reported, and tried again at the next save."""

    def __init__(self, path: str, records: Records, are_saved: bool) -> None:
        """`are_saved` says whether the worker has the records so far."""
        self._path, self._records = path, records
        self._folder = folder_in("SLEAP_RTC_CHECKPOINTS")
        self._saved = [int(rows[:, 1].sum()) * are_saved for rows in self._sections()]
        self._interval = FIRST_SAVE_S
        self._due = time.monotonic() + self._interval

    @property
    def has_begun(self) -> bool:
        return self._interval > FIRST_SAVE_S

    def save_if_due(self) -> None:
        if time.monotonic() >= self._due:
            self._interval = min(2 * self._interval, SAVE_EVERY_S)
            self._due = time.monotonic() + self._interval
            self.save()

    def save(self) -> None:
        try:
            for number, rows in enumerate(self._sections()):
                if self._folder is not None and rows[:, 1].sum() > self._saved[number]:
                    self._save_section(self._folder, number, rows)
        except OSError as error:
            notice = "[patch_skipped] Cannot save the frames so far: a move would repeat them"
            print(f"{notice} ({error})", file=sys.stderr, flush=True)

    def _sections(self) -> list[Integers]:
        index = self._records.index()
        numbers = index[:, 0] * FILES // max(1, len(self._records.is_done))
        return np.split(index, np.searchsorted(numbers, range(1, FILES)))

    def _save_section(self, folder: Path, number: int, rows: Integers) -> None:
        frames = int(rows[:, 1].sum())
        path = folder / f"f{number}.{frames * FILES * 1000 // len(self._records.is_done)}.ckpt"
        unfinished = folder / "unfinished"
        try:
            with unfinished.open("wb") as file:
                for record in records_at(self._path, rows[:, 2]):
                    record.write(file)
                file.flush()
                os.fsync(file.fileno())
            unfinished.replace(path)
        finally:
            unfinished.unlink(missing_ok=True)
        # The worker has usually taken them.
        for older in set(folder.glob(f"f{number}.*.ckpt")) - {path}:
            older.unlink(missing_ok=True)
        self._saved[number] = frames
