"""Keeps the GPU busy, by doing the CPU's share of a prediction on other threads.

    decode (thread) -> prepare (threads) -> network, peaks (caller) -> group (thread)

Only the caller's thread uses the device, for one batch at a time. The GPU therefore needs no more
memory than with sleap-nn alone, and its errors are raised where sleap-nn would raise them.
"""

import contextlib
import os
from collections.abc import Generator, Iterable, Iterator
from typing import Any

import attrs
import torch
from sleap_nn.inference.streaming import group_scored_batch

from ..prediction.model import Model
from ..upstream.patching import Function, once_per_program, patch
from .checked_calls import checked
from .fast_grouping import match_candidates, score_candidates
from .fast_pictures import cut_crops
from .frame_preparation import CHECKED_BATCHES, SHORTCUT, Preparation, kind_of
from .threaded_map import threaded_map

# Shorter predictions would only pay for the checks.
BATCHES_MIN = 5
# Each holds a batch in memory. Higher: no faster, because one decoder cannot supply more.
PREPARING_THREADS_MAX = 4


def share_cores(device: str, cores: int) -> int:
    """Limits PyTorch to this GPU's share of the worker's cores, and returns that share."""
    # A network on the CPU may round differently with another number of threads.
    if device != "cpu" and "OMP_NUM_THREADS" not in os.environ:
        torch.set_num_threads(min(cores, torch.get_num_threads()))
    return cores


class Pipeline:
    """Stands in for both the provider and the layer in sleap-nn's loop, which filters the poses."""

    def __init__(self, batches: Iterator[Any], layer: Any, cores: int) -> None:
        self._batches, self._layer, self._preparation = batches, layer, Preparation(layer)
        # The decoder needs the other half.
        self._threads = min(max(1, cores // 2), PREPARING_THREADS_MAX)
        self._outputs: Any = None
        self._ends = contextlib.ExitStack()

    def __iter__(self) -> Iterator[Any]:
        prepared = self._map_on_threads(self._prepare, self._batches, self._threads)
        if hasattr(self._layer, "grouping_params"):
            results = self._map_on_threads(self._group, map(self._score, prepared), 1)
        else:
            results = ((batch, layer.predict(batch.images)) for batch, layer in prepared)
        for batch, self._outputs in results:
            yield batch

    def close(self) -> None:
        """Stops all threads. The traceback of an error would keep them alive."""
        self._ends.close()

    def predict(self, _images: Any) -> Any:
        return self._outputs

    def _map_on_threads(self, work: Function, items: Iterable[Any], threads: int) -> Iterator[Any]:
        return self._ends.enter_context(contextlib.closing(threaded_map(work, items, threads)))

    def _prepare(self, batch: Any) -> tuple[Any, Any]:
        return batch, self._preparation.layer_for(batch.images)

    def _score(self, prepared: tuple[Any, Any]) -> tuple[Any, Any]:
        """The result is in the CPU's memory."""
        batch, layer = prepared
        images, info = layer.preprocess(batch.images)
        return batch, layer._score_pafs_on_gpu(layer.backend(images), info)

    def _group(self, scored: tuple[Any, Any]) -> tuple[Any, Any]:
        return scored[0], group_scored_batch(scored[1], self._layer.grouping_params())


@once_per_program
def replace_steps() -> None:
    def crop_kind(frames: Any, boxes: Any, *_args: Any, **_options: Any) -> tuple[object, ...]:
        return frames.dtype, kind_of(frames), len(boxes) == 1

    def has_peaks(_scorer: Any, _fields: Any, peaks: list[Any], _nodes: Any) -> bool:
        return any(map(len, peaks))

    def is_empty(tensor: Any, *_args: Any) -> bool:
        return len(tensor) == 0

    patch(
        "sleap_nn.inference.layers.topdown:crop_bboxes",
        checked(SHORTCUT, cut_crops, crop_kind, CHECKED_BATCHES),
    )
    patch(
        "sleap_nn.inference.ops.paf:PAFScorer.score_paf_lines",
        checked(SHORTCUT, score_candidates, has_peaks),
    )
    patch(
        "sleap_nn.inference.ops.paf:match_candidates_sample",
        checked(SHORTCUT, match_candidates, is_empty),
    )


def feed_ahead(model: Model, batches: Iterator[Any], cores: "int | None") -> Generator[Any]:
    """Yields the outputs of each batch."""
    print("Preparing frames ahead of the network", flush=True)
    replace_steps()
    predictor = model.predictor
    layer = predictor._scoped_postprocess_layer(**model.overrides)
    threads = share_cores(predictor.device, cores or os.cpu_count() or 1)
    with contextlib.closing(Pipeline(batches, layer, threads)) as pipeline:
        yield from attrs.evolve(predictor, layer=pipeline).predict_streaming(pipeline)
