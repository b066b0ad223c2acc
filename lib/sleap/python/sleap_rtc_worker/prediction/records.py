"""The file to which a prediction appends each batch at once. Only the worker deletes it."""

from __future__ import annotations

import array
import os
from collections.abc import Iterable
from pathlib import Path
from typing import IO

import numpy as np

from ..fixes.exact_frames import note_on_frames
from ..poses.arrays import Integers
from .record_format import WRITER, WRITER_0_8, Record, read_records


class Records:
    """Each record has consecutive frames among `keys`, and no frame is in two. Their order is free."""

    def __init__(self, file: IO[bytes], keys: Integers) -> None:
        """Continues after the sound records of an earlier attempt."""
        self._file, self._keys, self._order = file, keys, np.argsort(keys)
        self.is_done, self.count, self.size = np.zeros(len(keys), bool), 0, 0
        self._index = array.array("q")
        file.seek(0)
        for record in read_records(file):
            if record.writer != WRITER or not self._is_wanted(record):
                break
            self._note(record)
        file.truncate(self.size)
        file.seek(0, os.SEEK_END)

    def index(self) -> Integers:
        """Returns the first position, the number of frames and the offset of each, by position."""
        rows = np.array(self._index, np.int64).reshape(-1, 3)
        return rows[np.argsort(rows[:, 0])]

    def add(self, record: Record) -> None:
        record.write(self._file)
        self._file.flush()
        self._note(record)

    def adopt(self, paths: Iterable[Path], is_counted: bool) -> None:
        """Adds the records of other runs. Release 0.8.0 may have read other pictures after a seek."""
        earlier = refused = 0
        for path in paths:
            with path.open("rb") as file:
                for record in filter(self._is_wanted, read_records(file)):
                    if record.writer == WRITER or (record.writer == WRITER_0_8 and is_counted):
                        self.add(record)
                        earlier += len(record.keys) * (record.writer == WRITER_0_8)
                    else:
                        refused += len(record.keys)
        if earlier > 0:
            note_on_frames(f"{earlier} frames were predicted by sleap-rtc 0.8.0, and are kept.")
        if refused > 0:
            note_on_frames(
                f"{refused} saved frames are not used, because another version of sleap-nn or "
                "sleap-rtc has predicted them."
            )

    def _position_of(self, record: Record) -> int:
        at = np.searchsorted(self._keys, record.keys[0], sorter=self._order)
        return int(self._order[at] if at < len(self._order) else at)

    def _is_wanted(self, record: Record) -> bool:
        span = slice(start := self._position_of(record), start + len(record.keys))
        is_missing = np.array_equal(self._keys[span], record.keys) and not self.is_done[span].any()
        return is_missing and record.is_intact

    def _note(self, record: Record) -> None:
        start, count = self._position_of(record), len(record.keys)
        self._index.extend((start, count, self.size))
        self.is_done[start : start + count] = True
        self.count += count
        self.size = self._file.tell()
