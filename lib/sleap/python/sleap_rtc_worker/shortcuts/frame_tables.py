"""Collects predicted frames in a temporary file, and saves them without loading them again."""

import contextlib
import io
import os
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from ..poses.pose_tables import TABLES, append_tables, create_tables, open_for_appending
from ..upstream.patching import patched


class FrameTables:
    """Holds only poses and their tracks."""

    def __init__(self, file: Any, keeps_empty_frames: bool) -> None:
        self._file, self._keeps_empty_frames = file, keeps_empty_frames
        self.tracks: list[Any] = []

    def __len__(self) -> int:
        return len(self._file["frames"])

    @property
    def animal_count(self) -> int:
        return len(self._file["instances"])

    def add(self, labels: Any) -> None:
        import h5py
        from sleap_io.io import slp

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

    def save(self, save_without_frames: Callable[[], None]) -> None:
        """sleap-io writes the rest of the file, which thus never looks complete without frames."""
        import h5py

        written = []

        def write_tables(path: str, _labels: Any) -> None:
            written.append(path)
            with h5py.File(path, "a") as file:
                for name in ("points", *TABLES):
                    self._file.copy(name, file)

        with patched("sleap_io.io.slp:write_lfs", write_tables):
            save_without_frames()
        if not written:
            raise RuntimeError("This version of sleap-io has saved the file without its frames")


@contextlib.contextmanager
def temporary_tables(beside: str, empty: Any, keeps_empty_frames: bool) -> Iterator[FrameTables]:
    """`empty` are labels without frames, from which the tables get their columns."""
    folder = os.path.dirname(beside)
    with tempfile.TemporaryFile(dir=folder) as raw, open_for_appending(raw, "w") as file:
        tables = FrameTables(file, keeps_empty_frames)
        tables.add(empty)
        yield tables


def count_frames(provenance: dict[str, Any], frames: int) -> dict[str, Any]:
    selection = {**provenance.get("frame_selection", {}), "frames_processed": frames}
    return {**provenance, "frame_selection": selection}
