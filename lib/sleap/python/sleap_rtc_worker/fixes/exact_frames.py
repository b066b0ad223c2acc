"""Reads a video so that frame N is always its Nth picture, wherever the reading starts.

sleap-io seeks by time, and lands on another frame without an error if frames were dropped. It also
takes the length from the header, which counts gaps and sound. Here `frame_cursor.py` finds a frame,
and `frame_damage.py` those that must not be read.
"""

import itertools
import math
import sys
import threading
from typing import Any

from .frame_cursor import NEAR_FRAMES, SAME_MS, FrameCursor
from .frame_damage import FrameDamage
from .video_decoders import DELAYED_MAX, HEARS_COMPLAINTS, OpenCvDecoder, PyAvDecoder
from .video_packets import NAL_CODECS, Packets, list_packets

# Clients print the lines that begin with this.
FRAME_NOTE = "Note on frames:"
# Stands for the end of any video.
LAST_FRAME = 2**31
# Packets beyond a frame that are read. They are stored in decoding order, and some are hidden.
EXTRA_PACKETS = 1_000
# The end of a longer video is always decoded in advance, which takes a few seconds. Higher: a
# prediction's progress counts frames that turn out to be lost.
TRUSTED_FRAMES_MAX = 10_000


def note_on_frames(text: str) -> None:
    print(FRAME_NOTE, text, file=sys.stderr, flush=True)


