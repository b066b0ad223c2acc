"""Reads the tables of a `.slp` file alike, whether SLEAP or sleap-app has saved it.

sleap-app stores some tables as matrices of one numeric type, and names their columns in an attribute.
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


def read_rows(table: Any, start: int = 0, stop: "int | None" = None) -> Any:
    """Returns rows with named fields."""
    values = table[start:stop]
    if values.dtype.names or "field_names" not in table.attrs:
        return values
    names = json.loads(table.attrs["field_names"])
    rows = np.empty(len(values), [(name, COLUMN_TYPES.get(name, np.int64)) for name in names])
    for name, column in zip(names, values.reshape(len(values), len(names)).T):
        rows[name] = column
    return rows
