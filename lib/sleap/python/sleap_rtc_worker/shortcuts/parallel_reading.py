"""Reads a video with several decoders, each in its own stretch of frames.

1. The network gets the earliest batch that is ready. Only its small outputs wait for their turn, so
   memory does not depend on how far apart the key frames are.
2. The batches are those of a single reader.
3. A decoder also reads the frame after its stretch. That must equal the first picture of the next
   stretch, which shows that the seek has found the right picture, and decoded it whole.
4. These decoders do not judge damage. At the first sign of it they all end, and the caller continues
   from `position` with the reader that does.
"""

from __future__ import annotations

import collections
import contextlib
import math
import queue
import threading
import zlib
from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import numpy as np

from ..fixes.frame_cursor import NEAR_FRAMES, SEEK_MARGINS, FrameCursor
from ..fixes.video_decoders import HEARS_COMPLAINTS
from ..poses.arrays import Integers
from ..prediction.pictures import CountedPictures, Picture, group

# A stretch starts so far after a key frame. A seek to an earlier frame would start a key frame before.
SEEK_LEAD = NEAR_FRAMES + SEEK_MARGINS[0] + 2
# Lower: the frames that each seek decodes in vain count for more. Higher: a short video gets fewer
# decoders, and a stop discards more of the frames that were predicted out of turn.
STRETCH_FRAMES_MIN, STRETCH_FRAMES_MAX = 100, 500
# The batches of a decoder that wait for the network, with the one that it is reading.
BATCHES_EACH = 2
# For the pictures of all decoders.
MEMORY_BYTES = 3 * 2**29
# FFmpeg keeps about so many pictures for reference, counted in RGB.
KEPT_PICTURES = 8


class Doubt(Exception):
    """A picture may be damaged."""


def cut_stretches(missing: Integers, starts: Integers, length: int) -> list[Integers]:
    """Cuts at gaps, and at those of the `starts` that give a stretch at least `length` positions."""
    stretches = []
    for run in np.split(missing, np.flatnonzero(np.diff(missing) > 1) + 1):
        cuts = [run[0]]
        for start in starts[(starts > run[0]) & (starts <= run[-1])]:
            if start - cuts[-1] >= length:
                cuts.append(start)
        stretches += np.split(run, np.subtract(cuts[1:], run[0]).astype(int))
    return stretches


def digest_of(picture: Picture | None) -> int | None:
    if picture is None:
        return None
    pixels = picture.pixels
    return zlib.crc32(np.ascontiguousarray(pixels[..., :: -1 if pixels.strides[-1] < 0 else 1]))


class StretchDecoder:
    """Raises `Doubt` in place of judging damage."""

    def __init__(self, cursor: FrameCursor, size: int) -> None:
        self._cursor = cursor
        self._first_seek = min(cursor.key_frames()[1:], default=math.inf) + SEEK_LEAD
        # A batch, the frame that ends it, and the one after a stretch may still be in use.
        self._recent: collections.deque[Any] = collections.deque([None] * (size + 2))

    def read(self, frame: int) -> Any:
        cursor = self._cursor
        cursor.move_to(frame)
        # A seek that has failed goes back to the start, from where one decoder is the fastest.
        has_rewound = cursor.position <= 1 and frame >= self._first_seek
        if has_rewound or not cursor.decode_to(frame + 1):
            raise Doubt
        if cursor.decoder.take_failure() or cursor.decoder.take_complaint():
            raise Doubt
        self._recent.append(cursor.decoder.image(spare=self._recent.popleft()))
        return self._recent[-1]


