"""Has sleap-nn track the poses that SLEAP shows in a labelled frame, and keeps all of a user's labels.

In such a frame, sleap-nn tracks only the labels. The predictions keep their old tracks, so another
animal gets a further identity, and a corrected prediction is no longer hidden. A tracker also drops
the poses that get no track, such as those beyond `--max_tracks`.
"""

from collections.abc import Iterable
from typing import Any

import numpy as np
import sleap_io as sio

from ..poses.shown_poses import keep_shown
from ..stage.job_warnings import warn_beside


def as_prediction(label: Any) -> Any:
    points = label.numpy()
    return sio.PredictedInstance.from_numpy(
        points,
        label.skeleton,
        point_scores=np.ones(len(points)),
        score=1.0,
        identity_embedding=label.identity_embedding,
    )


class KeptLabels:
    """Removes the predictions that labels replace. Beside other predictions, a label gets a stand-in."""

    def __init__(self, frames: list[Any]) -> None:
        keep_shown(frames)
        # By frame: each label, with the pose that the tracker sees.
        self._labels: dict[tuple[int, int], list[tuple[Any, Any]]] = {}
        for frame in filter(lambda one: one.has_user_instances, frames):
            is_mixed = frame.has_predicted_instances
            pairs = [(x, as_prediction(x) if is_mixed else x) for x in frame.user_instances]
            self._labels[id(frame.video), frame.frame_idx] = pairs
            seen = {id(label): pose for label, pose in pairs}
            frame.instances = [seen.get(id(pose), pose) for pose in frame.instances]

    def restore(self, frames: Iterable[Any], output: str) -> None:
        dropped = []
        for frame in frames:
            pairs = self._labels.get((id(frame.video), frame.frame_idx), [])
            places = {id(pose): at for at, pose in enumerate(frame.instances)} if pairs else {}
            for label, pose in pairs:
                label.from_predicted = None
                if (at := places.get(id(pose))) is None:
                    label.track = None
                    frame.instances = [*frame.instances, label]
                    dropped.append(frame.frame_idx)
                else:
                    label.track, label.tracking_score = pose.track, pose.tracking_score
                    frame.instances[at] = label
        if dropped:
            warn_beside(
                output,
                f"The tracker gave no track to {len(dropped)} of your labels, first in frame "
                f"{dropped[0]}. They are kept without a track.",
            )
