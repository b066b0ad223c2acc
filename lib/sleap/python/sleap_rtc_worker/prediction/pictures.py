"""Reads the pictures of a prediction. A frame gets the same one, whichever frames are read with it."""

from __future__ import annotations

import array
import copy
import math
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

import numpy as np
from sleap_io.transform.frame import crop_frame
from sleap_nn.inference.providers import Batch

from ..fixes.lost_colour import colour_keeper, has_colour
from ..fixes.replaced_reader import CountingReader
from ..quality.picture_survey import Surveyor
from .record_format import split_keys
from .source import Source

# The quality check samples most frames of a shorter video, and should do so after the GPU is free.
SURVEYED_FRAMES_MIN = 64

# Takes pictures, and whether only their first channel counts.
Stack = Callable[[list[Any], bool], Any]


class Picture(NamedTuple):
    position: int
    video: int
    pixels: Any
    is_grey: bool

    def fits(self, other: Picture) -> bool:
        """Grey and colour pictures of one video may share a batch."""
        axes = 2 if self.video == other.video else 3
        return bool(self.pixels.shape[:axes] == other.pixels.shape[:axes])


def stack_plainly(pictures: list[Any], is_grey: bool) -> Any:
    """Gives the memory layout of sleap-nn's batches, from which PyTorch chooses its algorithms."""
    return np.stack([picture[..., [0]] if is_grey else picture for picture in pictures])


class CountedPictures:
    """Frame N is the Nth picture of the video."""

    def __init__(self, source: Source, reader: CountingReader) -> None:
        self.video, self.frames, self.continue_at = reader.video, source.keys, reader.continue_at
        self.read_image: Callable[[int], Any] = reader.read
        self._backend = source.videos[0].backend
        self.pixel_count = math.prod(self._backend.shape[1:3])
        self._is_grey = self._backend.shape[-1] == 1
        self._may_have_colour = colour_keeper().doubts(self._backend)
        surveyed = source.keys if source.all_shards is None else source.all_shards
        readable = array.array("q", np.setdiff1d(surveyed, list(reader.video.lost)))
        self.surveyor = Surveyor(readable) if len(readable) >= SURVEYED_FRAMES_MIN else None

    def reading_with(self, read: Callable[[int], Any]) -> CountedPictures:
        """Returns a copy for another thread, which gets a frame's image from `read`."""
        other = copy.copy(self)
        other.read_image, other.surveyor = read, self.surveyor and self.surveyor.branch()
        return other

    def read(self, position: int) -> Picture | None:
        frame = int(self.frames[position])
        if frame >= self.video.stop or (pixels := self.read_image(frame)) is None:
            return None
        if self.surveyor is not None:
            self.surveyor.see(frame, pixels)
        if hasattr(self._backend, "crop"):
            pixels = np.ascontiguousarray(
                crop_frame(pixels, self._backend.crop, self._backend.fill)
            )
        is_grey = self._is_grey and not (self._may_have_colour and has_colour(pixels))
        return Picture(position, 0, pixels, is_grey)


class ShownPictures:
    """A frame is the picture that sleap-io gives if it reads all selected frames in turn.

    It seeks to the first of consecutive frames, and counts the others. A seek may land on another
    picture, so reading always begins with that first frame.
    """

    def __init__(self, source: Source, skips_unreadable: bool) -> None:
        self._videos, self._skips_unreadable = source.videos, skips_unreadable
        self._indexes, self._frames = split_keys(source.keys)
        order = np.argsort(self._indexes, kind="stable")
        # The first of the consecutive frames to which each belongs.
        is_first = np.diff(source.keys[order], prepend=-2) != 1
        self._firsts = np.empty_like(self._frames)
        self._firsts[order] = self._frames[order][is_first][np.cumsum(is_first) - 1]
        self._last: dict[int, int] = {}

    def read(self, position: int) -> Picture | None:
        index, frame = int(self._indexes[position]), int(self._frames[position])
        video, first = self._videos[index], int(self._firsts[position])
        # Other formats have no times, and so no inexact seeks.
        is_timed = type(getattr(video.backend, "inner", video.backend)).__name__ == "MediaVideo"
        last, self._last[index] = self._last.get(index, -1), frame
        try:
            for skipped in range(last + 1 if first <= last < frame else first, frame * is_timed):
                video[skipped]
            return Picture(position, index, video[frame], is_grey=False)
        except IndexError:
            if self._skips_unreadable:
                return None
            raise


def group(
    reader: CountedPictures | ShownPictures, positions: Iterable[int], size: int
) -> Iterator[list[Picture]]:
    """Yields consecutive frames of one size. Counted ones share a batch as they would in one run."""
    is_aligned = isinstance(reader, CountedPictures)
    batch: list[Picture] = []
    for position in positions:
        is_full = len(batch) == size or (is_aligned and position % size == 0)
        if batch and (is_full or position != batch[-1].position + 1):
            yield batch
            batch = []
        if (picture := reader.read(int(position))) is None:
            continue
        if batch and not picture.fits(batch[0]):
            yield batch
            batch = []
        batch.append(picture)
    if batch:
        yield batch


def as_batch(source: Source, pictures: list[Picture], stack: Stack) -> Any:
    start = pictures[0].position
    videos, frames = split_keys(source.keys[start : start + len(pictures)])
    pixels = np.broadcast_arrays(*(picture.pixels for picture in pictures))
    images = stack(list(pixels), all(picture.is_grey for picture in pictures))
    return source.with_labels(Batch(images, frames, videos), start)
