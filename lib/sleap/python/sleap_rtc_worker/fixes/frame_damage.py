"""Finds the frames of a video whose pictures are damaged.

Such a frame keeps its number, and is _lost_. That needs the timestamps: without them, the frames after
the damage have no known number.
"""

import os
from collections.abc import Iterable

from .frame_cursor import FrameCursor
from .video_decoders import DELAYED_MAX

# The frames that are inspected after a decoder's first complaint, which may be harmless. Each further
# inspection takes four times as many.
INSPECTED_FRAMES_MIN = 64


class UnknownPlace(Exception):
    """Damage has made the numbers of the requested frames unknown."""


class FrameDamage:
    def __init__(self, cursor: FrameCursor) -> None:
        self._cursor = cursor
        self.lost: set[int] = set()
        # The frames before this one must have known numbers. It is 0 unless the video is watched.
        self.needed_stop = 0
        self._inspected = range(0)

    def require_places(self) -> None:
        """Raises `UnknownPlace` if the needed frames cannot be counted because of damage."""
        packets = self._cursor.packets
        breaks = [] if packets.gap_at is None else [packets.gap_at]
        breaks += [] if self._cursor.is_timed else packets.damaged
        if breaks:
            # Frames are stored in another order than they are shown.
            known = max(0, min(breaks) - DELAYED_MAX - len(packets.hidden))
            if known < self.needed_stop:
                raise UnknownPlace(describe_unknown_place(packets.path, min(breaks), known))

    def add_lost(self, packets: Iterable[int], end: int) -> None:
        cursor = self._cursor
        numbers = {cursor.number_at(cursor.packets.times[at]) for at in packets}
        self.lost |= {frame for frame in numbers if frame is not None and frame < end}

    def inspect(self, frame: int, end: int) -> None:
        """Finds the lost frames from `frame` on. Looks as far as `end` only if there are some near it."""
        if frame in self._inspected and min(frame + 2 * DELAYED_MAX, end - 1) in self._inspected:
            return
        cursor, packets = self._cursor, self._cursor.packets
        times = cursor.times if cursor.is_timed else sorted(packets.times)
        reach = max(INSPECTED_FRAMES_MIN, 4 * len(self._inspected))
        for stop in min(frame + reach, end), end:
            start_ms, stop_ms = (times[min(at, len(times) - 1)] for at in (frame, stop - 1))
            shown, missing = packets.inspect(start_ms, stop_ms)
            self._inspected = range(frame, stop)
            spoiled = packets.spoiled()
            order = [packets.times[at] for at in shown if at not in spoiled]
            if cursor.is_timed and order != sorted(order):
                cursor.count_instead()
            self.require_places()
            if not cursor.is_timed:
                return
            # After a seek, some videos give no picture until they have renewed all its parts.
            self.add_lost([*spoiled, *(at for at in missing if shown and at > shown[0])], end)
            if not self.lost or stop == end:
                return


def describe_unknown_place(path: str, near: int, known: int) -> str:
    part = f"track the frames before the damage with --frames 0-{known - 1}, or " * (known > 0)
    return (
        f"{os.path.basename(path)} is damaged near frame {near}, and the file does not tell the "
        f"numbers of the later frames. Restore it from a backup, or {part}encode it again with "
        "`ffmpeg -i VIDEO -fps_mode passthrough -enc_time_base 1/90000 NEW.mp4`, which numbers the "
        "remaining frames anew."
    )
