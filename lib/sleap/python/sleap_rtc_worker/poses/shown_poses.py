"""Chooses the poses that SLEAP shows, for NWB files, rendered videos and the quality measurements.

SLEAP keeps a corrected prediction in the file, and only hides it. The rule is that of
`get_instances_to_show` in SLEAP 1.6.6. `shown_poses.ts` applies it for the player and the tables.
"""

from collections.abc import Sequence
from typing import Any

import numpy as np

from .arrays import Integers, Mask, Rows

# The values of `instance_type`.
LABELLED, PREDICTED = 0, 1
RULE_COLUMNS = ("frame_id", "instance_id", "instance_type", "track", "from_predicted")


def shown_rows(poses: Rows) -> Integers:
    """Returns the indexes of the shown poses, with each label in the place of the prediction that it hides.

    `poses` has the `RULE_COLUMNS` of whole frames. Every label is shown. In a frame with any track,
    it hides the predictions of its track. In other frames, it hides the one that it was made from.
    """
    frame, own_id, kind, track, source = (poses[name].astype(np.int64) for name in RULE_COLUMNS)
    is_label = kind == LABELLED
    animal = np.where(np.isin(frame, frame[track >= 0]), track, np.where(is_label, source, own_id))
    rows = np.arange(len(frame))
    # The poses of one animal in one frame share a key. Each of the others has a negative one of its own.
    keys = np.where(animal >= 0, (frame << 32) + animal, -1 - rows)
    _, firsts, groups = np.unique(keys, return_index=True, return_inverse=True)
    order = np.argsort(np.where(is_label, firsts[groups], rows), kind="stable")
    is_shown: Mask = is_label | ~np.isin(keys, keys[is_label])
    return order[is_shown[order]]


def keep_shown(frames: Sequence[Any]) -> None:
    """Removes the hidden predictions from sleap-io's frames."""
    labelled = [frame for frame in frames if frame.has_user_instances]
    poses = [(at, pose) for at, frame in enumerate(labelled) for pose in frame.instances]
    numbers = {id(None): -1}

    def number(item: Any) -> int:
        return numbers.setdefault(id(item), len(numbers))

    rows = [
        (
            at,
            number(x),
            PREDICTED if hasattr(x, "score") else LABELLED,
            number(x.track),
            number(x.from_predicted),
        )
        for at, x in poses
    ]
    for frame in labelled:
        frame.instances = []
    for row in shown_rows(np.array(rows, [(name, np.int64) for name in RULE_COLUMNS])):
        at, pose = poses[row]
        labelled[at].instances.append(pose)
