"""Moves a decoder to the Nth picture of a video: by the times of its packets, or else by counting."""

import bisect
import copy
from typing import Any

from .video_packets import Packets

# Decoded frames whose times must be those of the packets. Shorter jumps are decoded, too.
NEAR_FRAMES = 16
# Times that differ by less belong to one frame.
SAME_MS = 1e-3
# How many frames before the wanted one a seek aims, in each attempt.
SEEK_MARGINS = (2, 64, 1_024)


class FrameCursor:
    def __init__(self, packets: Packets, kind: type) -> None:
        """`kind` is the class of the decoder."""
        self.packets, self.kind = packets, kind
        # The time of each frame. It is empty unless each has one of its own.
        self.times: list[float] = []
        self._key_times: list[float] = []
        # Whether a picture's time gives its number. Otherwise the pictures are counted.
        self.is_timed = False
        self._opened: Any = None
        # Those of its decoder. 0 stands for all cores.
        self.threads = 0
        # The decoder holds the frame before `position`, which has this time.
        self.position, self.time = 0, 0.0

    @property
    def decoder(self) -> Any:
        packets = self.packets
        self._opened = self._opened or self.kind(packets.path, packets.by_index, self.threads)
        return self._opened

    def twin(self, threads: int) -> "FrameCursor":
        """Returns a cursor at the start of the same video, with a decoder of its own."""
        twin = copy.copy(self)
        twin.threads = threads
        twin.rewind()
        return twin

    def key_frames(self) -> list[int]:
        return [frame for frame in map(self.number_at, self._key_times) if frame is not None]

    def find_times(self, decoded: list[float], has_troubled_start: bool) -> None:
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
        may_lack_frames = has_troubled_start and packets.has_own_times
        if may_lack_frames:
            first = min([first, *self._key_times[:1]])
        self.times = [time for time in shown if time > first - SAME_MS]
        numbers = [self.number_at(time) for time in decoded]
        is_confirmed = numbers == list(range(len(numbers))) or (
            may_lack_frames and None not in numbers
        )
        if not is_confirmed or len(set(self.times)) < len(self.times):
            self.times = []
        self.is_timed = bool(self.times) and packets.has_own_times

    def number_at(self, time: float) -> "int | None":
        at = bisect.bisect(self.times, time - SAME_MS)
        return at if at < len(self.times) and self.times[at] < time + SAME_MS else None

    def count_instead(self) -> None:
        self.is_timed, self.times = False, []
        self.rewind()

    def rewind(self) -> None:
        self._opened, self.position = None, 0

    def _grab(self) -> bool:
        """Decodes the next frame, and returns whether there is one."""
        left = len(self.times) - self.position if self.is_timed else 0
        if (time := self.decoder.grab(left)) is None:
            return False
        self.time = time
        if not self.is_timed:
            self.position += 1
        elif (number := self.number_at(time)) is not None:
            self.position = number + 1
        return True

    def decode_to(self, position: int) -> bool:
        while self.position < position and self._grab():
            pass
        return self.position == position

    def move_to(self, frame: int) -> None:
        """Makes the decoder hold `frame`, or one before it."""
        known = min(frame, len(self.times))
        if frame >= self.position and not self._is_seek_shorter(known):
            return
        if known <= NEAR_FRAMES or not self._seek_before(known):
            self.rewind()

    def _is_seek_shorter(self, frame: int) -> bool:
        """A seek decodes from the last key frame that is at least `NEAR_FRAMES` before its goal."""
        if frame - self.position <= NEAR_FRAMES:
            return False
        here, there = (
            bisect.bisect(self._key_times, self.times[at])
            for at in (self.position, frame - NEAR_FRAMES)
        )
        return there > here or not self._key_times

    def _seek_before(self, frame: int) -> bool:
        time = self.times[frame - 1]
        for margin in SEEK_MARGINS:
            self.decoder.seek(time, margin)
            if self.is_timed:
                self.position = 0
                if self._grab() and 0 < self.position <= frame + 1:
                    return True
                continue
            for reached in iter(self.decoder.grab, None):
                if abs(reached - time) < SAME_MS:
                    self.position = frame
                    return True
                if reached > time:
                    break
        return False
