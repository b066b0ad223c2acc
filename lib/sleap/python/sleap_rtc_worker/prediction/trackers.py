"""Runs sleap-nn's classic tracker on frames as they come, and reports any tracker's progress."""

import inspect
from typing import Any

import attrs
from sleap_nn.tracking.tracker import Tracker

from ..stage.progress import Progress
from .settings import Report, Settings


def is_sequential(config: Any) -> bool:
    """Returns whether no later frame can change the tracks of an earlier one."""
    looks_back = config.post_connect_single_breaks or config.tracking_clean_instance_count > 0
    return not (looks_back or config.is_mot or config.link_tracklets)


def tracking_progress(settings: Settings, total: int) -> Report:
    progress, window = Progress("tracking", total), settings.window_progress()
    progress.report(0)

    def report(done: int, own_total: int) -> None:
        progress.report(done)
        window(done, own_total)

    return report


class FrameTracker:
    """Gives the predictions of one video the tracks that `apply_tracking` would."""

    def __init__(self, config: Any, empty: Any) -> None:
        names = inspect.signature(Tracker.from_config).parameters
        options = {name: x for name, x in attrs.asdict(config).items() if name in names}
        # One point has no area for OKS.
        if len(empty.skeleton.nodes) == 1 and not config.scoring_method_explicit:
            options["scoring_method"] = "euclidean_dist"
        if len(empty.skeleton.nodes) == 1 and not config.features_explicit:
            options["features"] = "centroids"
        self._tracker, self._needs_image = Tracker.from_config(**options), config.use_flow

    def track(self, labels: Any) -> None:
        for frame in labels:
            image = frame.image if self._needs_image else None
            frame.instances = self._tracker.track(frame.predicted_instances, frame.frame_idx, image)
