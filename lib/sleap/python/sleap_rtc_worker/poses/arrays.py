"""Names the kinds of NumPy arrays, without importing NumPy."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from typing import TypeAlias

    import numpy as np
    from numpy.typing import NDArray

Mask: TypeAlias = "NDArray[np.bool_]"
Integers: TypeAlias = "NDArray[np.integer[Any]]"
Floats: TypeAlias = "NDArray[np.floating[Any]]"
# Each is x + iy.
Centres: TypeAlias = "NDArray[np.complexfloating[Any, Any]]"
# Rows of a table in a `.slp` file, with named fields.
Rows: TypeAlias = "NDArray[np.void]"
# The axes are y and x, and then the channel unless it is grey.
Picture: TypeAlias = "NDArray[np.uint8]"
