"""Makes sleap-io 0.10 read a video file by the methods that our fixes replace.

Its `MediaVideo` has ways of its own to read a grey video, and to fill pinned memory. They call neither
`VideoBackend.get_frame` nor `_read_frame`, and would give pictures that no fix has seen.
"""

from collections.abc import Callable

from ..upstream.availability import applies
from ..upstream.patching import Function, once_per_program, patch


def inherited(method: str) -> Callable[[Function], Function]:
    from sleap_io.io.video_reading import VideoBackend

    # It is looked up at each call, because a fix may replace it later.
    return lambda _own: lambda *args, **options: getattr(VideoBackend, method)(*args, **options)


@once_per_program
def use_general_reads() -> None:
    # No name is required, because a method that is missing bypasses nothing.
    if applies("general_reads"):
        patch("sleap_io.io.video_reading:MediaVideo.get_frame", inherited("get_frame"))
        patch("sleap_io.io.video_reading:MediaVideo.get_frames", inherited("get_frames"))
        patch("sleap_io.io.video_reading:MediaVideo.read_batch_into", inherited("read_batch_into"))
