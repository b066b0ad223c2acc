"""Appends the tables of one `.slp` file with poses to those of another, in blocks."""

from collections.abc import Iterator
from typing import Any

BLOCK_ROWS = 100_000
CHUNK_ROWS = 4_096
TABLES = ("frames", "instances", "pred_points")


def open_for_appending(file: Any, mode: str) -> Any:
    """HDF5 would write its cache when a table is freed, where a full disk raises no error."""
    import h5py

    return h5py.File(file, mode, rdcc_nbytes=0)


def blocks_of(table: Any) -> Iterator[Any]:
    for start in range(0, len(table), BLOCK_ROWS):
        yield table[start : start + BLOCK_ROWS]


def create_tables(file: Any, like: Any) -> None:
    for name in TABLES:
        file.create_dataset(name, (0,), like[name].dtype, maxshape=(None,), chunks=(CHUNK_ROWS,))


def append_rows(table: Any, rows: Any) -> None:
    table.resize((len(table) + len(rows),))
    table[len(table) - len(rows) :] = rows


def append_tables(file: Any, part: Any, keeps_empty_frames: bool) -> None:
    """Appends the rows of `part`, and renumbers what they refer to."""
    frame_count, instance_count, point_count = (len(file[name]) for name in TABLES)
    frames = part["frames"][:]
    is_kept = (frames["instance_id_end"] > frames["instance_id_start"]) | keeps_empty_frames
    frames["frame_id"] = frame_count + is_kept.cumsum() - is_kept
    for column in ("instance_id_start", "instance_id_end"):
        frames[column] += instance_count
    append_rows(file["frames"], frames[is_kept])
    for instances in blocks_of(part["instances"]):
        instances["instance_id"] += instance_count
        instances["frame_id"] = frames["frame_id"][instances["frame_id"]]
        for column in ("point_id_start", "point_id_end"):
            instances[column] += point_count
        append_rows(file["instances"], instances)
    for points in blocks_of(part["pred_points"]):
        append_rows(file["pred_points"], points)
