"""Computes a training's confidence maps and affinity fields only where they are not zero.

sleap-nn evaluates a Gaussian over the whole picture for each point and limb. Here its own functions
get only the part of the grid where the result does not underflow, so the bytes are the same.

Forked loader processes inherit this, and check their own first samples. Spawned ones, as on macOS
and Windows, import sleap-nn again and use its functions.
"""

import math
from typing import Any

from ..upstream.availability import is_on
from ..upstream.patching import patch
from .checked_calls import checked

SHORTCUT = "sparse_targets"
# In 32 bits, exp(-x) is less than half of the smallest denormal from x = 103.98, and so is zero.
UNDERFLOW = 106
# Bounds the rounding error of a distance in 32 bits, relative to the coordinates.
ROUNDING = 1e-5


def window(grid: Any, coordinates: list[float], reach: float) -> slice:
    """Returns the part of an ascending grid that is within `reach` of the coordinates' range."""
    margin = reach + ROUNDING * max(map(abs, coordinates))
    return slice(*grid.numpy().searchsorted([min(coordinates) - margin, max(coordinates) + margin]))


def use_sparse_targets() -> None:
    if not is_on(SHORTCUT):
        return
    import torch
    from sleap_nn.data import confidence_maps, edge_maps

    plain_maps, plain_fields = confidence_maps.make_confmaps, edge_maps.make_multi_pafs

    def sparse_maps(points: Any, xv: Any, yv: Any, sigma: float) -> Any:
        reach = math.sqrt(2 * UNDERFLOW * sigma**2)
        # One call for all points is faster if a window is as large as the picture, as in a crop.
        if points.dtype != torch.float32 or 2 * reach > max(xv[-1], yv[-1]):
            return plain_maps(points, xv, yv, sigma)
        maps = points.new_zeros(*points.shape[:2], len(yv), len(xv))
        for sample, part in points.isfinite().all(-1).nonzero().tolist():
            point = points[sample, part]
            x, y = point.tolist()
            columns, rows = window(xv, [x], reach), window(yv, [y], reach)
            near = plain_maps(point[None, None], xv[columns], yv[rows], sigma)
            maps[sample, part, rows, columns] = near[0, 0]
        return maps

    def sparse_fields(
        xv: Any, yv: Any, edge_sources: Any, edge_destinations: Any, sigma: float
    ) -> Any:
        if edge_sources.dtype != torch.float32:
            return plain_fields(xv, yv, edge_sources, edge_destinations, sigma)
        # sleap-nn takes the Gaussian of the squared distance.
        reach = (2 * UNDERFLOW * sigma**2) ** 0.25
        # A sum that starts at +0 is never -0, so leaving out zeros of either sign changes no bit.
        fields = edge_sources.new_zeros(edge_sources.shape[1], 2, len(yv), len(xv))
        for sources, destinations in zip(edge_sources, edge_destinations):
            ends = torch.cat([sources, destinations])
            x, y = ends[ends.isfinite().all(-1)].T.tolist()
            if x:
                columns, rows = window(xv, x, reach), window(yv, y, reach)
                near = plain_fields(xv[columns], yv[rows], sources[None], destinations[None], sigma)
                fields[..., rows, columns] += near
        return fields

    patch("sleap_nn.data.confidence_maps:make_confmaps", checked(SHORTCUT, sparse_maps))
    patch("sleap_nn.data.edge_maps:make_multi_pafs", checked(SHORTCUT, sparse_fields))
    # Small pictures, such as those of the self-test, need no window. These calls check one of each.
    grid = torch.arange(256, dtype=torch.float32)
    start, end = torch.tensor([[[[90.3, 120.6]]], [[[110, 140]]]])
    confidence_maps.make_confmaps(start, grid, grid, 5.0)
    edge_maps.make_multi_pafs(grid, grid, start, end, 75.0)
