"""Records how many detections of each frame the tracker is given, so that dropped ones can be counted.

Whatever the saved file lacks of this record was dropped, by a tracker or a cleanup. The quality
stage reads it.
"""

import array
import os
from collections.abc import Iterable
from typing import Any

from .tracking_hook import hook_tracking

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


def record_tracker_input(beside: str) -> None:
    """Patches this process and its later forks."""
    path, writer = os.path.join(os.path.dirname(beside), TRACKER_INPUT_NAME), None

    def record(rows: Iterable[int]) -> None:
        nonlocal writer
        # Another process is another attempt, which starts at the first frame again.
        with open(path, "ab" if writer == os.getpid() else "wb") as file:
            array.array("i", rows).tofile(file)
        writer = os.getpid()

    hook_tracking().before.append(lambda labels: record(frame_rows(labels)))
