"""Reads a video so that frame N is always its Nth picture, wherever the reading starts.

sleap-io seeks by time, and lands on another frame without an error if frames were dropped. It also
takes the length from the header, which counts gaps and sound. Here a frame is found by the
timestamps of the video's packets, or else by decoding from the start.

A frame whose picture is damaged keeps its number, and is _lost_. That needs the timestamps: without
them, the frames after the damage have no known number.
"""

import bisect
import functools
import itertools
import math
import os
import sys
import threading
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from ..stage.program_state import PROCESS
from ..upstream.availability import fits, require_names
from ..upstream.patching import Function, intercept, once_per_program, patch
from .video_decoders import DELAYED_MAX, HEARS_COMPLAINTS, OpenCvDecoder, PyAvDecoder
from .video_packets import NAL_CODECS, Packets, list_packets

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
# The frames that are inspected after a decoder's first complaint, which may be harmless. Each further
# inspection takes four times as many.
INSPECTED_FRAMES_MIN = 64


class UnknownPlace(Exception):
    """Damage has made the numbers of the requested frames unknown."""


class ExactVideo:
    """The frames of one video before `stop`."""

    def __init__(self, path: str, probe: Any, first_time: float, claimed: int) -> None:
        """`probe` is a decoder that has read the first frame."""
        self.path, self._kind = path, type(probe)
        self._probe, self._first_time = probe, first_time
        # The number of frames according to the header.
        self.claimed = claimed
        self.stop = self._wanted_stop = LAST_FRAME + 1
        self.packets = Packets(path)
        self.lost: set[int] = set()
        # Set if reading has added to `lost` or lowered `stop`. A prediction must then start again.
        self.has_changed = False
        # The time and image of these frames are kept once they are read. sleap-io often reads 0.
        self.kept: dict[int, Any] = {0: None}
        self.notes: list[str] = []
        self.on_decoded: Callable[[int, Any], None] = lambda _frame, _image: None
        self._times: list[float] = []
        self._key_times: list[float] = []
        # Whether a picture's time gives its number. Otherwise the pictures are counted.
        self._is_timed = False
        self.is_watched = False
        self._has_troubled_start = False
        self._inspected = range(0)
        self._last: tuple[int, Any] = (-1, None)
        # sleap-nn reads on several threads.
        self._lock = threading.Lock()
        self._opened: Any = None
        # The decoder holds the frame before `_position`, which has this time.
        self._position, self._time = 0, 0.0

    @property
    def _decoder(self) -> Any:
        self._opened = self._opened or self._kind(self.path, self.packets.by_index)
        return self._opened

    @property
    def has_times(self) -> bool:
        """Whether `limit` has found a distinct time for each frame."""
        return bool(self._times)

    @property
    def is_complete(self) -> bool:
        """Whether the frames that the header counts beyond `stop` are only gaps in time."""
        packets = self.packets
        decodable = len(packets.times) - len(packets.hidden) - DELAYED_MAX
        return self.stop >= decodable and not packets.structure.is_cut and packets.reach_end()

    def limit(self, stop: int) -> None:
        """Sets `stop`, or the end of the video if that comes first."""
        self._wanted_stop = stop
        packets = self.packets = list_packets(self.path, stop + EXTRA_PACKETS)
        count = len(packets.times)
        # Reading past the end is slow, and needless if the header and the packets agree on it.
        end = count if count == self.claimed > 0 else LAST_FRAME + 1
        decoded = self._decode_start(min(end, NEAR_FRAMES))
        self._find_times(decoded)
        is_whole = count < stop + EXTRA_PACKETS
        if self._is_timed:
            self.stop = min(stop, len(self._times))
            self._add_lost(packets.spoiled())
            is_trusted = packets.codec in NAL_CODECS and count <= TRUSTED_FRAMES_MAX
            if is_whole and not is_trusted and len(decoded) < self.stop:
                self._decode(self.stop - 1)
            return
        if packets.end_ms < math.inf:
            stop = min(stop, sum(time <= packets.end_ms for time in packets.times))
        # Without usable times, counting means decoding everything. That needs a reason. Unordered
        # times are one: FFmpeg gives them to a raw stream with B-frames, and hides its first packets.
        is_plausible = (
            not (self._times or packets.hidden) and count == end and decoded == sorted(decoded)
        )
        if not is_whole or is_plausible or len(decoded) >= min(stop, end):
            self.stop = min(stop, count)
            return
        self._move_to(max(0, min(stop, len(self._times)) - NEAR_FRAMES))
        self._decode_to(min(stop, end))
        self.stop = self._position

    def watch(self, first: int) -> None:
        """Makes sure that no damaged picture is read from `first` on."""
        self.is_watched = True
        self.require_places()
        ahead = [frame for frame in self.lost if frame >= first]
        if self._has_troubled_start and not self._is_timed:
            self._inspect(0)
        elif ahead:
            self._inspect(max(first, min(ahead) - DELAYED_MAX))

    def require_places(self) -> None:
        """Raises `UnknownPlace` if a watched video has damage after which frames cannot be counted."""
        packets = self.packets
        breaks = [] if packets.gap_at is None else [packets.gap_at]
        breaks += [] if self._is_timed else packets.damaged
        if breaks and self.is_watched:
            # Frames are stored in another order than they are shown.
            known = max(0, min(breaks) - DELAYED_MAX - len(packets.hidden))
            if known < self._wanted_stop:
                raise UnknownPlace(describe_unknown_place(self.path, min(breaks), known))

    def read(self, frame: int) -> Any:
        """Returns a frame's image, or None if it is lost or the video ends before it."""
        with self._lock:
            if frame in self.lost:
                return None
            if self.kept.get(frame) is not None:
                return self.kept[frame][1]
            if frame != self._last[0]:
                if not self._decode(frame):
                    return None
                self._last = (frame, self._decoder.image())
                self.on_decoded(*self._last)
                if frame in self.kept:
                    self.kept[frame] = (self._time, self._last[1])
            return self._last[1]

    def time_of(self, frame: int) -> "float | None":
        """Returns a frame's time, or None if the video ends before it."""
        if self._is_timed:
            return self._times[frame] if frame < len(self._times) else None
        self._move_to(frame)
        return self._time if self._decode_to(frame + 1) else None

    def note(self, text: str) -> None:
        self.notes.append(text)
        print(FRAME_NOTE, text, file=sys.stderr, flush=True)

    def _decode_start(self, count: int) -> list[float]:
        """Returns the times of the first frames that decode."""
        is_probed = self._probe is not None and not self.packets.by_index
        probe, start = (self._probe, [self._first_time]) if is_probed else (self._decoder, [])
        start += itertools.islice(iter(probe.grab, None), count - len(start))
        self._has_troubled_start = probe.take_failure() | probe.take_complaint()
        self._probe = None
        self._rewind()
        return [time for time in start if time < self.packets.end_ms + SAME_MS]

    def _find_times(self, decoded: list[float]) -> None:
        """Takes the packets' times as those of the frames, if the first frames confirm that."""
        packets = self.packets
        self._key_times = sorted(packets.times[key] for key in packets.keys)
        shown = sorted(
            time
            for at, time in enumerate(packets.times)
            if at not in packets.hidden and time <= packets.end_ms
        )
        # In AVI, a frame may have the time of a later packet. Those before a key frame give none.
        first = min(decoded[:1], default=0.0)
        may_lack_frames = self._has_troubled_start and packets.has_own_times
        if may_lack_frames:
            first = min([first, *self._key_times[:1]])
        self._times = [time for time in shown if time > first - SAME_MS]
        numbers = [self._number_at(time) for time in decoded]
        is_confirmed = numbers == list(range(len(numbers))) or (
            may_lack_frames and None not in numbers
        )
        if not is_confirmed or len(set(self._times)) < len(self._times):
            self._times = []
        self._is_timed = self.has_times and packets.has_own_times

    def _number_at(self, time: float) -> "int | None":
        at = bisect.bisect(self._times, time - SAME_MS)
        return at if at < len(self._times) and self._times[at] < time + SAME_MS else None

    def _add_lost(self, packets: Iterable[int]) -> None:
        numbers = {self._number_at(self.packets.times[at]) for at in packets}
        lost = {frame for frame in numbers if frame is not None and frame < self.stop}
        self.has_changed |= not lost <= self.lost
        self.lost |= lost

    def _inspect(self, frame: int) -> None:
        """Finds the lost frames from `frame` on. Looks further than near it only if there are some."""
        if (
            frame in self._inspected
            and min(frame + 2 * DELAYED_MAX, self.stop - 1) in self._inspected
        ):
            return
        packets = self.packets
        times = self._times if self._is_timed else sorted(packets.times)
        reach = max(INSPECTED_FRAMES_MIN, 4 * len(self._inspected))
        for stop in min(frame + reach, self.stop), self.stop:
            start_ms, stop_ms = (times[min(at, len(times) - 1)] for at in (frame, stop - 1))
            shown, missing = packets.inspect(start_ms, stop_ms)
            self._inspected = range(frame, stop)
            spoiled = packets.spoiled()
            order = [packets.times[at] for at in shown if at not in spoiled]
            if self._is_timed and order != sorted(order):
                self._count_instead()
            self.require_places()
            if not self._is_timed:
                return
            # After a seek, some videos give no picture until they have renewed all its parts.
            self._add_lost([*spoiled, *(at for at in missing if shown and at > shown[0])])
            if not self.lost or stop == self.stop:
                return

    def _count_instead(self) -> None:
        self._is_timed, self._times = False, []
        self._rewind()

    def _decode(self, frame: int) -> bool:
        """Returns whether the decoder now holds a sound picture of that frame."""
        self._move_to(frame)
        is_reached = self._decode_to(frame + 1)
        decoder = self._decoder
        has_failed = decoder.take_failure()
        has_complained = decoder.take_complaint() or not HEARS_COMPLAINTS
        is_at_cut = self.packets.structure.is_cut and frame + 2 * DELAYED_MAX >= self.stop
        # Only PyAV tells which packets are damaged, and its AV1 decoder names later ones.
        if has_failed and not is_at_cut and (self._kind is PyAvDecoder or not self.packets.codec):
            self.packets.gap_at = min(frame, self._position)
            self.require_places()
        elif (
            self.packets.codec
            and frame < self.stop
            and (not is_reached or (self.is_watched and (has_failed or has_complained)))
        ):
            was_timed = self._is_timed
            self._inspect(frame)
            if self._is_timed and not is_reached and self.lost:
                # After damage, OpenCV may drop other pictures than PyAV.
                self.has_changed |= frame not in self.lost
                self.lost.add(frame)
            elif was_timed and not (is_reached and self._is_timed):
                self._count_instead()
                return self._decode(frame)
        if not is_reached and not self._is_timed and self._position < self.stop:
            self.stop, self.has_changed = self._position, True
        return is_reached and frame not in self.lost

    def _rewind(self) -> None:
        self._opened, self._position = None, 0

    def _grab(self) -> bool:
        """Decodes the next frame, and returns whether there is one."""
        left = len(self._times) - self._position if self._is_timed else 0
        if (time := self._decoder.grab(left)) is None:
            return False
        self._time = time
        if not self._is_timed:
            self._position += 1
        elif (number := self._number_at(time)) is not None:
            self._position = number + 1
        return True

    def _decode_to(self, position: int) -> bool:
        while self._position < position and self._grab():
            pass
        return self._position == position

    def _move_to(self, frame: int) -> None:
        """Makes the decoder hold `frame`, or one before it."""
        known = min(frame, len(self._times))
        if frame >= self._position and not self._is_seek_shorter(known):
            return
        if known <= NEAR_FRAMES or not self._seek_before(known):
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

    def _seek_before(self, frame: int) -> bool:
        time = self._times[frame - 1]
        for margin in SEEK_MARGINS:
            self._decoder.seek(time, margin)
            if self._is_timed:
                self._position = 0
                if self._grab() and 0 < self._position <= frame + 1:
                    return True
                continue
            for reached in iter(self._decoder.grab, None):
                if abs(reached - time) < SAME_MS:
                    self._position = frame
                    return True
                if reached > time:
                    break
        return False


