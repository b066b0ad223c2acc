"""Stacks and prepares batches with `fast_pictures.py`, once that has matched sleap-nn.

sleap-nn prepares the first batches of each shape itself, and again the first that are not blank. The
later ones get the same memory layout, from which a GPU chooses its algorithm, and the same scales.
"""

from collections.abc import Sequence
from typing import Any

import numpy as np
import torch
from sleap_nn.data.normalization import convert_to_grayscale
from sleap_nn.data.resizing import apply_sizematcher, resize_image

from ..prediction.pictures import Stack, stack_plainly
from ..upstream.patching import patched_copy
from .checked_calls import checked
from .fast_pictures import padded_like, resized_planes, stack_into

SHORTCUT = "fast_feeding"
CHECKED_BATCHES = 2
# `is_blank` looks at so many rows and columns. Lower: it misses small animals on an even floor.
GRID_LINES = 64
# A codec's noise stays within so many levels.
NOISE_LEVELS = 10


def shape_of(batch: Any) -> tuple[int, ...]:
    return tuple(batch.shape)


def grid_of(planes: Any) -> Any:
    rows, columns = (-(-side // GRID_LINES) for side in planes.shape[-2:])
    return planes[..., ::rows, ::columns]


def is_blank(plane: Any) -> bool:
    """Any fault that misplaces pixels would pass a check on such a picture."""
    return bool(np.ptp(grid_of(plane)) <= NOISE_LEVELS)


def kind_of(frames: Any) -> tuple[object, ...]:
    # The frames may be on a GPU, so only the grid is copied.
    return shape_of(frames), frozenset(map(is_blank, grid_of(frames[:, 0]).cpu().numpy()))


def has_size(frames: Any, size: Sequence["int | None"]) -> bool:
    return all(side in (None, given) for side, given in zip(size, frames.shape[-2:]))


def fast_stack() -> Stack:
    """Returns a function that does the work of `stack_plainly` with one copy, for RGB pictures."""
    layouts: dict[object, dict[str, Any]] = {}

    def shapes_of(pictures: list[Any], is_grey: bool) -> tuple[object, ...]:
        return is_grey, *map(shape_of, pictures)

    def stack_and_note(pictures: list[Any], is_grey: bool) -> Any:
        batch = stack_plainly(pictures, is_grey)
        layout = {"shape": batch.shape, "dtype": batch.dtype, "strides": batch.strides}
        layouts[shapes_of(pictures, is_grey)] = layout
        return batch

    def stack_frames(pictures: list[Any], is_grey: bool) -> Any:
        stack_into(batch := np.ndarray(**layouts[shapes_of(pictures, is_grey)]), pictures)
        return batch

    def kind_of_pictures(pictures: list[Any], is_grey: bool) -> tuple[object, ...]:
        return shapes_of(pictures, is_grey), frozenset(is_blank(one[..., 0]) for one in pictures)

    return checked(SHORTCUT, stack_frames, kind_of_pictures, CHECKED_BATCHES)(stack_and_note)


class Preparation:
    """The work of one of sleap-nn's layers that comes before its network. Threads may share it."""

    def __init__(self, layer: Any) -> None:
        self._layer = layer
        self._first = getattr(layer, "centroid_layer", layer)
        self._config = self._first.preprocess_config
        self._size = (self._config.max_height, self._config.max_width)
        self._crop_source_size = getattr(layer, "crop_max_hw", None) or self._size
        # The layout and the scales of sleap-nn's results, by the shape of the frames.
        self._inputs: dict[tuple[int, ...], tuple[Any, Any]] = {}
        self._sources: dict[tuple[int, ...], tuple[Any, Any]] = {}
        self._input = checked(SHORTCUT, self._network_input, kind_of, CHECKED_BATCHES)(
            self._plain_input
        )
        self._source = checked(SHORTCUT, self._crop_source, kind_of, CHECKED_BATCHES)(
            self._plain_source
        )

    def layer_for(self, images: Any) -> Any:
        """Returns a copy of the layer that has already prepared these images."""
        frames = self._first._to_4d_tensor(images)
        # Floats would round differently in another layout.
        is_exact = frames.dtype == torch.uint8 and frames.shape[1] in (1, 3)
        prepared = (self._input if is_exact else self._plain_input)(frames)
        info = self._inputs[shape_of(frames)][1]
        first = patched_copy(
            "sleap_nn.inference.layers.base:InferenceLayer.preprocess",
            self._first,
            (prepared, info),
        )
        if self._first is self._layer:
            return first
        if has_size(frames, self._crop_source_size):
            source, scales = frames, torch.ones(len(frames))
        else:
            source = (self._source if is_exact else self._plain_source)(frames)
            scales = self._sources[shape_of(frames)][1]
        layer = patched_copy(
            "sleap_nn.inference.layers.topdown:TopDownLayer._sizematch_like_centroid_layer",
            self._layer,
            (source, scales),
        )
        layer.centroid_layer = first
        return layer

    def _plain_input(self, frames: Any) -> Any:
        prepared, info = self._first.preprocess(frames)
        self._inputs[shape_of(frames)] = ((prepared.shape, prepared.stride()), info)
        return prepared

    def _network_input(self, frames: Any) -> Any:
        layout, scale = self._inputs[shape_of(frames)][0], self._config.scale
        if self._config.ensure_grayscale:
            frames = convert_to_grayscale(frames)

        def resize(pictures: Any) -> Any:
            return resize_image(apply_sizematcher(pictures, *self._size)[0], scale)

        is_unchanged = scale == 1 and has_size(frames, self._size)
        return padded_like(layout, resized_planes(frames, None if is_unchanged else resize))

    def _plain_source(self, frames: Any) -> Any:
        source, scales = self._layer._sizematch_like_centroid_layer(frames)
        self._sources[shape_of(frames)] = ((source.shape, source.stride()), scales)
        return source

    def _crop_source(self, frames: Any) -> Any:
        planes = resized_planes(
            frames, lambda one: apply_sizematcher(one, *self._crop_source_size)[0]
        )
        return padded_like(self._sources[shape_of(frames)][0], planes)
