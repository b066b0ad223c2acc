"""Reads the tables of a `.slp` file alike, in each of their layouts. `label_table.ts` does the same.

SLEAP stores rows with named fields. sleap-app has stored some tables as matrices of one numeric type,
and named their columns in an attribute. Format 3 has a group with one dataset for each column.
"""

import json
from typing import Any

import numpy as np

# All other columns are integers.
COLUMN_TYPES = {
    "x": float,
    "y": float,
    "score": float,
    "tracking_score": float,
    "visible": bool,
    "complete": bool,
}
# The columns that are read of each table in format 3: those that it requires, and then the values of
# those that it may leave out. `pose_columns.ts` has the same values.
REQUIRED_COLUMNS = {
    "frames": ("video", "frame_idx", "instance_id_start", "instance_id_end"),
    "instances": ("instance_type", "frame_id", "point_id_start", "point_id_end"),
    "points": ("x", "y"),
    "pred_points": ("x", "y"),
}
OPTIONAL_COLUMNS: dict[str, dict[str, float]] = {
    "instances": {"track": -1, "from_predicted": -1},
    "points": {"visible": False},
    "pred_points": {"visible": False, "score": np.nan},
}
# Format 3 does not store these, because they equal the number of the row.
ID_COLUMNS = {"frames": "frame_id", "instances": "instance_id"}


def is_columnar(table: Any) -> bool:
    return not hasattr(table, "dtype")


def count_rows(file: Any, name: str) -> int:
    """Returns 0 for a table that the file lacks. `len` of a group would count its columns."""
    table = file.get(name)
    if table is None:
        return 0
    if not is_columnar(table):
        return len(table)
    # The tables of masks, boxes and centroids have the frame of each row.
    column = REQUIRED_COLUMNS.get(name, ("frame_idx",))[0]
    return len(table.get(column, ()))


def read_rows(file: Any, name: str, start: int = 0, stop: "int | None" = None) -> Any:
    """Returns rows of one of the four tables of poses, with named fields."""
    table = file[name]
    if is_columnar(table):
        return with_fields(read_columns(table, name, slice(start, stop)))
    values = table[start:stop]
    if values.dtype.names or "field_names" not in table.attrs:
        return values
    names = json.loads(table.attrs["field_names"])
    return with_fields(dict(zip(names, values.reshape(len(values), len(names)).T)))


def read_columns(table: Any, name: str, rows: slice) -> dict[str, Any]:
    columns = {key: table[key][rows] for key in REQUIRED_COLUMNS[name]}
    count = len(columns[REQUIRED_COLUMNS[name][0]])
    for key, implied in OPTIONAL_COLUMNS.get(name, {}).items():
        columns[key] = table[key][rows] if key in table else np.full(count, implied)
    if name in ID_COLUMNS:
        columns[ID_COLUMNS[name]] = rows.start + np.arange(count)
    return columns


def with_fields(columns: dict[str, Any]) -> Any:
    count = len(next(iter(columns.values())))
    rows = np.empty(count, [(name, COLUMN_TYPES.get(name, np.int64)) for name in columns])
    for name, column in columns.items():
        rows[name] = column
    return rows


def has_video_indexes(file: Any) -> bool:
    """Whether frames are known to name a video by its position in the list, not by its group."""
    frames = file["frames"]
    return is_columnar(frames) or frames.attrs.get("video_ids") in ("index", b"index")
