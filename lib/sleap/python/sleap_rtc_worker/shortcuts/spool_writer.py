"""Makes sleap-nn write its frames to a spool, instead of collecting, tracking and saving them."""

import pickle
import sys
from collections.abc import Iterable, Iterator
from typing import Any

from ..fixes.exact_frames import ExactVideo
from ..hooks.prediction_hook import hook_prediction
from ..hooks.tracking_hook import hook_tracking
from ..stage.memory_request import Size
from ..upstream.patching import Function
from .prediction_spool import (
    BEGIN,
    END,
    POSES,
    REST,
    SPOOLED_FRAMES,
    PackedFrame,
    Spool,
    pack_frames,
)


def drop_decoders(labels: Any) -> Any:
    """An open decoder cannot be pickled. sleap-io opens another when it needs one."""
    for video in labels.videos:
        if hasattr(video.backend, "_open_reader"):
            video.backend._open_reader = None
    return labels


def size_of_labels(labels: Any) -> Size:
    points = [len(animal.points) for frame in labels for animal in frame]
    return Size(len(labels), len(points), sum(points))


class SpoolWriter:
    """Writes no END if sleap-nn tracks and saves by itself, as with an embedding model."""

    def __init__(self, spool: Spool) -> None:
        self._spool = spool
        self._reading: tuple[str, int] | None = None
        self._has_rest = False

    def use_reader(self, video: ExactVideo) -> None:
        self._reading = (video.path, video.stop)

    def begin(self, labels: Any, config: Any) -> None:
        self._spool.append(BEGIN, (drop_decoders(labels), config, self._reading))

    def install(self) -> None:
        hook_tracking().divert = self.take_rest
        hook_prediction().sink = self

    def take(
        self, predictor: Any, provider: Any, videos: Any, batches: Iterator[Any]
    ) -> Iterator[Any]:
        """Passes on the frames of one video as they are predicted."""
        if predictor.tracker_config is None or len(videos or []) != 1:
            return batches
        self.begin(predictor.to_labels([], videos=videos), predictor.tracker_config)
        return self._spool_batches(batches, predictor, videos)

    def taken(self) -> Size:
        sizes = [record.size for record in self._spool.records() if record.kind == POSES]
        return Size(*map(sum, zip(*sizes)))

    def take_rest(self, labels: Any, config: Any) -> bool:
        """Passes on sleap-nn's call to track. Returns False if the labels cannot be passed on."""
        rest = (drop_decoders(labels), config, self._reading)
        try:
            self._spool.append(REST, rest, size_of_labels(labels))
        except (TypeError, AttributeError, pickle.PicklingError) as error:
            if any(record.kind == POSES for record in self._spool.records()):
                raise
            print(
                f"[patch_skipped] The job keeps its GPU while it tracks: {error}", file=sys.stderr
            )
            return False
        self._has_rest = True
        return True

    def save(self, plain: Function, labels: Any, *args: Any, **options: Any) -> None:
        if self._has_rest:
            self._spool.append(END, (labels.provenance, args, options))
        else:
            plain(labels, *args, **options)

    def _spool_batches(self, batches: Iterable[Any], predictor: Any, videos: Any) -> Iterator[Any]:
        """From the first batch that is out of order or has more than poses, sleap-nn gets all."""
        pending: list[PackedFrame] = []
        last, remaining = -1, iter(batches)
        for batch in remaining:
            frames = pack_frames(
                predictor.to_labels([batch], videos=videos, keep_empty_frames=True)
            )
            indexes = [last, *(index for index, _ in frames or [])]
            if frames is None or indexes != sorted(indexes):
                yield batch
                break
            last = indexes[-1]
            pending += frames
            if len(pending) >= SPOOLED_FRAMES:
                self._spool.append_poses(pending)
                pending = []
        if pending:
            self._spool.append_poses(pending)
        yield from remaining
