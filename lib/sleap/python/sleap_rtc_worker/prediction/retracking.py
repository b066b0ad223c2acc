"""Tracks existing predictions, without a model. A stop keeps the frames that are tracked by then."""

from __future__ import annotations

from datetime import datetime
from typing import Any

import sleap_io as sio
from sleap_nn import cli
from sleap_nn.inference import provenance, tracking

from ..fixes.damaged_seeks import refuse_damaged_seeks
from ..fixes.kept_labels import KeptLabels
from ..hooks.tracker_input import record_tracker_input
from ..shortcuts.frame_scores import collect_garbage_rarely, score_frames_at_once
from ..stage.memory_request import LABELS_COST, admit_stage
from ..stage.partial_result import mark_partial
from ..stage.stop_request import accept_stop
from .pose_filters import apply_filters
from .result import save_labels, saving
from .settings import Settings
from .trackers import is_sequential, tracking_progress


class Stopped(Exception):
    def __init__(self, done: int) -> None:
        self.done = done


def load_selected(settings: Settings) -> Any:
    """Returns the frames in the order in which they are tracked."""
    labels, index = sio.load_slp(settings.order.source), settings["video_index"]
    if index is not None:
        labels, _ = cli._scope_labels_to_video(labels, index, settings.frames)
    elif settings.frames is not None:
        wanted = set(settings.frames)
        frames = [frame for frame in labels if frame.frame_idx in wanted]
        kept = {name: getattr(labels, name) for name in ("videos", "skeletons", "suggestions")}
        labels = sio.Labels(frames, provenance=labels.provenance, **kept)
    apply_filters(labels, settings.values)
    ranks = {id(video): rank for rank, video in enumerate(labels.videos)}
    labels.labeled_frames.sort(key=lambda frame: (ranks[id(frame.video)], frame.frame_idx))
    return labels


def track(settings: Settings, count: int | None = None) -> tuple[Any, dict[str, Any]]:
    """Tracks at most `count` frames. Also returns the provenance of the input."""
    labels, output, stop = load_selected(settings), settings.order.predictions, accept_stop()
    labels.labeled_frames = labels.labeled_frames[:count]
    described, labelled = dict(labels.provenance), KeptLabels(labels.labeled_frames)
    record_tracker_input(labels, output, is_first=True)
    progress = tracking_progress(settings, len(labels))

    def report(done: int, total: int) -> None:
        progress(done, total)
        if count is None and stop.is_made and done < total:
            raise Stopped(done)

    try:
        labels = tracking.apply_tracking(labels, settings.tracker, report)
    except Stopped as stopped:
        mark_partial(output, {"frames": stopped.done, "frames_total": len(labels)})
        # Some steps follow a video's last frame, so only another tracking can give them.
        if not is_sequential(settings.tracker) or any(frame.masks for frame in labels):
            return track(settings, stopped.done)
        labels.labeled_frames, labels.tracks = labels.labeled_frames[: stopped.done], []
        labels.update()
    labelled.restore(labels, output)
    return labels, described


def track_existing(settings: Settings) -> None:
    admit_stage(settings.order.source, LABELS_COST)
    collect_garbage_rarely()
    score_frames_at_once()
    refuse_damaged_seeks()
    start = datetime.now().astimezone()
    labels, described = track(settings)
    if settings["no_empty_frames"]:
        labels.clean(frames=True, skeletons=False)
    own = provenance.build_tracking_only_provenance(
        input_provenance=described,
        input_path=settings.order.source,
        start_time=start,
        end_time=datetime.now().astimezone(),
        tracking_params=tracking.tracker_config_params(settings.tracker),
        frames_processed=len(labels),
    )
    labels.provenance = provenance.carry_tracking_record(own, labels, settings.tracker)
    with saving(settings) as path:
        save_labels(settings, labels, path)
