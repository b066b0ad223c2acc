"""Records how many detections of each frame the tracker is given, so that dropped ones can be counted.

Whatever the saved file lacks of this record was dropped, by a tracker or a cleanup. The quality
stage reads it.
"""

import array
import os
from collections.abc import Iterable
from typing import Any

# Beside the predictions. `result_files.ts` has the same name.
TRACKER_INPUT_NAME = ".tracker-input"
# A row has these counts, after its video and frame. All are 32-bit integers.
DETECTION_KINDS = ("poses", "masks", "bboxes", "centroids")
# The video of a row, if the tracker is not told.
UNKNOWN_VIDEO = -1


def frame_rows(labels: Any) -> Iterable[int]:
    videos = {id(video): index for index, video in enumerate(labels.videos)}
    for frame in labels.labeled_frames:
        yield from (videos.get(id(frame.video), UNKNOWN_VIDEO), frame.frame_idx)
        # A frame's labels are tracked in place of its predictions.
        yield len(frame.user_instances or frame.predicted_instances)
        yield from (len(getattr(frame, kind, ())) for kind in DETECTION_KINDS[1:])


def record_tracker_input(labels: Any, beside: str, is_first: bool) -> None:
    """The first frames replace the record of an earlier attempt."""
    path = os.path.join(os.path.dirname(beside), TRACKER_INPUT_NAME)
    with open(path, "wb" if is_first else "ab") as file:
        array.array("i", frame_rows(labels)).tofile(file)
