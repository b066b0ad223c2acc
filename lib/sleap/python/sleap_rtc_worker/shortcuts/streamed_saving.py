"""Writes an untracked prediction's frames to disk as they come, instead of keeping them in memory."""

import contextlib
import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from sleap_nn.inference.predictor import _safe_num_frames

from ..hooks.prediction_hook import hook_prediction
from ..stage.arguments import value_of
from ..stage.memory_request import Size
from ..upstream.patching import Function, patch
from .frame_tables import FrameTables, count_frames, temporary_tables
from .pose_layers import is_pose_layer
from .prediction_spool import SPOOLED_FRAMES
from .threaded_map import threaded_map

# Fewer frames take only a few megabytes.
STREAMED_FRAMES_MIN = 1_000


def fits_tables(predictor: Any) -> bool:
    """Centroids and identities are saved in other tables, which refer to all frames at once."""
    has_only_poses = is_pose_layer(predictor.layer) and predictor.emit_centroid == "instance"
    return has_only_poses and predictor._multiclass_identities() is None


class TableSink:
    """sleap-nn gets no batches, and saves labels without frames. The tables are added to those."""

    def __init__(self, args: Sequence[str], files: contextlib.ExitStack) -> None:
        self._output = value_of(args, "-o") or ""
        self._keeps_empty_frames = "--no_empty_frames" not in args
        self._files = files
        self._tables: FrameTables | None = None

    def take(
        self, predictor: Any, provider: Any, videos: Any, batches: Iterator[Any]
    ) -> Iterable[Any]:
        # A damaged video is predicted twice.
        self._tables = None
        if _safe_num_frames(provider) < STREAMED_FRAMES_MIN or not fits_tables(predictor):
            return batches
        print("Saving the frames in blocks, as they are predicted", flush=True)
        # Each block would get new tracks for the classes of an ID model.
        tracks = predictor._multiclass_tracks()
        patch(
            "sleap_nn.inference.predictor:Predictor._multiclass_tracks",
            lambda _plain: lambda _predictor: tracks,
        )
        opening = temporary_tables(
            self._output, predictor.to_labels([], videos), self._keeps_empty_frames
        )
        tables = self._tables = self._files.enter_context(opening)
        count = max(1, SPOOLED_FRAMES // predictor.batch_size)
        blocks = iter(lambda: [batch.cpu() for batch in itertools.islice(batches, count)], [])

        def write(block: list[Any]) -> None:
            tables.add(predictor.to_labels(block, videos, keep_empty_frames=True))

        for _ in threaded_map(write, blocks):
            pass
        return []

    def taken(self) -> Size:
        return (
            Size() if self._tables is None else Size(len(self._tables), self._tables.animal_count)
        )

    def save(self, plain: Function, labels: Any, *args: Any, **options: Any) -> None:
        if self._tables is None:
            plain(labels, *args, **options)
            return
        labels.tracks = self._tables.tracks
        labels.provenance = count_frames(labels.provenance, len(self._tables))
        self._tables.save(lambda: plain(labels, *args, **options))


def stream_frames(args: Sequence[str], files: contextlib.ExitStack) -> None:
    if "--tracking" not in args and (value_of(args, "--embed") or "false").lower() == "false":
        hook_prediction().sink = TableSink(args, files)
