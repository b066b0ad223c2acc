"""Reads the frames that have no record yet, and has the network predict them."""

from __future__ import annotations

import contextlib
import functools
import os
from collections.abc import Generator, Iterator
from typing import Any

import numpy as np
import torch

from ..poses.arrays import Integers
from ..shortcuts.fast_feeding import stack_pinned, upload
from ..shortcuts.parallel_reading import plan_reading
from ..shortcuts.pose_layers import fitted_pixels
from ..shortcuts.threaded_map import read_ahead
from ..upstream.availability import is_on
from .batch_size import BATCH_SIZE_MIN, common_multiple, fitting_size
from .model import Model
from .pictures import CountedPictures, ShownPictures, as_batch, group, stack_plainly
from .settings import Settings
from .source import Source

# Each takes memory. Lower: the network waits whenever a frame is slow to decode.
BATCHES_AHEAD = 4


class NetworkRun:
    def __init__(
        self,
        settings: Settings,
        model: Model,
        source: Source,
        reader: CountedPictures | ShownPictures,
    ) -> None:
        self._model, self._reader, self._size = model, reader, settings["batch_size"]
        self._cores = settings.order.cores or os.cpu_count() or 1
        self._uploads = model.network is not None and model.network.prepares_frames
        self._is_enlarged = False
        stack = stack_plainly
        if self._uploads and isinstance(reader, CountedPictures):
            stack = stack_pinned
            if "batch_size" not in settings.given:
                card = torch.cuda.get_device_properties(model.predictor.device).total_memory
                largest = common_multiple(settings.wanted, reader.video.claimed)
                largest = min(largest, model.batch_size_max)
                pixels = max(reader.pixel_count, fitted_pixels(model.predictor.layer))
                self._size = fitting_size(largest, pixels, card)
                self._is_enlarged = True
        self._as_batch = functools.partial(as_batch, source, stack=stack)
        # A network on the CPU needs the cores, and may round differently with fewer threads.
        self._shares_cores = model.predictor.device != "cpu" and is_on("fast_feeding")
        if self._shares_cores and "OMP_NUM_THREADS" not in os.environ:
            torch.set_num_threads(1 if self._uploads else min(self._cores, torch.get_num_threads()))

    def describe(self) -> dict[str, Any]:
        """Returns the entries of the provenance that sleap-nn does not know."""
        if (network := self._model.network) is None:
            return {}
        size = {"batch_size": self._size}
        return {
            "inference_config": self._model.provenance["inference_config"] | size,
            "network": size
            | {"memory_format": network.memory_format, "precision": network.precision},
        }

    def outputs(self, missing: Integers) -> Generator[Any]:
        """Yields those of each batch in the order of the positions, and in the CPU's memory."""
        if self._uploads:
            print(f"Preparing frames on the GPU, in batches of {self._size}", flush=True)
        while True:
            last = -1
            try:
                with contextlib.closing(self._attempt(missing)) as attempt:
                    for outputs in attempt:
                        last = int(outputs.frame_indices[-1])
                        yield outputs
                return
            except RuntimeError as error:
                # cuDNN has several errors for a lack of memory, and some kernels limit a tensor's size.
                # The worker halves a size that the job has asked for, and warns that it has changed.
                if not self._is_enlarged or self._size == BATCH_SIZE_MIN:
                    raise
                cause = type(error).__name__
            self._size = self._model.batch_size_max = self._size // 2
            print(f"Continuing in batches of {self._size}, after {cause}", flush=True)
            missing = self._after(missing, last)

    def _after(self, missing: Integers, frame: int) -> Integers:
        assert isinstance(self._reader, CountedPictures)
        return missing[self._reader.frames[missing] > frame]

    def _attempt(self, missing: Integers) -> Generator[Any]:
        reader, size = self._reader, self._size
        reading = None
        if self._shares_cores and isinstance(reader, CountedPictures):
            reading = plan_reading(reader, missing, size, self._cores)
        if reading is not None:
            yield from reading.in_order(self._predict(reading.batches(self._as_batch)))
            missing = missing[np.searchsorted(missing, reading.position) :]
        batches = map(self._as_batch, group(reader, missing, size))
        yield from self._predict(read_ahead(batches, BATCHES_AHEAD))

    def _predict(self, read: Generator[Any]) -> Generator[Any]:
        predictor, overrides = self._model.predictor, self._model.overrides
        # After an error, Python would otherwise exit while a thread is inside OpenCV, and abort.
        with contextlib.closing(read):
            batches: Iterator[Any] = read
            if self._uploads:
                batches = (upload(batch, predictor.device) for batch in read)
            if type(predictor.layer).__name__ == "BottomUpLayer" and is_on("fast_grouping"):
                # It imports names that another sleap-nn may lack.
                from ..shortcuts.grouping_thread import group_aside

                outputs = group_aside(predictor, overrides, batches)
            else:
                outputs = predictor.predict_streaming(batches, **overrides)
            with contextlib.closing(outputs):
                yield from (one.slim() for one in outputs)
