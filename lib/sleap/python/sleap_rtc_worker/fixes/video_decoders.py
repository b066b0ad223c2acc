"""Decodes a video in order with OpenCV or PyAV, and notices when the decoder meets damage."""

import contextlib
import ctypes
import functools
import math
import os
import struct
import sys
import threading
from collections.abc import Iterator
from typing import Any

from ..stage.program_state import retire_process

# OpenCV reports a damaged packet as it does the end. So many in a row count as the end.
DAMAGED_MAX = 256
# The most frames that a decoder holds back, in H.264.
DELAYED_MAX = 16
# A decoder may have corrupted the memory of its process.
DAMAGED = "the video is damaged"
OPENCV_OPTIONS = "OPENCV_FFMPEG_CAPTURE_OPTIONS"
LINE_BYTES = 1_024
# `_IOLBF` in C.
LINE_BUFFERED = 1
# The marker of the segment that gives the size of a baseline picture.
JPEG_HEADER = b"\xff\xc0"
# The pixels at the end of a JPEG picture that may be missing. They then show an earlier picture.
# Higher: an animal fits into them. Lower: a plain picture that lacks a few bytes counts as damaged.
CORNER_HEIGHT, CORNER_WIDTH = 16, 128
# On Windows, OpenCV's FFmpeg has a C library of its own, whose `stderr` is out of reach.
HEARS_COMPLAINTS = os.name == "posix"


def format_flags(by_index: bool) -> str:
    """`sortdts` makes FFmpeg find the chunks of an AVI file by its index."""
    return "+sortdts" if by_index else "-sortdts"


def can_follow_index(path: str) -> bool:
    """On Windows, OpenCV's FFmpeg does not see changes of the environment."""
    return path.lower().endswith(".avi") and os.name == "posix"


@functools.cache
def last_c_error_line() -> "ctypes.Array[ctypes.c_char]":
    """Returns a buffer through which each line passes that a C library writes to `stderr`.

    That is the only place where OpenCV tells of a damaged picture that FFmpeg has patched up.
    """
    if not HEARS_COMPLAINTS:
        return ctypes.create_string_buffer(LINE_BYTES)
    libc = ctypes.CDLL(None)
    libc.calloc.restype = ctypes.c_void_p
    # C still uses the buffer after Python has freed its own objects.
    line = (ctypes.c_char * LINE_BYTES).from_address(libc.calloc(LINE_BYTES, 1))
    stream = ctypes.c_void_p.in_dll(libc, "__stderrp" if sys.platform == "darwin" else "stderr")
    libc.setvbuf(stream, line, LINE_BUFFERED, ctypes.c_size_t(LINE_BYTES))
    return line


class Complaints:
    """Tells one reader of the errors that FFmpeg logs for any. Some are harmless."""

    total = 0
    counting = threading.Lock()

    def __init__(self) -> None:
        self._taken = self._count()

    def take(self) -> bool:
        """Returns whether there were some since the last call, or since this was created."""
        before, self._taken = self._taken, self._count()
        return self._taken > before

    @classmethod
    def _count(cls) -> int:
        with cls.counting:
            line = last_c_error_line()
            if (at := line.raw.find(b" @ 0x")) >= 0:
                line[at + 1] = b"-"
                cls.total += 1
            return cls.total


@contextlib.contextmanager
def pyav_errors() -> Iterator[list[tuple[int, str, str]]]:
    """Yields a list that collects the level, source and text of the errors that PyAV's FFmpeg logs."""
    from av import logging

    level, skips = logging.get_level(), logging.get_skip_repeated()
    logging.set_level(logging.ERROR)
    logging.set_skip_repeated(False)
    try:
        with logging.Capture() as errors:
            yield errors
    finally:
        logging.set_level(level)
        logging.set_skip_repeated(skips)


