"""Shows the frames that `sleap-nn predict` tracks to observers, or diverts them to another process."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from ..upstream.availability import fits
from ..upstream.patching import Function, intercept, once_per_program


@dataclass
class TrackingHook:
    # Gets the labels and the tracker's options. If it returns True, nothing is tracked here.
    divert: Callable[[Any, Any], bool] | None = None
    # These get the tracker's input and its output, in the order of their lists, and may change them.
    before: list[Callable[[Any], object]] = field(default_factory=list)
    after: list[Callable[[Any], object]] = field(default_factory=list)


@once_per_program
def hook_tracking() -> TrackingHook:
    """Later forks inherit the hook. If sleap-nn lacks the function, the hook is never called."""
    hook = TrackingHook()
    if not fits("tracking_hook"):
        return hook

    def track(plain: Function, labels: Any, *args: Any, **options: Any) -> Any:
        for observe in hook.before:
            observe(labels)
        tracked = plain(labels, *args, **options)
        for observe in hook.after:
            observe(tracked)
        return tracked

    @intercept("sleap_nn.inference.predictor:apply_tracking")
    def track_or_divert(
        plain: Function, labels: Any, config: Any, *args: Any, **options: Any
    ) -> Any:
        if hook.divert and hook.divert(labels, config):
            return labels
        return track(plain, labels, config, *args, **options)

    # An embedding model saves by itself, so its frames cannot be diverted.
    intercept("sleap_nn.inference.tracking:apply_tracking")(track)
    return hook
