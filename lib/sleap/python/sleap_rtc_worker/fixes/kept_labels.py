"""Keeps sleap-nn from removing a user's labels when it tracks existing predictions.

A tracker drops the poses that get no track, such as those beyond `--max_tracks`. Versions before
0.3.1 also filter the labels, between loading and tracking them.
"""

from collections.abc import Iterable
from typing import Any

from ..hooks.tracking_hook import hook_tracking
from ..stage.job_warnings import warn_beside
from ..upstream.availability import must_fit
from ..upstream.patching import Function, intercept

Labelled = dict[tuple[int, int], list[Any]]


def labels_in(frames: Iterable[Any]) -> Labelled:
    return {(id(x.video), x.frame_idx): x.user_instances for x in frames if x.has_user_instances}


def restore(frames: Iterable[Any], labelled: Labelled) -> list[tuple[int, Any]]:
    """Returns the labels that were missing, with their frame numbers."""
    restored = []
    for frame in frames:
        kept = set(map(id, frame.instances))
        for pose in labelled.get((id(frame.video), frame.frame_idx), ()):
            if id(pose) not in kept:
                frame.instances = [*frame.instances, pose]
                restored.append((frame.frame_idx, pose))
    return restored


def restore_untracked(frames: Iterable[Any], labelled: Labelled, output: str) -> None:
    restored = restore(frames, labelled)
    if not restored:
        return
    for _, pose in restored:
        pose.track = None
    warn_beside(
        output,
        f"The tracker gave no track to {len(restored)} of your labels, first in frame "
        f"{restored[0][0]}. They are kept without a track.",
    )


def keep_in_predict(output: str) -> None:
    labelled: Labelled = {}
    must_fit("tracking_hook")
    hook = hook_tracking()
    hook.before.append(lambda labels: labelled.update(labels_in(labels.labeled_frames)))
    hook.after.append(lambda tracked: restore_untracked(tracked.labeled_frames, labelled, output))


def keep_in_track(output: str) -> None:
    loaded: list[Any] = []
    labelled: Labelled = {}

    def track(plain: Function, *args: Any, **options: Any) -> Any:
        restore(loaded, labelled)
        tracked = plain(*args, **options)
        restore_untracked(tracked, labelled, output)
        return tracked

    if must_fit("kept_labels"):
        intercept("sleap_nn.legacy_predict:run_tracker")(track)
    elif must_fit("kept_labels_of_old_track"):
        intercept("sleap_nn.predict:run_tracker")(track)
    else:
        return

    @intercept("sleap_io:load_slp")
    def load(plain: Function, *args: Any, **options: Any) -> Any:
        labels = plain(*args, **options)
        loaded.extend(labels.user_labeled_frames)
        labelled.update(labels_in(labels.labeled_frames))
        return labels


def keep_labels(command: str, output: str) -> None:
    """`command` is sleap-nn's `predict` or `track`, and `output` the file that it writes."""
    (keep_in_track if command == "track" else keep_in_predict)(output)
