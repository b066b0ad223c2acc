"""Finds the first place at which the structure of an AVI, Matroska or MP4 file is broken.

FFmpeg skips from there to the next intact part without an error, so later frames would be miscounted.
"""

import os
import re
import struct
from collections.abc import Callable
from typing import BinaryIO, NamedTuple

HEAD_BYTES = 16
BLOCK_BYTES = 2**20
MATROSKA = b"\x1a\x45\xdf\xa3"
SEGMENT, CLUSTER, BLOCK_GROUP = b"\x18\x53\x80\x67", b"\x1f\x43\xb6\x75", b"\xa0"
BLOCKS = (b"\xa1", b"\xa3")
# The first box in each fragment of an MP4 file.
FRAGMENT_HEAD = b"\0\0\0\x10mfhd"
# A file that ends within one of these has lost frames.
HOLDERS = (b"RIFF", SEGMENT, b"mdat", b"moof")
FOUR_LETTERS = re.compile(rb"[ -~]{4}")


class Element(NamedTuple):
    name: bytes
    # The bytes from its start to its end, or None if a live recording has left that open.
    size: "int | None"
    # The bytes from its start to its first child, if the children are to be checked.
    entry: "int | None" = None


class Structure(NamedTuple):
    # The offset of the first element that is damaged or incomplete.
    break_at: "int | None" = None
    # Whether the file is shorter than it says.
    is_short: bool = False
    is_among_frames: bool = False
    # Whether an MP4 file has further fragments after the break, which FFmpeg may not even list.
    has_later_fragments: bool = False

    @property
    def is_cut(self) -> bool:
        return self.is_short or self.is_among_frames


def parse_chunk(head: bytes) -> "Element | None":
    name, size, kind = struct.unpack_from("<4sI4s", head)
    if name == b"RIFF" or (name == b"LIST" and kind in (b"movi", b"rec ")):
        return Element(name, size + 8 if 4 < size < 2**32 - 1 else None, 12)
    return Element(name, 8 + size + size % 2) if FOUR_LETTERS.match(name) else None


def parse_box(head: bytes) -> "Element | None":
    size, name, large = struct.unpack(">I4sQ", head)
    size = large if size == 1 else size
    if not FOUR_LETTERS.match(name) or 0 < size < 8:
        return None
    return Element(name, size or None, 8 if name in (b"moof", b"traf") else None)


def parse_ebml(head: bytes) -> "Element | None":
    # The leading zeros of a number's first byte give its length.
    name = head[: 9 - head[0].bit_length()]
    digits = 9 - head[len(name)].bit_length()
    if len(name) > 4 or digits > 8:
        return None
    start, all_ones = len(name) + digits, 2 ** (7 * digits) - 1
    size = int.from_bytes(head[len(name) : start], "big") & all_ones
    # A block starts with the number of its track, of which no recording has more than a few.
    if name in BLOCKS and not 0x80 < head[start] < 0xA0:
        return None
    entry = start if name in (SEGMENT, CLUSTER, BLOCK_GROUP) else None
    return Element(name, None if size == all_ones else start + size, entry)


def walk(file: BinaryIO, parse: Callable[[bytes], "Element | None"], until: int) -> Structure:
    length = os.fstat(file.fileno()).st_size
    at, is_short = 0, False
    ends: list[int] = []
    while at < min(until, length):
        while ends and at >= ends[-1]:
            ends.pop()
        file.seek(at)
        if (element := parse(file.read(HEAD_BYTES).ljust(HEAD_BYTES, b"\0"))) is None:
            return Structure(at, is_short, len(ends) > 1)
        end = None if element.size is None else at + element.size
        is_short |= element.name in HOLDERS and (end or 0) > length
        if element.entry is not None:
            ends += [] if end is None else [end]
            at += element.entry
        elif end is None or end > min(length, ends[-1] + 1 if ends else length):
            # The last box of an MP4 file may leave its size open.
            is_open = end is None and element.name == b"mdat"
            return Structure(None if is_open else at, is_short, len(ends) > 1)
        else:
            at = end
    return Structure(length if is_short and at >= length else None, is_short)


def contains(file: BinaryIO, start: int, marker: bytes) -> bool:
    file.seek(start)
    block = b""
    while more := file.read(BLOCK_BYTES):
        if marker in (block := block[-len(marker) :] + more):
            return True
    return False


def check_structure(path: str, until: "int | None") -> Structure:
    """Checks the elements that start before the offset `until`, or all."""
    until = until or os.path.getsize(path)
    with open(path, "rb") as file:
        head = file.read(8)
        if head[:4] in (b"RIFF", MATROSKA):
            return walk(file, parse_chunk if head[:4] == b"RIFF" else parse_ebml, until)
        if head[4:] != b"ftyp":
            return Structure()
        found = walk(file, parse_box, until)
        has_more = found.break_at is not None and contains(file, found.break_at, FRAGMENT_HEAD)
        return found._replace(has_later_fragments=has_more)
