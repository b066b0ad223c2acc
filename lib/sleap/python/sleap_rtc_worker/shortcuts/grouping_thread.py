"""Groups the peaks of a bottom-up model on another thread, while the network takes the next batch.

Only the caller's thread uses the device, for one batch at a time. The GPU therefore needs no more
memory than with sleap-nn alone, and its errors are raised where sleap-nn would raise them.
"""

import contextlib
from collections.abc import Generator, Iterator
from typing import Any

import attrs
from sleap_nn.inference.streaming import group_scored_batch

from ..upstream.patching import Function, intercept, once_per_program, patch
from .checked_calls import checked
from .fast_grouping import match_candidates, score_candidates
from .threaded_map import threaded_map

SHORTCUT = "fast_grouping"


class Grouping:
    """Stands in for both the provider and the layer in sleap-nn's loop, which filters the poses."""

    def __init__(self, batches: Iterator[Any], layer: Any) -> None:
        self._layer, self._results = layer, threaded_map(self._group, map(self._score, batches))
        self._outputs: Any = None

    def __iter__(self) -> Iterator[Any]:
        for batch, outputs in self._results:
            self._outputs = outputs
            yield batch

    def close(self) -> None:
        """Stops the thread. The traceback of an error would keep it alive."""
        self._results.close()

    def predict(self, _images: Any) -> Any:
        return self._outputs

    def _score(self, batch: Any) -> tuple[Any, Any]:
        """The result is in the CPU's memory."""
        images, info = self._layer.preprocess(batch.images)
        scored = self._layer._score_pafs_on_gpu(self._layer.backend(images), info)
        return attrs.evolve(batch, images=None), scored

    def _group(self, scored: tuple[Any, Any]) -> tuple[Any, Any]:
        return scored[0], group_scored_batch(scored[1], self._layer.grouping_params())


@once_per_program
def replace_steps() -> None:
    def has_peaks(_scorer: Any, _fields: Any, peaks: list[Any], _nodes: Any) -> bool:
        return any(map(len, peaks))

    def is_empty(tensor: Any, *_args: Any) -> bool:
        return len(tensor) == 0

    def on_cpu(plain: Function) -> Function:
        return lambda scorer, fields, *peaks: plain(scorer, fields.cpu(), *peaks)

    # sleap-nn would wait for the GPU to select each frame's peaks.
    @intercept("sleap_nn.inference.layers.bottomup:find_local_peaks")
    def find_peaks(plain: Function, *args: Any, **options: Any) -> tuple[Any, ...]:
        return tuple(column.cpu() for column in plain(*args, **options))

    patch(
        "sleap_nn.inference.ops.paf:PAFScorer.score_paf_lines",
        lambda plain: checked(SHORTCUT, score_candidates, has_peaks)(on_cpu(plain)),
    )
    patch(
        "sleap_nn.inference.ops.paf:match_candidates_sample",
        checked(SHORTCUT, match_candidates, is_empty),
    )


def group_aside(
    predictor: Any, overrides: dict[str, Any], batches: Iterator[Any]
) -> Generator[Any]:
    """Yields what `Predictor.predict_streaming` does."""
    replace_steps()
    layer = predictor._scoped_postprocess_layer(**overrides)
    with contextlib.closing(Grouping(batches, layer)) as grouping:
        yield from attrs.evolve(predictor, layer=grouping).predict_streaming(grouping)