def decodes_to_corner(jpeg: bytes, width: int, height: int) -> bool:
    """Returns whether a JPEG picture decodes without an error up to its bottom right corner.

    Its blocks are one sequence. A header that gives a slightly smaller area therefore stops the
    decoder before the last ones.
    """
    import av

    at = 2
    while jpeg[at : at + 1] == b"\xff" and not jpeg.startswith(JPEG_HEADER, at):
        at += 2 + int.from_bytes(jpeg[at + 2 : at + 4], "big")
    header = jpeg[at : at + 12]
    # With another size, it is one of the two fields of an interlaced picture.
    size = struct.pack(">2H", height, width)
    if len(header) < 12 or not header.startswith(JPEG_HEADER) or header[5:9] != size:
        return False
    # A block of a colour picture has as many squares of 8 pixels as the first channel says.
    squares = divmod(header[11], 16) if header[9] > 1 else (1, 1)
    across, down = (8 * max(1, count) for count in squares)
    columns = math.ceil(width / across)
    spare = min(columns, CORNER_WIDTH // across) * (CORNER_HEIGHT // down)
    needed = max(1, columns * math.ceil(height / down) - spare)
    columns = min(range(columns, 2 * columns), key=lambda count: -needed % count)
    size = struct.pack(">2H", math.ceil(needed / columns) * down, columns * across)
    decoder = av.CodecContext.create("mjpeg", "r")
    decoder.options = {"err_detect": "explode"}
    try:
        return len(decoder.decode(av.Packet(jpeg[: at + 5] + size + jpeg[at + 9 :]))) > 0
    except av.error.FFmpegError:
        return False


class OpenCvDecoder:
    """Times are in milliseconds since the start of the stream, here and in `PyAvDecoder`.

    With 0 `threads`, FFmpeg starts one for each core.
    """

    def __init__(self, path: str, by_index: bool = False, threads: int = 0) -> None:
        import cv2

        self._cv2, self._path, self._complaints = cv2, path, Complaints()
        self._has_failed = False
        if by_index:
            os.environ[OPENCV_OPTIONS] = f"fflags;{format_flags(by_index)}"
        options = [cv2.CAP_PROP_N_THREADS, threads] if threads else []
        self._capture = cv2.VideoCapture(path, cv2.CAP_ANY, options)
        if by_index:
            del os.environ[OPENCV_OPTIONS]

    def claimed_frames(self) -> int:
        """Returns 0 if the header has no length, for which OpenCV gives a huge negative number."""
        return max(0, int(self._capture.get(self._cv2.CAP_PROP_FRAME_COUNT)))

    def packets(self) -> Iterator[tuple[float, bool]]:
        """Yields the time of each packet that is not damaged, and whether it is a key frame."""
        cv2 = self._cv2
        packets = cv2.VideoCapture(self._path, cv2.CAP_FFMPEG, [cv2.CAP_PROP_FORMAT, -1])
        while self._advance(packets, 0):
            is_key = bool(packets.get(cv2.CAP_PROP_LRF_HAS_KEY_FRAME))
            yield packets.get(cv2.CAP_PROP_POS_MSEC), is_key

    def grab(self, packets_left: int = 0) -> "float | None":
        """Decodes the next frame and returns its time, or None at the end."""
        is_read = self._advance(self._capture, packets_left)
        return self._capture.get(self._cv2.CAP_PROP_POS_MSEC) if is_read else None

    def image(self, spare: Any = None) -> Any:
        """May overwrite a `spare` one. Getting new memory from the system takes a tenth of the time."""
        return self._capture.retrieve(None if spare is None else spare[..., ::-1])[1][..., ::-1]

    def seek(self, time: float, margin: int) -> None:
        estimate = round(time / 1000 * self._capture.get(self._cv2.CAP_PROP_FPS))
        self._capture.set(self._cv2.CAP_PROP_POS_FRAMES, max(0, estimate - margin))

    def take_failure(self) -> bool:
        """Returns whether a packet has failed to decode since the last call."""
        has_failed, self._has_failed = self._has_failed, False
        return has_failed

    def take_complaint(self) -> bool:
        return self._complaints.take()

    def _advance(self, capture: Any, packets_left: int) -> bool:
        for failures in range(DAMAGED_MAX + packets_left):
            if capture.grab():
                if failures > 0:
                    self._has_failed = True
                    retire_process(DAMAGED)
                return True
        return False


class PyAvDecoder:
    """Decodes what OpenCV cannot, such as AV1."""

    def __init__(self, path: str, by_index: bool = False, threads: int = 0) -> None:
        import av

        self._av = av
        self._container = av.open(path, container_options={"fflags": format_flags(by_index)})
        self._stream = self._container.streams.video[0]
        self._stream.thread_type, self._stream.thread_count = "AUTO", threads
        self._tick, self._origin = (
            float(self._stream.time_base * 1000),
            self._stream.start_time or 0,
        )
        self._frames = self._decode()
        self._frame: Any = None
        self._has_failed = False

    def grab(self, packets_left: int = 0) -> "float | None":
        self._frame = next(self._frames, None)
        if self._frame is None:
            return None
        return float((self._frame.pts or 0) - self._origin) * self._tick

    def image(self, spare: Any = None) -> Any:
        return self._frame.to_ndarray(format="rgb24")

    def seek(self, time: float, margin: int) -> None:
        earlier = time - margin * 1000 / float(self._stream.guessed_rate or 1)
        goal = self._origin + max(0, round(earlier / self._tick))
        self._container.seek(goal, stream=self._stream)
        self._frames = self._decode()

    def take_failure(self) -> bool:
        has_failed, self._has_failed = self._has_failed, False
        return has_failed

    def take_complaint(self) -> bool:
        return self._frame is not None and bool(self._frame.is_corrupt)

    def _decode(self) -> Iterator[Any]:
        for packet in self._container.demux(self._stream):
            try:
                yield from packet.decode()
            except self._av.error.FFmpegError:
                self._has_failed = True
                retire_process(DAMAGED)
