"""Lists the packets of a video, and finds those whose pictures are lost.

A picture is coded as a change of others. A damaged packet therefore spoils all pictures up to the next
key frame, although they decode: they show a mix of their own moment and an earlier one.
"""

import bisect
import contextlib
import itertools
import math
import re
import statistics
from array import array
from collections.abc import Iterator
from importlib.util import find_spec
from typing import Any

from ..upstream.availability import release_of
from .container_damage import Structure, check_structure
from .video_decoders import (
    DELAYED_MAX,
    OpenCvDecoder,
    can_follow_index,
    decodes_to_corner,
    format_flags,
    pyav_errors,
)

# Each packet of these codecs is one picture. Older codecs also have packets without one.
NAL_CODECS = ("h264", "hevc")
# These escape their data, so that a picture never contains `ZEROS`. A disk's unreadable sectors do.
ESCAPED_CODECS = (*NAL_CODECS, "mpeg4")
ZEROS = bytes(16)
START_CODE = b"\0\0\1"
# The header of an AVI chunk or a Matroska block, which comes before the offset of its packet.
HEADER_BYTES_MAX = 12
# The most gaps that a cut leaves among the last pictures, if they are stored in four layers.
REORDERED_STEPS = 4
# These decoders neither mark a picture as damaged nor fail, unless they are told to.
LENIENT_CODECS = ("hevc", "mjpeg")
# What FFmpeg logs if a check of a lossless picture fails. It then repeats a part of the one before.
FAILED_CHECK = re.compile("CRC mismatch|bytestream end mismatch|slice pointer chain broken")
# A container may round times to a millisecond.
ROUNDING_S = 0.002
# The longest that the last packet of a sound, with its delay, is taken to last.
OTHER_PACKET_S = 0.5
JPEG_END = b"\xff\xd9"
# If this share of JPEG pictures runs out of data before its end marker, the camera writes them so. In
# fewer, that is a sign of changed bytes, which shift all later blocks. Lower: such damage goes unnoticed.
SHORT_SHARE_MIN = 0.25


def has_hole(data: bytes, has_lengths: bool) -> bool:
    """A packet consists of units, which follow their length or a start code. Zeros may pad each."""
    if ZEROS not in data:
        return False
    units, at = [], 0
    while has_lengths and (size := int.from_bytes(data[at : at + 4], "big")):
        units.append(data[at + 4 : at + 4 + size])
        at += 4 + size
    units += [data[at:]] if has_lengths else data.split(START_CODE)
    return not any(data) or any(ZEROS in unit.rstrip(b"\0") for unit in units)


def has_sound_start(data: bytes) -> bool:
    """Most packets start with a unit's length, a start code, or the marker of a JPEG picture."""
    return int.from_bytes(data[:4], "big") < max(len(data), 2**9) or data.startswith(b"\xff\xd8")


@contextlib.contextmanager
def demuxing(path: str, flags: str) -> Iterator[tuple[Any, Iterator[Any]]]:
    """Yields the video stream and its packets.

    Raises OSError if the disk fails. FFmpeg has the same error for a damaged file, so Python reads it.
    """
    import av

    def packets(container: Any) -> Iterator[Any]:
        with contextlib.suppress(av.error.FFmpegError):
            yield from (packet for packet in container.demux(video=0) if packet.size > 0)

    options: dict[str, Any] = {"container_options": {"fflags": flags}}
    # Earlier releases refuse a video whose title is not in UTF-8.
    if release_of(av.__version__) < [19]:
        options["metadata_errors"] = "ignore"
    with open(path, "rb") as file, av.open(file, **options) as container:
        yield container.streams.video[0], packets(container)


