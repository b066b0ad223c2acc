"""Keeps sleap-nn from removing a user's labels when it tracks existing predictions.

A tracker drops the poses that get no track, such as those beyond `--max_tracks`.
"""

from collections.abc import Iterable
from typing import Any

from ..stage.job_warnings import warn_beside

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