class ExactVideo:
    """The frames of one video before `stop`."""

    def __init__(self, path: str, probe: Any, first_time: float, claimed: int) -> None:
        """`probe` is a decoder that has read the first frame."""
        self.path, self._probe, self._first_time = path, probe, first_time
        # The number of frames according to the header.
        self.claimed = claimed
        self.stop = self.wanted_stop = LAST_FRAME + 1
        self._cursor = FrameCursor(Packets(path), type(probe))
        self._damage = FrameDamage(self._cursor)
        self._has_troubled_start = False
        self._last: tuple[int, Any] = (-1, None)
        # sleap-nn's own command reads on several threads.
        self._lock = threading.Lock()

    @property
    def packets(self) -> Packets:
        return self._cursor.packets

    @property
    def lost(self) -> set[int]:
        """The damaged frames that are known so far. Reading may add some, or lower `stop`."""
        return self._damage.lost

    @property
    def has_times(self) -> bool:
        """Whether `limit` has found a distinct time for each frame."""
        return bool(self._cursor.times)

    @property
    def is_complete(self) -> bool:
        """Whether the frames that the header counts beyond `stop` are only gaps in time."""
        packets = self.packets
        decodable = len(packets.times) - len(packets.hidden) - DELAYED_MAX
        return self.stop >= decodable and not packets.structure.is_cut and packets.reach_end()

    @property
    def sound_cursor(self) -> "FrameCursor | None":
        """Its cursor, if a picture's time gives its number and nothing so far suggests damage."""
        packets = self.packets
        is_doubted = (
            self._has_troubled_start
            or self.lost
            or packets.damaged
            or packets.by_index
            or packets.structure.break_at is not None
        )
        return self._cursor if self._cursor.is_timed and not is_doubted else None

    def limit(self, stop: int) -> None:
        """Sets `stop`, or the end of the video if that comes first."""
        self.wanted_stop, cursor = stop, self._cursor
        packets = cursor.packets = list_packets(self.path, stop + EXTRA_PACKETS)
        count = len(packets.times)
        # Reading past the end is slow, and needless if the header and the packets agree on it.
        end = count if count == self.claimed > 0 else LAST_FRAME + 1
        decoded = self._decode_start(min(end, NEAR_FRAMES))
        cursor.find_times(decoded, self._has_troubled_start)
        is_whole = count < stop + EXTRA_PACKETS
        if cursor.is_timed:
            self.stop = min(stop, len(cursor.times))
            self._damage.add_lost(packets.spoiled(), self.stop)
            is_trusted = packets.codec in NAL_CODECS and count <= TRUSTED_FRAMES_MAX
            if is_whole and not is_trusted and len(decoded) < self.stop:
                self._decode(self.stop - 1)
            return
        if packets.end_ms < math.inf:
            stop = min(stop, sum(time <= packets.end_ms for time in packets.times))
        # Without usable times, counting means decoding everything. That needs a reason. Unordered
        # times are one: FFmpeg gives them to a raw stream with B-frames, and hides its first packets.
        is_plausible = (
            not (cursor.times or packets.hidden) and count == end and decoded == sorted(decoded)
        )
        if not is_whole or is_plausible or len(decoded) >= min(stop, end):
            self.stop = min(stop, count)
            return
        cursor.move_to(max(0, min(stop, len(cursor.times)) - NEAR_FRAMES))
        cursor.decode_to(min(stop, end))
        self.stop = cursor.position

    def watch(self, first: int) -> None:
        """Makes sure that no damaged picture is read from `first` on."""
        self._damage.needed_stop = self.wanted_stop
        self.require_places()
        ahead = [frame for frame in self.lost if frame >= first]
        if self._has_troubled_start and not self._cursor.is_timed:
            self._damage.inspect(0, self.stop)
        elif ahead:
            self._damage.inspect(max(first, min(ahead) - DELAYED_MAX), self.stop)

    def require_places(self) -> None:
        """Raises `UnknownPlace` if a watched video has damage after which frames cannot be counted."""
        self._damage.require_places()

    def read(self, frame: int) -> Any:
        """Returns a frame's image, or None if it is lost or the video ends before it."""
        with self._lock:
            if frame in self.lost:
                return None
            if frame != self._last[0]:
                if not self._decode(frame):
                    return None
                self._last = (frame, self._cursor.decoder.image())
            return self._last[1]

    def time_of(self, frame: int) -> "float | None":
        """Returns a frame's time, or None if the video ends before it."""
        cursor = self._cursor
        if cursor.is_timed:
            return cursor.times[frame] if frame < len(cursor.times) else None
        if cursor.position != frame + 1:
            cursor.move_to(frame)
        return cursor.time if cursor.decode_to(frame + 1) else None

    def _decode_start(self, count: int) -> list[float]:
        """Returns the times of the first frames that decode."""
        is_probed = self._probe is not None and not self.packets.by_index
        probe, start = (
            (self._probe, [self._first_time]) if is_probed else (self._cursor.decoder, [])
        )
        start += itertools.islice(iter(probe.grab, None), count - len(start))
        self._has_troubled_start = probe.take_failure() | probe.take_complaint()
        self._probe = None
        self._cursor.rewind()
        return [time for time in start if time < self.packets.end_ms + SAME_MS]

    def _decode(self, frame: int) -> bool:
        """Returns whether the decoder now holds a sound picture of that frame."""
        cursor, packets = self._cursor, self.packets
        cursor.move_to(frame)
        is_reached = cursor.decode_to(frame + 1)
        has_failed = cursor.decoder.take_failure()
        has_complained = cursor.decoder.take_complaint() or not HEARS_COMPLAINTS
        is_suspect = self._damage.needed_stop > 0 and (has_failed or has_complained)
        is_at_cut = packets.structure.is_cut and frame + 2 * DELAYED_MAX >= self.stop
        # Only PyAV tells which packets are damaged, and its AV1 decoder names later ones.
        if has_failed and not is_at_cut and (cursor.kind is PyAvDecoder or not packets.codec):
            packets.gap_at = min(frame, cursor.position)
            self.require_places()
        elif packets.codec and frame < self.stop and (is_suspect or not is_reached):
            was_timed = cursor.is_timed
            self._damage.inspect(frame, self.stop)
            if cursor.is_timed and not is_reached and self.lost:
                # After damage, OpenCV may drop other pictures than PyAV.
                self.lost.add(frame)
            elif was_timed and not (is_reached and cursor.is_timed):
                cursor.count_instead()
                return self._decode(frame)
        if not is_reached and not cursor.is_timed:
            self.stop = min(self.stop, cursor.position)
        return is_reached and frame not in self.lost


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
