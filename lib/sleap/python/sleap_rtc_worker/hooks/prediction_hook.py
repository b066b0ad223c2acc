"""Lets shortcuts supply a prediction's frames, and take its batches as they come.

Without a sink, sleap-nn keeps all batches in memory.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Protocol

from ..stage.memory_request import Size
from ..upstream.patching import Function, intercept, once_per_program


class BatchSink(Protocol):
    def take(
        self, predictor: Any, provider: Any, videos: Any, batches: Iterator[Any]
    ) -> Iterable[Any]:
        """Returns the batches that it leaves to sleap-nn."""

    def taken(self) -> Size:
        """Counts the others, for sleap-nn's summary."""

    def save(self, plain: Function, labels: Any, *args: Any, **options: Any) -> None:
        """Takes the place of sleap-nn's `save_predictions`."""


@dataclass
class PredictionHook:
    # Takes the place of sleap-nn's loop over the batches, which is its first argument.
    feed: Function | None = None
    sink: BatchSink | None = None


def read_batches_with(read: Function) -> None:
    """`read` gets the function that it replaces, the provider, and its video."""
    intercept("sleap_nn.inference.providers:VideoProvider._read_batches")(read)


@once_per_program
def hook_prediction() -> PredictionHook:
    hook = PredictionHook()
    provider: Any = None
    videos: Any = None

    @intercept("sleap_nn.inference.predictor:Predictor._make_provider")
    def make_provider(plain: Function, *args: Any, **options: Any) -> Any:
        nonlocal provider, videos
        provider, videos = plain(*args, **options)
        return provider, videos

    @intercept("sleap_nn.inference.predictor:Predictor._batch_iter")
    def run_batches(plain: Function, predictor: Any, *args: Any, **options: Any) -> Any:
        loop = functools.partial(hook.feed, plain) if hook.feed else plain
        # sleap-nn's reader thread stops only when the loop is closed. After an error, Python would
        # otherwise exit while that thread is inside OpenCV, and abort.
        with contextlib.closing(loop(predictor, *args, **options)) as batches:
            yield from (
                hook.sink.take(predictor, provider, videos, batches) if hook.sink else batches
            )

    @intercept("sleap_nn.inference.predictor:Predictor._log_inference_summary")
    def summarize(plain: Function, predictor: Any, **options: Any) -> None:
        if hook.sink:
            taken = hook.sink.taken()
            options["n_frames"] += taken.frames
            options["n_objects"] += taken.animals
        plain(predictor, **options)

    @intercept("sleap_nn.inference.run:save_predictions")
    def save(plain: Function, *args: Any, **options: Any) -> Any:
        return hook.sink.save(plain, *args, **options) if hook.sink else plain(*args, **options)

    return hook