class ParallelReading:
    def __init__(
        self, reader: CountedPictures, stretches: list[Integers], size: int, cursors: list[Any]
    ) -> None:
        self._reader, self._stretches, self._size, self._cursors = reader, stretches, size, cursors
        # The outputs of all earlier positions have been passed on.
        self.position = int(stretches[0][0])
        # By position: the digest of a stretch's first picture, and of the one after its last.
        self._firsts: dict[int, int | None] = {}
        self._nexts: dict[int, int | None] = {}
        self._readers: dict[int, CountedPictures] = {}
        self._has_ended = False

    def batches(self, as_batch: Callable[[list[Picture]], Any]) -> Generator[Any]:
        print(f"Video decoders: {len(self._cursors)}", flush=True)
        ready: queue.PriorityQueue[tuple[float, int, Any]] = queue.PriorityQueue()
        places = [threading.Semaphore(BATCHES_EACH - 1) for _ in self._cursors]
        stretches = iter(self._stretches)

        def decode(index: int, cursor: FrameCursor) -> None:
            decoder = StretchDecoder(cursor, self._size)
            try:
                for stretch in stretches:
                    for pictures in self._read(stretch, decoder):
                        ready.put((pictures[0].position, index, as_batch(pictures)))
                        places[index].acquire()
                        if self._has_ended:
                            return
            except BaseException:
                self._has_ended = True
                raise
            finally:
                cursor.rewind()
                ready.put((math.inf, index, None))

        with ThreadPoolExecutor(len(places)) as pool:
            decoders = [pool.submit(decode, *one) for one in enumerate(self._cursors)]
            try:
                running = len(decoders)
                while running > 0:
                    _, index, batch = ready.get()
                    places[index].release()
                    if batch is None:
                        running -= 1
                    elif not self._has_ended:
                        yield batch
            finally:
                self._has_ended = True
                for place in places:
                    place.release()
        for decoder in decoders:
            with contextlib.suppress(Doubt):
                decoder.result()

    def in_order(self, outputs: Generator[Any]) -> Generator[Any]:
        """Takes the outputs of `batches`."""
        waiting: dict[int, Any] = {}
        with contextlib.closing(outputs):
            for stretch in self._stretches:
                start = self.position = int(stretch[0])
                while self.position <= stretch[-1]:
                    while (frame := int(self._reader.frames[self.position])) not in waiting:
                        if (one := next(outputs, None)) is None:
                            return self._give_up("a picture may be damaged")
                        waiting[int(one.frame_indices[0])] = one
                    if self._nexts.get(start, self._firsts[start]) != self._firsts[start]:
                        return self._give_up("a seek gives another picture")
                    self.position += len(waiting[frame].frame_indices)
                    yield waiting.pop(frame)
                branch = self._readers.pop(start).surveyor
                if self._reader.surveyor and branch:
                    self._reader.surveyor.add(branch)

    def _give_up(self, reason: str) -> None:
        self._reader.continue_at(frame := int(self._reader.frames[self.position]))
        print(
            f"Checking for damage with one decoder from frame {frame}, because {reason}", flush=True
        )

    def _read(self, stretch: Integers, decoder: StretchDecoder) -> Generator[list[Picture]]:
        start, stop = int(stretch[0]), int(stretch[-1]) + 1
        reader = self._reader.reading_with(decoder.read)
        self._readers[start] = reader
        for pictures in group(reader, stretch, self._size):
            if pictures[0].position == start:
                self._firsts[start] = digest_of(pictures[0])
            if pictures[-1].position + 1 == stop < len(reader.frames):
                self._nexts[stop] = digest_of(reader.read(stop))
            yield pictures


def plan_reading(
    reader: CountedPictures, missing: Integers, size: int, cores: int
) -> ParallelReading | None:
    """Returns None if the reader itself is as fast, or if only that can read the frames."""
    frames = reader.frames
    is_long_range = (
        len(missing) >= 2 * STRETCH_FRAMES_MIN and frames[-1] - frames[0] == len(frames) - 1
    )
    # A decoder also keeps the pictures of which it makes a batch.
    bytes_each = 3 * reader.pixel_count * ((BATCHES_EACH + 1) * size + KEPT_PICTURES)
    # One core drives the GPU.
    count = max(1, min(cores - 1, MEMORY_BYTES // bytes_each))
    if not is_long_range or not HEARS_COMPLAINTS:
        return None
    # The reader says so if sleap-io would jump to another first frame.
    reader.read(int(missing[0]))
    if (cursor := reader.video.sound_cursor) is None:
        return None
    earliest = np.array(cursor.key_frames(), int) + SEEK_LEAD - frames[0]
    length = min(max(len(missing) // (2 * count), STRETCH_FRAMES_MIN), STRETCH_FRAMES_MAX)
    starts = -(-earliest // size) * size
    stretches = cut_stretches(missing, starts, length if count > 1 else len(missing))
    count = min(count, len(stretches))
    cursors = [cursor.twin(threads=cores // count) for _ in range(count)]
    return ParallelReading(reader, stretches, size, cursors)
