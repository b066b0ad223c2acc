"""Writes a `.slp` file whose frames come in blocks, and have only poses and their tracks."""

import contextlib
import io
import os
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

import h5py
from sleap_io.io import slp

from ..poses.pose_tables import append_tables, create_tables, open_for_appending


class FrameTables:
    def __init__(self, file: Any, keeps_empty_frames: bool) -> None:
        self._file, self._keeps_empty_frames = file, keeps_empty_frames
        self.tracks: list[Any] = []

    def __len__(self) -> int:
        return len(self._file["frames"])

    def add(self, labels: Any) -> None:
        # sleap-nn lists the tracks in the order in which they first appear.
        labels.tracks = self.tracks
        labels.update()
        self.tracks = labels.tracks
        slp.write_lfs(written := io.BytesIO(), labels)
        with h5py.File(written, "r") as block:
            if "frames" not in self._file:
                block.copy("points", self._file)
                create_tables(self._file, like=block)
            append_tables(self._file, block, self._keeps_empty_frames)

    def complete(self, save_without_frames: Callable[[str], None]) -> None:
        """Adds the rest of the file, which the function saves to the path that it is given."""
        with tempfile.TemporaryDirectory() as folder:
            save_without_frames(path := os.path.join(folder, "rest.slp"))
            with h5py.File(path, "r") as rest:
                self._file.attrs.update(rest.attrs)
                for name in set(rest) - set(self._file):
                    rest.copy(name, self._file)


@contextlib.contextmanager
def frame_tables(path: str, empty: Any, keeps_empty_frames: bool) -> Iterator[FrameTables]:
    """`empty` are labels without frames, from which the tables get their columns."""
    with open(path, "w+b") as raw, open_for_appending(raw, "w") as file:
        tables = FrameTables(file, keeps_empty_frames)
        tables.add(empty)
        yield tables