def describe_unknown_place(path: str, near: int, known: int) -> str:
    part = f"track the frames before the damage with --frames 0-{known - 1}, or " * (known > 0)
    return (
        f"{os.path.basename(path)} is damaged near frame {near}, and the file does not tell the "
        f"numbers of the later frames. Restore it from a backup, or {part}encode it again with "
        "`ffmpeg -i VIDEO -fps_mode passthrough -enc_time_base 1/90000 NEW.mp4`, which numbers the "
        "remaining frames anew."
    )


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
    except Exception as error:
        # A whole package may be absent. If a name has moved within one, sleap-nn would miscount.
        is_absent = isinstance(error, ModuleNotFoundError) and "." not in (error.name or "")
        if isinstance(error, (ImportError, AttributeError, TypeError)) and not is_absent:
            raise
    return None


def read_frames_with(read: Function) -> None:
    """`read` gets the function that it replaces, a `MediaVideo` and a frame's number."""
    intercept("sleap_io.io.video_reading:MediaVideo._read_frame")(read)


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
        # sleap-io takes the size from frame 0. No prediction asks for a frame that is lost.
        if frame == 0:
            frame = next(one for one in itertools.count() if one not in video.lost)
        image = video.read(int(frame))
        if image is None or (video.has_changed and video.is_watched):
            raise IndexError(f"Failed to read frame index {frame}.")
        if comparisons > 0 and frame > previous + 1 and not video.lost:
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

    read_frames_with(lambda _plain, backend, frame: read_frame(backend, frame))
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
