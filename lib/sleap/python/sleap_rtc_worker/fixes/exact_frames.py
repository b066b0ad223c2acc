"""Reads a video so that frame N is always the Nth frame that decodes, as in a run from its start.

sleap-io seeks by time, and lands on another frame without an error if frames were dropped. It also
takes the length from the header, which counts gaps and sound. Here a frame is found by the
timestamps of the video's packets, or else by decoding from the start.
"""

import bisect
import functools
import itertools
import os
import sys
import threading
from collections.abc import Callable, Sequence
from typing import Any

from ..stage.program_state import PROCESS
from ..upstream.availability import fits, require_names
from ..upstream.patching import Function, intercept, once_per_program, patch
from .video_decoders import OpenCvDecoder, PyAvDecoder, count_hidden_start, shows_every_packet

# Clients print the lines that begin with this.
FRAME_NOTE = "Note on frames:"
# Stands for the end of any video.
LAST_FRAME = 2**31
# Packets beyond a frame that are read. They are stored in decoding order, and some are hidden.
EXTRA_PACKETS = 1_000
# Decoded frames whose times must be those of the packets. Shorter jumps are decoded, too.
NEAR_FRAMES = 16
# Times that differ by less belong to one frame.
SAME_MS = 1e-3
# How many frames before the wanted one a seek aims, in each attempt.
SEEK_MARGINS = (2, 64, 1_024)
# Jumps that are repeated with sleap-io, to see whether it would have read another frame.
COMPARED_JUMPS = 8
# The end of a longer video is always decoded in advance, which takes a few seconds. Higher: damage
# in the last frames causes a longer second prediction.
TRUSTED_FRAMES_MAX = 10_000


class ExactVideo:
    """The frames of one video before `stop`."""

    def __init__(self, path: str, probe: Any, first_time: float, claimed: int) -> None:
        """`probe` is a decoder that has read the first frame."""
        decoder: Any = type(probe)
        self.path, self._open = path, functools.partial(decoder, path)
        self._probe, self._first_time = probe, first_time
        # The number of frames according to the header.
        self.claimed = claimed
        self.stop = LAST_FRAME + 1
        # Set if a frame before `stop` did not decode. `stop` is then the true end.
        self.ended_early = False
        # The time and image of these frames are kept once they are read. sleap-io often reads 0.
        self.kept: dict[int, Any] = {0: None}
        self.notes: list[str] = []
        self.on_decoded: Callable[[int, Any], None] = lambda _frame, _image: None
        self.on_read_as_grey: Callable[[Any], None] = lambda _image: None
        self._times: list[float] = []
        self._key_times: list[float] = []
        self._last: tuple[int, Any] = (-1, None)
        # sleap-nn reads on several threads.
        self._lock = threading.Lock()
        self._opened: Any = None
        self._position = 0

    @property
    def _decoder(self) -> Any:
        self._opened = self._opened or self._open()
        return self._opened

    @property
    def has_times(self) -> bool:
        """Whether `limit` has found a distinct time for each frame."""
        return bool(self._times)

    def limit(self, stop: int) -> None:
        """Sets `stop`, or the end of the video if that comes first."""
        start = [self._first_time] if self._probe else []
        probe, self._probe = self._probe or self._open(), None
        key_times: list[float] = []
        packets = sorted(itertools.islice(probe.packet_times(key_times), stop + EXTRA_PACKETS))
        # Reading past the end is slow, and needless if the header and the packets agree on it.
        end = len(packets) if len(packets) == self.claimed > 0 else LAST_FRAME + 1
        decoded = [
            *start,
            *itertools.islice(iter(probe.grab, None), min(end, NEAR_FRAMES) - len(start)),
        ]
        hidden = count_hidden_start(self.path)
        # OpenCV counts the packets' times from the first one, even if an edit list hides that.
        shift = packets[hidden] - decoded[0] if 0 < hidden < len(packets) else 0
        self._key_times = sorted(time - shift for time in key_times)
        # In AVI, a frame has the time of a later packet.
        times = [time - shift for time in packets if time - shift > decoded[0] - SAME_MS]
        is_same = all(abs(one - other) < SAME_MS for one, other in zip(times, decoded))
        if is_same and len(set(times)) == len(times) >= len(decoded):
            self._times = times
        # Without usable times, counting means decoding everything. That needs a reason. Unordered
        # times are one: FFmpeg gives them to a raw stream with B-frames, and hides its first packets.
        is_plausible = (
            not (self._times or hidden)
            and len(packets) == self.claimed > 0
            and decoded == sorted(decoded)
        )
        if len(packets) == stop + EXTRA_PACKETS or is_plausible:
            self.stop = min(stop, len(packets))
            return
        is_regular = len(self._times) == end <= TRUSTED_FRAMES_MAX
        if len(decoded) >= min(stop, end) or (is_regular and shows_every_packet(self.path)):
            self.stop = min(stop, end)
            return
        self._move_to(max(0, min(stop, len(self._times)) - NEAR_FRAMES))
        self._decode_to(min(stop, end))
        self.stop = self._position

    def read(self, frame: int) -> Any:
        """Returns a frame's image, or None if the video ends before it."""
        with self._lock:
            if self.kept.get(frame) is not None:
                return self.kept[frame][1]
            if frame != self._last[0]:
                self._move_to(frame)
                time = self._decode_to(frame + 1)
                if time is None:
                    self.ended_early |= self._position < self.stop
                    self.stop = min(self.stop, self._position)
                    return None
                self._last = (frame, self._decoder.image())
                self.on_decoded(*self._last)
                if frame in self.kept:
                    self.kept[frame] = (time, self._last[1])
            return self._last[1]

    def time_of(self, frame: int) -> "float | None":
        """Returns a frame's time, or None if the video ends before it."""
        self._move_to(frame)
        return self._decode_to(frame + 1)

    def note(self, text: str) -> None:
        self.notes.append(text)
        print(FRAME_NOTE, text, file=sys.stderr, flush=True)

    def _rewind(self) -> None:
        self._opened, self._position = None, 0

    def _decode_to(self, position: int) -> "float | None":
        """Returns the time of the last frame that it decodes, or None if it falls short."""
        time = None
        while self._position < position and (time := self._decoder.grab()) is not None:
            self._position += 1
        return time

    def _move_to(self, frame: int) -> None:
        """Moves to `frame`, or to a position before it."""
        known = min(frame, len(self._times))
        if frame >= self._position and not self._is_seek_shorter(known):
            return
        if known > NEAR_FRAMES and self._seek_past(self._times[known - 1]):
            self._position = known
        else:
            self._rewind()

    def _is_seek_shorter(self, frame: int) -> bool:
        """A seek decodes from the last key frame that is at least `NEAR_FRAMES` before its goal."""
        if frame - self._position <= NEAR_FRAMES:
            return False
        here, there = (
            bisect.bisect(self._key_times, self._times[at])
            for at in (self._position, frame - NEAR_FRAMES)
        )
        return there > here or not self._key_times

    def _seek_past(self, time: float) -> bool:
        for margin in SEEK_MARGINS:
            self._decoder.seek(time, margin)
            for reached in iter(self._decoder.grab, None):
                if abs(reached - time) < SAME_MS:
                    return True
                if reached > time:
                    break
        return False


