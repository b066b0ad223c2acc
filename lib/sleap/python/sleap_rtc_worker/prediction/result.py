"""Turns records into the saved file: in blocks if its poses and its tracker allow that, or else whole."""

from __future__ import annotations

import contextlib
import functools
import os
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import sleap_io as sio
from loguru import logger
from sleap_nn.inference import run, tracking
from sleap_nn.inference.provenance import carry_tracking_record

from ..hooks.tracker_input import record_tracker_input
from ..poses.arrays import Integers
from ..shortcuts.frame_scores import score_frames_at_once
from ..stage.memory_request import LABELS_COST, Size, reserve_memory
from ..stage.partial_result import with_partial
from ..upstream.availability import is_on
from .frame_tables import block_of_batches, frame_tables
from .record_format import Record, unpack_batch
from .settings import Settings
from .trackers import FrameTracker, is_sequential, tracking_progress

# Fewer frames take only a few megabytes, and a few seconds to track.
LONG_FRAMES_MIN = 1_000
# Higher: more is left to track after the last frame; lower: more time goes to each block's tables.
BLOCK_FRAMES = 128
# These are beside the predictions. `result_files.ts` has the same names.
UNFINISHED_NAME, UNTRACKED_NAME = ".unfinished.slp", "untracked.slp"

# Takes batches.
ToLabels = Callable[[list[Any]], Any]


class Ending(NamedTuple):
    """What is known of a prediction only once it has ended."""

    provenance: dict[str, Any]
    frames: int
    # The frames that were recorded, and then found to be damaged.
    spoiled: set[int]
    # Those of all records, in the order of their frames.
    offsets: Integers


class Poses:
    """Does the work of `Predictor.to_labels` without the model, and with the same tracks in each call."""

    def __init__(self, predictor: Any, videos: list[Any]) -> None:
        self.videos, self._skeleton = videos, predictor.to_labels([]).skeleton
        classes = getattr(predictor.layer, "class_names", None)
        self._tracks = [sio.Track(str(name)) for name in classes] if classes else None
        self.has_classes = bool(classes)

    def __call__(self, batches: list[Any]) -> Any:
        options = {"videos": self.videos, "tracks": self._tracks, "keep_empty_frames": True}
        frames = [x for batch in batches for x in batch.to_labels(self._skeleton, **options)]
        return sio.Labels(frames, videos=list(self.videos), skeletons=[self._skeleton])


@contextlib.contextmanager
def saving(settings: Settings) -> Iterator[str]:
    """Yields the path to write. The result gets its name once it is complete."""
    path = Path(settings.order.predictions)
    if settings["tracking"] and settings.order.only_saves:
        # Nobody must take frames that the tracker has not seen for the job's result.
        path = path.with_name(UNTRACKED_NAME)
    # A file that contains its pictures names itself as their video.
    unfinished = path if settings.saves_pictures else path.with_name(UNFINISHED_NAME)
    try:
        yield str(unfinished)
    except BaseException:
        unfinished.unlink(missing_ok=True)
        raise
    os.replace(unfinished, path)


def save_labels(settings: Settings, labels: Any, path: str) -> None:
    labels.provenance = with_partial(labels.provenance, settings.order.predictions)
    options = {name: settings[name] for name in ("embed", "restore_source_videos")}
    # It would log the path as that of the result.
    logger.disable(run.__name__)
    run.save_predictions(labels, path, save_embedding_vectors=settings.keeps_vectors, **options)


def with_count(provenance: dict[str, Any], frames: int) -> dict[str, Any]:
    return {**provenance, "frame_selection": {"frames_processed": frames}}


def size_of(batch: Any) -> Size:
    poses = batch.pred_keypoints
    if poses is None:
        return Size(len(batch.frame_indices))
    animals = int(poses.isfinite().flatten(2).any(2).sum())
    return Size(len(poses), animals, animals * poses.shape[2])


def write_whole(
    settings: Settings,
    to_labels: ToLabels,
    records: Iterator[Record],
    ending: Callable[[], Any],
    omitted: Collection[int],
) -> None:
    batches = list(map(unpack_batch, records))
    reserve_memory(sum(size_of(batch).bytes_at(LABELS_COST) for batch in batches))
    labels = to_labels(batches)
    labels.labeled_frames = [frame for frame in labels if frame.frame_idx not in omitted]
    batches.clear()
    if settings.tracker is not None:
        record_tracker_input(labels, settings.order.predictions, is_first=True)
        report = tracking_progress(settings, len(labels))
        labels = tracking.apply_tracking(labels, settings.tracker, report)
    if settings["no_empty_frames"]:
        labels.clean(frames=True, skeletons=False)
    provenance = with_count(ending().provenance, len(labels))
    labels.provenance = carry_tracking_record(provenance, labels, settings.tracker)
    with saving(settings) as path:
        save_labels(settings, labels, path)


def blocks_of(records: Iterator[Record]) -> Iterator[list[Any]]:
    batches: list[Any] = []
    frames = 0
    for record in records:
        batches.append(unpack_batch(record))
        if (frames := frames + len(record.keys)) >= BLOCK_FRAMES:
            yield batches
            batches, frames = [], 0
    if batches:
        yield batches


def write_blocks(
    settings: Settings, poses: Poses, records: Iterator[Record], ending: Callable[[], Any]
) -> None:
    reserve_memory(0)
    empty = poses([])
    tracker = settings.tracker and FrameTracker(settings.tracker, empty)
    print(f"{'Tracking' if tracker else 'Saving'} the frames in blocks", flush=True)
    progress = functools.cache(lambda total: tracking_progress(settings, total))
    keeps_empty_frames, done = not settings["no_empty_frames"], 0
    with saving(settings) as path, frame_tables(path, empty, keeps_empty_frames) as tables:
        for batches in blocks_of(records):
            if tracker:
                labels = poses(batches)
                record_tracker_input(labels, settings.order.predictions, is_first=done == 0)
                tracker.track(labels)
                tables.add(tables.block_of(labels))
                done += len(labels)
                # Until the prediction has ended, the job's progress is the prediction's.
                if end := ending():
                    progress(end.frames)(done, end.frames)
            elif poses.has_classes or batches[0].pred_keypoints is None:
                tables.add(tables.block_of(poses(batches)))
            else:
                tables.add(block_of_batches(batches))
        empty.tracks = list(tables.tracks)
        empty.provenance = with_count(ending().provenance, len(tables))
        tables.complete(lambda rest: save_labels(settings, empty, rest))


def write_result(
    settings: Settings,
    to_labels: ToLabels,
    records: Iterator[Record],
    ending: Callable[[], Ending | None],
    omitted: Collection[int],
) -> None:
    """`ending` returns None while the prediction still adds to `records`."""
    end, tracker = ending(), settings.tracker
    is_long = not omitted and (end is None or end.frames >= LONG_FRAMES_MIN)
    if tracker is None:
        is_in_blocks = is_long and is_on("streamed_saving")
    else:
        score_frames_at_once()
        # The frames of labels may come in any order.
        is_ordered = not settings.follows_labels and is_sequential(tracker)
        is_in_blocks = is_long and is_ordered and is_on("parallel_tracking")
    if is_in_blocks and isinstance(to_labels, Poses):
        write_blocks(settings, to_labels, records, ending)
    else:
        write_whole(settings, to_labels, records, ending, omitted)
