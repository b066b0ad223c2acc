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
from collections.abc import Callable, Iterator, Sequence
from importlib.util import find_spec
from typing import Any

from ..stage.program_state import PROCESS, patch, retire_process
from .hdf5_axes import keep_hdf5_axes

# Clients print the lines that begin with this.
FRAME_NOTE = "Note on frames:"
# Stands for the end of any video.
LAST_FRAME = 2**31
# Packets beyond a frame that are read. They are stored in decoding order, and some are hidden.
EXTRA_PACKETS = 1_000
# Decoded frames whose times must be those of the packets. Shorter jumps are decoded, too.
NEAR_FRAMES = 16
# How many frames before the wanted one a seek aims, in each attempt.
SEEK_MARGINS = (2, 64, 1_024)
# OpenCV reports a damaged packet as it does the end. So many in a row count as the end.
DAMAGED_MAX = 256
# Jumps that are repeated with sleap-io, to see whether it would have read another frame.
COMPARED_JUMPS = 8
# The end of a longer video is always decoded in advance, which takes a few seconds. Higher: damage
# in the last frames causes a longer second prediction.
TRUSTED_FRAMES_MAX = 10_000
# A decoder may have corrupted the memory of its process.
DAMAGED = "the video is damaged"


class OpenCvDecoder:
    """Times are in milliseconds, here and in `PyAvDecoder`."""

    def __init__(self, path: str) -> None:
        import cv2

        self._cv2, self._path, self._capture = cv2, path, cv2.VideoCapture(path)

    def claimed_frames(self) -> int:
        return int(self._capture.get(self._cv2.CAP_PROP_FRAME_COUNT))

    def packet_times(self, key_times: list[float]) -> Iterator[float]:
        """Adds the times of key frames to `key_times`."""
        cv2 = self._cv2
        packets = cv2.VideoCapture(self._path, cv2.CAP_FFMPEG, [cv2.CAP_PROP_FORMAT, -1])
        while self._advance(packets):
            time = packets.get(cv2.CAP_PROP_POS_MSEC)
            if packets.get(cv2.CAP_PROP_LRF_HAS_KEY_FRAME):
                key_times.append(time)
            yield time

    def grab(self) -> "float | None":
        """Decodes the next frame and returns its time, or None at the end."""
        is_read = self._advance(self._capture)
        return self._capture.get(self._cv2.CAP_PROP_POS_MSEC) if is_read else None

    def image(self) -> Any:
        return self._capture.retrieve()[1][..., ::-1]

    def seek(self, time: float, margin: int) -> None:
        estimate = round(time / 1000 * self._capture.get(self._cv2.CAP_PROP_FPS))
        self._capture.set(self._cv2.CAP_PROP_POS_FRAMES, max(0, estimate - margin))

    @staticmethod
    def _advance(capture: Any) -> bool:
        for failures in range(DAMAGED_MAX):
            if capture.grab():
                if failures > 0:
                    retire_process(DAMAGED)
                return True
        return False


class PyAvDecoder:
    """Decodes what OpenCV cannot, such as AV1."""

    def __init__(self, path: str) -> None:
        import av

        self._av, self._path, self._container = av, path, av.open(path)
        self._stream = self._container.streams.video[0]
        self._stream.thread_type = "AUTO"
        self._tick = float(self._stream.time_base * 1000)
        self._frames = self._decode()
        self._frame: Any = None

    def packet_times(self, key_times: list[float]) -> Iterator[float]:
        with self._av.open(self._path) as container:
            for packet in container.demux(video=0):
                if packet.size > 0:
                    time = (packet.pts or 0) * self._tick
                    if packet.is_keyframe:
                        key_times.append(time)
                    yield time

    def grab(self) -> "float | None":
        self._frame = next(self._frames, None)
        return None if self._frame is None else float(self._frame.pts or 0) * self._tick

    def image(self) -> Any:
        return self._frame.to_ndarray(format="rgb24")

    def seek(self, time: float, margin: int) -> None:
        earlier = time - margin * 1000 / float(self._stream.guessed_rate or 1)
        self._container.seek(max(0, round(earlier / self._tick)), stream=self._stream)
        self._frames = self._decode()

    def _decode(self) -> Iterator[Any]:
        for packet in self._container.demux(self._stream):
            try:
                yield from packet.decode()
            except self._av.error.InvalidDataError:
                retire_process(DAMAGED)


