"""Makes a training save its splits with the packed videos in their original order.

sleap-io saves a frame's video as the N of the dataset `videoN/video`. If a file uses every N, it
reads them back as list positions. A shuffled split would then be evaluated on the wrong videos.
"""

import re
from typing import Any

from ..upstream.availability import must_fit
from ..upstream.patching import Function, intercept


def packed_number(video: Any) -> int:
    dataset = getattr(video.backend, "dataset", None) or ""
    match = re.match(r"video(\d+)/", dataset)
    return int(match[1]) if match else -1


def save_videos_in_order() -> None:
    if not must_fit("ordered_videos"):
        return

    @intercept("sleap_io:Labels.save")
    def save(plain: Function, labels: Any, *args: Any, **options: Any) -> Any:
        videos = list(labels.videos)
        if all(packed_number(video) >= 0 for video in videos):
            labels.videos.sort(key=packed_number)
        try:
            return plain(labels, *args, **options)
        finally:
            labels.videos[:] = videos