class Packets:
    """The first packets of a video. A packet is known by its place in the order of decoding."""

    def __init__(self, path: str, by_index: bool = False) -> None:
        self.path, self.by_index = path, by_index
        # Empty if PyAV has not listed the packets.
        self.codec = ""
        # FFmpeg's first name for the file's format.
        self.container = ""
        # In milliseconds, as OpenCV gives them.
        self.times: list[float] = []
        self.keys: list[int] = []
        self._offsets = array("q")
        # An edit list hides these.
        self.hidden: set[int] = set()
        # If the file is cut off, the pictures after this time cannot be counted.
        self.end_ms = math.inf
        self.damaged: set[int] = set()
        # Whether the times are those at which the pictures are shown. An AVI file has none for a
        # codec that reorders its pictures, and neither has a raw stream that was wrapped.
        self.has_own_times = False
        self.structure = Structure()
        # Set if an unknown number of packets is missing before this one.
        self.gap_at: int | None = None

    def scan(self, count: "int | None") -> None:
        offsets, is_partial, stamp, data = self._offsets, False, 0, b""
        with demuxing(self.path, format_flags(self.by_index)) as (stream, packets):
            container, stated = stream.container.format.name, stream.frames
            context, tick = stream.codec_context, float(stream.time_base * 1000)
            self.container = container.split(",")[0]
            self.codec, origin = context.name, stream.start_time or 0
            has_lengths = self.codec in NAL_CODECS and (context.extradata or b"")[:1] == b"\1"
            self.has_own_times = not context.has_b_frames
            for index, packet in enumerate(itertools.islice(packets, count)):
                stamp = packet.dts if container == "avi" or packet.pts is None else packet.pts
                self.times.append(((stamp or 0) - origin) * tick)
                self.has_own_times |= stamp != packet.dts
                offsets.append(packet.pos or 0)
                is_partial = packet.is_corrupt
                if packet.is_keyframe:
                    self.keys.append(index)
                if packet.is_discard:
                    self.hidden.add(index)
                if self.codec in ESCAPED_CODECS:
                    before, data = data, bytes(packet)
                    if has_hole(data, has_lengths):
                        self._add_damaged(index, data, before)
        if self.keys[:1] != [0] and self._is_first_marked_as_key():
            self.keys.insert(0, 0)
        is_whole = len(offsets) != count
        self.structure = check_structure(self.path, None if is_whole else offsets[-1])
        break_at = self.structure.break_at
        if break_at is None or (self.by_index and stamp + 1 == stated):
            return
        later = bisect.bisect(offsets, break_at + HEADER_BYTES_MAX)
        # The index of an MP4 file gives each packet its place, whatever else is broken.
        if self.structure.has_later_fragments or (later < len(offsets) and "mp4" not in container):
            self.gap_at = later
        elif is_whole:
            self._find_end(is_partial)

    def scan_with_opencv(self, count: int) -> None:
        decoder = OpenCvDecoder(self.path)
        for time, is_key in itertools.islice(decoder.packets(), count):
            if decoder.take_failure() and self.gap_at is None:
                self.gap_at = len(self.times)
            self.keys += [len(self.times)] * is_key
            self.times.append(time)
        self.structure = check_structure(self.path, None)
        if self.structure.is_short and len(self.times) < count:
            self._find_end(is_partial=False)
        is_broken = self.structure.break_at is not None and not self.structure.is_short
        if is_broken and len(self.times) not in (count, decoder.claimed_frames()):
            self.gap_at = 0

    def _add_damaged(self, index: int, data: bytes, before: bytes) -> None:
        """The damage may start in the end of the packet before, which a decoder need not notice."""
        self.damaged.add(index)
        if before and (
            before[-1] == 0 if data.startswith(ZEROS[:5]) else not has_sound_start(data)
        ):
            self.damaged.add(index - 1)

    def _is_first_marked_as_key(self) -> bool:
        """FFmpeg's parser takes the mark from a damaged key frame, as if the video began later."""
        with demuxing(self.path, "+noparse") as (_stream, packets):
            return any(packet.is_keyframe for packet in itertools.islice(packets, 1))

    def _find_end(self, is_partial: bool) -> None:
        """A picture is stored before those that lead up to it, and a cut may have taken these."""
        if is_partial:
            self.times.pop()
            self.damaged.discard(len(self.times))
            self.keys = [key for key in self.keys if key < len(self.times)]
        stored = self.times[-2 * DELAYED_MAX :]
        if not self.has_own_times and (is_partial or self.structure.is_cut):
            self.end_ms = min(stored[-REORDERED_STEPS:], default=math.inf)
        elif (last := sorted(stored)) != stored:
            steps = [(time, later - time) for time, later in zip(last, last[1:])]
            usual = statistics.median(step for _, step in steps)
            gaps = (time for time, step in steps[-REORDERED_STEPS:] if step > 1.5 * usual)
            self.end_ms = next(gaps, math.inf)

    def reach_end(self) -> bool:
        """Returns whether the pictures, or another stream, last as long as the header says."""
        if not self.codec:
            return False
        import av

        times = sorted(self.times)
        # A picture lasts until the next, so the last may be as long as any.
        lasting_s = max((later - time for time, later in zip(times, times[1:])), default=0) / 1000
        with demuxing(self.path, format_flags(self.by_index)) as (stream, _packets):
            container = stream.container
            end_s = (container.duration or math.inf) / av.time_base - lasting_s - ROUNDING_S
            if times[-1] / 1000 >= end_s:
                return True
            with contextlib.suppress(av.error.FFmpegError):
                others = (
                    one for one in container.demux() if one.stream.index != stream.index and one.pts
                )
                return any(one.pts * one.time_base >= end_s - OTHER_PACKET_S for one in others)
        return False

    def spoiled(self) -> set[int]:
        """Returns the damaged packets, and those that may refer to them."""
        spoiled: set[int] = set()
        keys, key = [*(key for key in self.keys if key not in self.damaged), len(self.times)], 0
        for first in sorted(self.damaged):
            if first >= key:
                key = keys[bisect.bisect(keys, first)]
                # In an open group, the pictures just before a key frame are stored after it.
                following = range(key + 1, min(key + 1 + DELAYED_MAX, len(self.times)))
                spoiled.update(at for at in following if self.times[at] < self.times[key])
                spoiled.update(range(first, key))
        return spoiled

    def inspect(self, start_ms: float, stop_ms: float) -> tuple[list[int], list[int]]:
        """Decodes the packets for these times, and adds to `damaged`.

        Returns the packets that give a picture, in the order of display, and those that give none.
        """
        import av

        keys = [key for key in self.keys if self.times[key] <= start_ms] or self.keys[:1] or [0]
        first = keys[-1]
        stop = 1 + max(at for at, time in enumerate(self.times) if time <= stop_ms or at == first)
        # The pictures that are shown before the key frame need the group before it.
        wanted = {at for at in range(first, stop) if self.times[at] >= self.times[first]}
        shown: list[int] = []
        short: list[int] = []
        with self._demuxing_from(first) as (stream, packets), pyav_errors() as errors:
            decoder = stream.codec_context
            size = stream.width, stream.height
            # With threads, an error is reported for a later packet.
            decoder.thread_count = 1
            decoder.options = {"err_detect": "explode"} if self.codec in LENIENT_CODECS else {}

            def take(frames: list[Any]) -> None:
                shown.extend(frame.pts for frame in frames)
                self.damaged.update(frame.pts for frame in frames if frame.is_corrupt)

            before = b""
            for index, packet in zip(range(first, stop), packets):
                packet.pts, data = index, bytes(packet)
                try:
                    take(decoder.decode(packet) if index in wanted else [])
                except av.error.FFmpegError:
                    if self.codec == "mjpeg" and decodes_to_corner(data, *size):
                        shown.append(index)
                        short += [index] * data.rstrip(b"\0").endswith(JPEG_END)
                    else:
                        self._add_damaged(index, data, before)
                if any(FAILED_CHECK.search(text) for _, _, text in errors):
                    self.damaged.add(index)
                errors.clear()
                before = data
            with contextlib.suppress(av.error.FFmpegError):
                take(decoder.decode(None))
        if len(short) < SHORT_SHARE_MIN * len(wanted):
            self.damaged.update(short)
        return shown, sorted(wanted - self.hidden - {*shown})

    @contextlib.contextmanager
    def _demuxing_from(self, first: int) -> Iterator[tuple[Any, Iterator[Any]]]:
        """Like `demuxing`, from the key frame `first` on. Seeks to it if its offset identifies it."""
        import av

        flags, offset = format_flags(self.by_index), self._offsets[first]
        if first > 0 and not self.by_index and self._offsets.count(offset) == 1:
            with demuxing(self.path, flags) as (stream, packets):
                ticks = round(self.times[first] / 1000 / stream.time_base)
                with contextlib.suppress(av.error.FFmpegError):
                    stream.container.seek((stream.start_time or 0) + ticks, stream=stream)
                key = next((one for one in packets if (one.pos or 0) >= offset), None)
                if key is not None and key.pos == offset:
                    yield stream, itertools.chain([key], packets)
                    return
        with demuxing(self.path, flags) as (stream, packets):
            yield stream, itertools.islice(packets, first, None)


def list_packets(path: str, count: int) -> Packets:
    """Lists up to `count` packets. Only PyAV lists those that are damaged."""
    if find_spec("av") is not None:
        import av

        # Only OpenCV reads it, or this PyAV lacks the flags.
        with contextlib.suppress(av.error.FFmpegError, AttributeError):
            packets = Packets(path)
            packets.scan(count)
            if packets.gap_at is None or not can_follow_index(path):
                return packets
            indexed = Packets(path, by_index=True)
            indexed.scan(None)
            return indexed if indexed.gap_at is None else packets
    packets = Packets(path)
    packets.scan_with_opencv(count)
    return packets
