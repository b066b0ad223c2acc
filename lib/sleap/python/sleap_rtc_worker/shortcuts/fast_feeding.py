"""Keeps the GPU busy, by doing the CPU's share of a prediction on other threads.

    decode (sleap-nn's thread) -> prepare (threads) -> network, peaks (caller) -> group (thread)

Only the caller's thread uses the device, for one batch at a time. The GPU therefore needs no more
memory than with sleap-nn alone, and its errors are raised where sleap-nn would raise them.
"""

import os
from collections.abc import Callable, Iterator
from typing import Any

import torch
from sleap_io.io.video_reading import MediaVideo
from sleap_nn.inference.layers import topdown
from sleap_nn.inference.ops import paf
from sleap_nn.inference.predictor import Predictor, _safe_len
from sleap_nn.inference.providers import VideoProvider
from sleap_nn.inference.streaming import group_scored_batch

from ..stage.program_state import patch
from .checked_calls import checked
from .fast_grouping import match_candidates, score_candidates
from .fast_pictures import cut_crops
from .frame_preparation import CHECKED_BATCHES, SHORTCUT, Preparation, kind_of, read_batches
from .pose_layers import is_pose_layer
from .threaded_map import threaded_map

# Shorter predictions would only pay for the checks.
BATCHES_MIN = 5
# Each holds a batch in memory. Higher: no faster, because one decoder cannot supply more.
PREPARING_THREADS_MAX = 4


def share_cores(device: str) -> int:
    """Limits PyTorch to this GPU's share of the worker's cores, and returns that share."""
    cores = int(os.environ.get("SLEAP_RTC_CORES") or os.cpu_count() or 1)
    # A network on the CPU may round differently with another number of threads.
    if device != "cpu" and "OMP_NUM_THREADS" not in os.environ:
        torch.set_num_threads(min(cores, torch.get_num_threads()))
    return cores


class Pipeline:
    """Stands in for both the provider and the layer in sleap-nn's loop, which filters and reports."""

    def __init__(self, provider: Any, layer: Any, cores: int) -> None:
        self._provider, self._layer, self._preparation = provider, layer, Preparation(layer)
        # The decoder needs the other half.
        self._threads = min(max(1, cores // 2), PREPARING_THREADS_MAX)
        self._outputs: Any = None
        self.num_frames = provider.num_frames

    def __iter__(self) -> Iterator[Any]:
        prepared = threaded_map(self._prepare, self._provider, self._threads)
        if hasattr(self._layer, "grouping_params"):
            results = threaded_map(self._group, map(self._score, prepared))
        else:
            results = ((batch, layer.predict(batch.images)) for batch, layer in prepared)
        for batch, self._outputs in results:
            yield batch

    def predict(self, _images: Any) -> Any:
        return self._outputs

    def _prepare(self, batch: Any) -> tuple[Any, Any]:
        return batch, self._preparation.layer_for(batch.images)

    def _score(self, prepared: tuple[Any, Any]) -> tuple[Any, Any]:
        """The result is in the CPU's memory."""
        batch, layer = prepared
        images, info = layer.preprocess(batch.images)
        return batch, layer._score_pafs_on_gpu(layer.backend(images), info)

    def _group(self, scored: tuple[Any, Any]) -> tuple[Any, Any]:
        return scored[0], group_scored_batch(scored[1], self._layer.grouping_params())


def replace_steps() -> None:
    plain_read = VideoProvider._read_batches

    def read(provider: Any, video: Any) -> Any:
        if not video.is_open and video.open_backend:
            video.open()
        if type(video.backend) is not MediaVideo:
            return plain_read(provider, video)
        return read_batches(video.backend, provider._frame_indices, provider.batch_size)

    def crop_kind(frames: Any, boxes: Any, *_args: Any, **_options: Any) -> tuple[object, ...]:
        return frames.dtype, kind_of(frames), len(boxes) == 1

    def has_peaks(_scorer: Any, _fields: Any, peaks: list[Any], _nodes: Any) -> bool:
        return any(map(len, peaks))

    def is_empty(tensor: Any, *_args: Any) -> bool:
        return len(tensor) == 0

    patch(VideoProvider, _read_batches=read)
    patch(topdown, crop_bboxes=checked(SHORTCUT, topdown.crop_bboxes, cut_crops, crop_kind, CHECKED_BATCHES))
    patch(paf.PAFScorer, score_paf_lines=checked(SHORTCUT, paf.PAFScorer.score_paf_lines, score_candidates, has_peaks))
    patch(paf, match_candidates_sample=checked(SHORTCUT, paf.match_candidates_sample, match_candidates, is_empty))


def feed_ahead() -> None:
    plain_batches = Predictor._batch_iter

    def batches(predictor: Any, provider: Any, report: "Callable[..., None] | None", layer: Any) -> Any:
        if is_pose_layer(layer) and _safe_len(provider) >= BATCHES_MIN:
            print("Preparing frames ahead of the network", flush=True)
            replace_steps()
            provider = layer = Pipeline(provider, layer, share_cores(predictor.device))
        return plain_batches(predictor, provider, report, layer)

    patch(Predictor, _batch_iter=batches)