@once_per_program
def probe_codecs_once() -> None:
    if fits("codec_probe"):
        patch("sleap_io.io.video_reading:_probe_video_codec", functools.cache)


def open_exactly(path: str, video_index: "int | None" = None) -> "ExactVideo | None":
    """Opens a video, or one of those in a labels file.

    Returns None for what needs no seeking by time, such as HDF5 or images, and for what cannot be
    read. sleap-nn reports that itself.
    """
    try:
        from sleap_io.io.video_reading import MediaVideo

        if video_index is not None:
            from sleap_io.io.slp import read_videos

            path = read_videos(path, open_backend=False)[video_index].filename
        if not isinstance(path, str) or not path.lower().endswith(MediaVideo.EXTS):
            return None
        if PROCESS.is_reused:
            probe_codecs_once()
        if MediaVideo(path).plugin == "opencv":
            opencv = OpenCvDecoder(path)
            claimed = opencv.claimed_frames()
            if (time := opencv.grab()) is not None:
                return ExactVideo(path, opencv, time, claimed)
        pyav = PyAvDecoder(path)
        if (time := pyav.grab()) is not None:
            return ExactVideo(path, pyav, time, MediaVideo(path, plugin="pyav").num_frames)
    except Exception as error:  # noqa: BLE001 - each reader has its own errors
        # A whole package may be absent, but a name that has moved within one must be noticed.
        if not isinstance(error, ModuleNotFoundError) or "." in (error.name or ""):
            print(f"[patch_skipped] Leaving the frames to sleap-nn: {error!r}", file=sys.stderr)
    return None


def replace_reader(video: ExactVideo, compares: bool) -> None:
    """Makes sleap-io read through `video`. With `compares`, a note says if that changes a frame."""
    import numpy as np
    from sleap_io.io.video_reading import MediaVideo

    require_names("exact_frames")
    read_one = MediaVideo._read_frame
    is_ours = functools.cache(lambda path: os.path.realpath(path) == os.path.realpath(video.path))
    previous, comparisons = 0, COMPARED_JUMPS if compares else 0

    def is_missed(backend: Any, frame: int, image: Any) -> bool:
        try:
            other = read_one(MediaVideo(video.path, plugin=backend.plugin), frame)
        except Exception:  # noqa: BLE001 - each reader has its own errors
            return True
        return not np.array_equal(other, image)

    def read_frame(backend: Any, frame: int) -> Any:
        nonlocal previous, comparisons
        if not is_ours(backend.filename):
            return read_one(backend, frame)
        image = video.read(int(frame))
        if image is None:
            raise IndexError(f"Failed to read frame index {frame}.")
        if backend.grayscale:
            video.on_read_as_grey(image)
        if comparisons > 0 and frame > previous + 1:
            comparisons -= 1
            if is_missed(backend, frame, image):
                comparisons = 0
                video.note(
                    f"Frame {frame} is counted from the start. The video's frames are unevenly "
                    "timed, so sleap-nn alone, or a jump in SLEAP, would read another one."
                )
        previous = frame or previous
        return image

    def read_frames(plain: Function, backend: Any, frames: Sequence[int]) -> Any:
        if not is_ours(backend.filename):
            return plain(backend, frames)
        return np.stack([read_frame(backend, frame) for frame in frames])

    def count_frames(plain: Any) -> property:
        return property(
            lambda backend: video.stop if is_ours(backend.filename) else plain.fget(backend)
        )

    patch("sleap_io.io.video_reading:MediaVideo._read_frame", lambda _plain: read_frame)
    intercept("sleap_io.io.video_reading:MediaVideo._read_frames")(read_frames)
    if video.stop > video.claimed:
        patch("sleap_io.io.video_reading:MediaVideo.num_frames", count_frames)


def note_length(video: ExactVideo, wanted_stop: int) -> None:
    """Says so if the header is wrong about the frames before `wanted_stop`."""
    if video.stop < min(wanted_stop, video.claimed):
        video.note(
            f"The video has {video.stop} readable frames, but its header says {video.claimed}."
        )
    elif video.claimed == 0:
        video.note("The video's header does not give its length.")
    elif video.stop > video.claimed:
        video.note(f"The video continues after the {video.claimed} frames that its header says.")