def shows_every_packet(path: str) -> bool:
    """Returns whether each packet is known to be one whole frame, which no edit list hides."""
    if find_spec("av") is None:
        return False
    import av

    try:
        with av.open(path, metadata_errors="ignore") as container:
            # Older codecs have packets without a picture.
            if container.streams.video[0].codec_context.name not in ("h264", "hevc"):
                return False
            return not any(packet.is_discard or packet.is_corrupt for packet in container.demux(video=0))
    except (av.error.FFmpegError, AttributeError):
        # Only OpenCV reads it, or this PyAV lacks the flags.
        return False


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
        packets = sorted(itertools.islice(probe.packet_times(self._key_times), stop + EXTRA_PACKETS))
        self._key_times.sort()
        # Reading past the end is slow, and needless if the header and the packets agree on it.
        end = len(packets) if len(packets) == self.claimed > 0 else LAST_FRAME + 1
        decoded = [*start, *itertools.islice(iter(probe.grab, None), min(end, NEAR_FRAMES) - len(start))]
        # An edit list hides the first packets, and in AVI a frame has the time of a later packet.
        times = [time for time in packets if time >= decoded[0]]
        if times[: len(decoded)] == decoded and len(set(times)) == len(times):
            self._times = times
        # Without usable times, counting means decoding everything. That needs a reason. Unordered
        # times are one: FFmpeg gives them to a raw stream with B-frames, and hides its first packets.
        is_plausible = not self._times and len(packets) == self.claimed > 0 and decoded == sorted(decoded)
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
        here, there = (bisect.bisect(self._key_times, self._times[at]) for at in (self._position, frame - NEAR_FRAMES))
        return there > here or not self._key_times

    def _seek_past(self, time: float) -> bool:
        for margin in SEEK_MARGINS:
            self._decoder.seek(time, margin)
            for reached in iter(self._decoder.grab, None):
                if abs(reached - time) < 1e-3:
                    return True
                if reached > time:
                    break
        return False


def probe_codecs_once() -> None:
    """sleap-io opens a video for its codec whenever it builds an object for it."""
    from sleap_io.io import video_reading

    probe = getattr(video_reading, "_probe_video_codec", None)
    if probe is not None and not hasattr(probe, "cache_info"):
        patch(video_reading, _probe_video_codec=functools.cache(probe))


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

    read_one, read_many, count = (
        MediaVideo._read_frame,
        MediaVideo._read_frames,
        MediaVideo.num_frames,
    )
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

    def read_frames(backend: Any, frames: Sequence[int]) -> Any:
        if not is_ours(backend.filename):
            return read_many(backend, frames)
        return np.stack([read_frame(backend, frame) for frame in frames])

    def count_frames(backend: Any) -> Any:
        return video.stop if is_ours(backend.filename) else count.fget(backend)

    patch(MediaVideo, _read_frame=read_frame, _read_frames=read_frames)
    if video.stop > video.claimed:
        patch(MediaVideo, num_frames=property(count_frames))


def note_length(video: ExactVideo, wanted_stop: int) -> None:
    """Says so if the header is wrong about the frames before `wanted_stop`."""
    if video.stop < min(wanted_stop, video.claimed):
        video.note(
            f"The video has {video.stop} readable frames, but its header says {video.claimed}."
        )
    elif video.stop > video.claimed:
        video.note(f"The video continues after the {video.claimed} frames that its header says.")


def describe_every_video() -> None:
    """sleap-io saves a .seq video without its `backend`, and then cannot load the predictions."""
    try:
        from sleap_io.io import slp
        from sleap_io.io.slp import video_to_dict as plain
    except ImportError:
        return

    def describe(video: Any, *args: Any, **options: Any) -> Any:
        entry = plain(video, *args, **options)
        if "backend" not in entry:
            facts = {name: getattr(video, name) for name in ("shape", "grayscale", "fps")}
            kind = type(video.backend).__name__
            entry["backend"] = {"type": kind, "filename": entry["filename"], **facts}
        return entry

    patch(slp, video_to_dict=describe)


def run_sleap_nn(args: Sequence[str]) -> None:
    from sleap_nn.cli import cli

    describe_every_video()
    keep_hdf5_axes()
    sys.argv = ["sleap-nn", *args]
    try:
        cli()
    except SystemExit as end:
        if end.code:
            raise


def value_of(args: Sequence[str], option: str) -> "str | None":
    return args[args.index(option) + 1] if option in args else None


def parse_frames(text: str) -> Sequence[int]:
    first, dash, last = text.partition("-")
    return range(int(first), int(last) + 1) if dash else [int(one) for one in text.split(",")]


def with_frames(args: Sequence[str], frames: Sequence[int]) -> list[str]:
    is_range = isinstance(frames, range)
    text = f"{frames[0]}-{frames[-1]}" if is_range else ",".join(map(str, frames))
    at = args.index("--frames") if "--frames" in args else len(args)
    return [*args[:at], "--frames", text, *args[at + 2 :]]
