"""Writes an untracked prediction's frames to disk as they come, instead of keeping them in memory."""

import contextlib
import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from sleap_nn.inference import run
from sleap_nn.inference.predictor import Predictor, _safe_num_frames

from ..fixes.exact_frames import value_of
from ..hooks.batch_diversion import divert_batches
from ..stage.program_state import patch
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


def stream_frames(args: Sequence[str], files: contextlib.ExitStack) -> None:
    """sleap-nn gets no batches, and saves labels without frames. The tables are added to those."""
    if "--tracking" in args or (value_of(args, "--embed") or "false").lower() != "false":
        return
    plain_save = run.save_predictions
    tables: FrameTables | None = None

    def take(predictor: Any, provider: Any, videos: Any, predicted: Iterator[Any]) -> Iterable[Any]:
        nonlocal tables
        # A damaged video is predicted twice.
        tables = None
        if _safe_num_frames(provider) < STREAMED_FRAMES_MIN or not fits_tables(predictor):
            return predicted
        print("Saving the frames in blocks, as they are predicted", flush=True)
        # Each block would get new tracks for the classes of an ID model.
        tracks = predictor._multiclass_tracks()
        patch(Predictor, _multiclass_tracks=lambda _predictor: tracks)
        empty, output = predictor.to_labels([], videos), value_of(args, "-o") or ""
        tables = written = files.enter_context(temporary_tables(output, empty, "--no_empty_frames" not in args))
        count = max(1, SPOOLED_FRAMES // predictor.batch_size)
        blocks = iter(lambda: [batch.cpu() for batch in itertools.islice(predicted, count)], [])

        def write(block: list[Any]) -> None:
            written.add(predictor.to_labels(block, videos, keep_empty_frames=True))

        for _ in threaded_map(write, blocks):
            pass
        return []

    def count_taken() -> tuple[int, int]:
        return (0, 0) if tables is None else (len(tables), tables.animal_count)

    def save(labels: Any, *given: Any, **options: Any) -> None:
        if tables is None:
            plain_save(labels, *given, **options)
            return
        labels.tracks, labels.provenance = tables.tracks, count_frames(labels.provenance, len(tables))
        tables.save(lambda: plain_save(labels, *given, **options))

    divert_batches(take, count_taken)
    patch(run, save_predictions=save)
