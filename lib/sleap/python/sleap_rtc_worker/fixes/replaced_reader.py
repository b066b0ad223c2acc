"""Makes sleap-io read a video through `exact_frames.py`, and says where that changes a frame."""

import functools
import itertools
import os
from collections.abc import Sequence
from typing import Any

from ..upstream.availability import require_names
from ..upstream.patching import Function, intercept, patch
from .exact_frames import ExactVideo, note_on_frames
from .general_reads import use_general_reads

# Jumps that are repeated with sleap-io, to see whether it would have read another frame.
COMPARED_JUMPS = 8


class CountingReader:
    def __init__(self, video: ExactVideo, compares: bool) -> None:
        from sleap_io.io.video_reading import MediaVideo

        self.video, self._seek = video, MediaVideo._read_frame
        self.notes: list[str] = []
        self._previous, self._comparisons = 0, COMPARED_JUMPS if compares else 0

    def read(self, frame: int) -> Any:
        """Returns a frame's image, or None if it is lost or the video ends before it."""
        image, is_jump = self.video.read(frame), frame > self._previous + 1
        self._previous = frame or self._previous
        if is_jump and self._comparisons > 0 and image is not None and not self.video.lost:
            self._comparisons -= 1
            if self._is_missed(frame, image):
                self._comparisons = 0
                self._note(
                    f"Frame {frame} is counted from the start. The video's frames are unevenly "
                    "timed, so sleap-nn alone, or a jump in SLEAP, would read another one."
                )
        return image

    def continue_at(self, frame: int) -> None:
        """Others have read the frames before it, so sleap-io would not jump there."""
        self._previous = max(self._previous, frame - 1)

    def note_length(self) -> None:
        """Says so if the header is wrong about the requested frames."""
        stop, claimed = self.video.stop, self.video.claimed
        if stop < min(self.video.wanted_stop, claimed):
            self._note(f"The video has {stop} readable frames, but its header says {claimed}.")
        elif claimed == 0:
            self._note("The video's header does not give its length.")
        elif stop > claimed:
            self._note(f"The video continues after the {claimed} frames that its header says.")

    def _note(self, text: str) -> None:
        self.notes.append(text)
        note_on_frames(text)

    def _is_missed(self, frame: int, image: Any) -> bool:
        import numpy as np
        from sleap_io.io.video_reading import MediaVideo

        try:
            return not np.array_equal(self._seek(MediaVideo(self.video.path), frame), image)
        except Exception:  # noqa: BLE001 - each of its decoders has its own errors
            return True


def read_frames_with(read: Function) -> None:
    """`read` gets the function that it replaces, a `MediaVideo` and a frame's number."""
    use_general_reads()
    intercept("sleap_io.io.video_reading:MediaVideo._read_frame")(read)


def replace_reader(video: ExactVideo, compares: bool) -> CountingReader:
    """With `compares`, a note says if a frame is not the one that sleap-io would read."""
    import numpy as np

    require_names("exact_frames")
    reader = CountingReader(video, compares)
    is_ours = functools.cache(lambda path: os.path.realpath(path) == os.path.realpath(video.path))

    def read_frame(frame: int) -> Any:
        # sleap-io takes the size from frame 0. No prediction asks for a frame that is lost.
        tried = itertools.count() if frame == 0 else [int(frame)]
        for number in tried:
            if (image := reader.read(number)) is not None:
                return image
            if number not in video.lost:
                break
        raise IndexError(f"Failed to read frame index {frame}.")

    def read_frames(plain: Function, backend: Any, frames: Sequence[int]) -> Any:
        if not is_ours(backend.filename):
            return plain(backend, frames)
        return np.stack([read_frame(frame) for frame in frames])

    def count_frames(plain: Any) -> property:
        def count(backend: Any) -> Any:
            is_longer = is_ours(backend.filename) and video.stop > video.claimed
            return video.stop if is_longer else plain.fget(backend)

        return property(count)

    read_frames_with(
        lambda plain, backend, at: (
            read_frame(at) if is_ours(backend.filename) else plain(backend, at)
        )
    )
    intercept("sleap_io.io.video_reading:MediaVideo._read_frames")(read_frames)
    patch("sleap_io.io.video_reading:MediaVideo.num_frames", count_frames)
    return reader
