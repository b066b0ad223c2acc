"""Filters existing predictions before they are tracked, as `sleap-nn track` does.

Without a model, `sleap-nn predict` ignores its filter options.
"""

from collections.abc import Mapping
from typing import Any

import numpy as np
from sleap_io import PredictedInstance
from sleap_nn.inference import postprocessing as filters

from ..upstream.availability import require_names

# Each is 0 by default, which removes nothing.
LIMITS = ("visible_nodes", "visible_node_fraction", "mean_node_score", "instance_score")


def without_overlaps(poses: list[Any], method: str, threshold: float) -> list[Any]:
    """A user's label displaces predictions with the score 1, as in `track`, but is never removed."""
    scores = np.array([filters._instance_score(pose) for pose in poses])
    if method == "oks":
        kept = filters._nms_greedy_oks([pose.numpy() for pose in poses], scores, threshold)
    else:
        boxes = np.array([filters._instance_bbox(pose) for pose in poses])
        kept = filters._nms_greedy_iou(boxes, scores, threshold)
    labelled = [at for at, pose in enumerate(poses) if not isinstance(pose, PredictedInstance)]
    return [poses[at] for at in dict.fromkeys([*kept, *labelled])]


def apply_filters(labels: Any, options: Mapping[str, Any]) -> None:
    """The order matters: a pose that a later filter removes has already displaced its duplicates."""
    if not (options["filter_overlapping"] or any(options[f"filter_min_{x}"] for x in LIMITS)):
        return
    require_names("prediction_filters")
    if options["filter_overlapping"]:
        overlap = options["filter_overlapping_method"], options["filter_overlapping_threshold"]
        for frame in labels.labeled_frames:
            if len(frame.instances) > 1:
                frame.instances = without_overlaps(frame.instances, *overlap)
    filters.filter_by_node_count(
        labels, options["filter_min_visible_nodes"], options["filter_min_visible_node_fraction"]
    )
    filters.filter_by_node_confidence(
        labels, options["filter_min_mean_node_score"], options["filter_min_instance_score"]
    )
