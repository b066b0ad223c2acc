"""The format of predicted frames before they are saved: a sequence of records, one for each batch.

A record has a header, the keys of its frames, and what sleap-nn's network and filters made of them.
Files can be joined by concatenation. A record holds only plain values, so reading one runs no code.
"""

import io
import pickle
import struct
import zlib
from collections.abc import Iterable, Iterator
from typing import IO, Any, NamedTuple

import attrs
import numpy as np
import torch
from sleap_nn.inference.outputs import Outputs

from ..poses.arrays import Integers
from ..upstream.availability import installed_version

# The writer, the number of frames, and the size of the rest.
HEADER = struct.Struct("<3I")
# The checksum of the format's number and of sleap-nn's version, with which poses may differ.
WRITER, WRITER_0_8 = (
    zlib.crc32(f"{number} {installed_version('prediction_loop')}".encode()) for number in (2, 1)
)
KEY = np.dtype("<i8")
FRAME_BITS = 40


class Record(NamedTuple):
    keys: Integers
    packed: bytes
    writer: int = WRITER

    def write(self, file: IO[bytes]) -> None:
        header = HEADER.pack(WRITER, len(self.keys), len(self.packed))
        file.write(header + self.keys.tobytes() + self.packed)

    @property
    def is_intact(self) -> bool:
        """A power cut may leave zeros in a file."""
        try:
            zlib.decompress(self.packed)
        except zlib.error:
            return False
        return True


def frame_keys(videos: Any, frames: Any) -> Integers:
    keys: Integers = np.asarray(videos, KEY) << FRAME_BITS | np.asarray(frames, KEY)
    return keys


def split_keys(keys: Integers) -> tuple[Integers, Integers]:
    """Returns the videos and the frames."""
    return keys >> FRAME_BITS, keys % 2**FRAME_BITS


def read_records(file: IO[bytes]) -> Iterator[Record]:
    """Ends before a record that is incomplete, and leaves the file at that record's start."""
    while True:
        start, header = file.tell(), file.read(HEADER.size)
        writer, count, size = HEADER.unpack(header) if len(header) == HEADER.size else (0, 0, 0)
        keys, packed = file.read(count * KEY.itemsize), file.read(size)
        if size == 0 or len(packed) < size or len(keys) < count * KEY.itemsize:
            file.seek(start)
            return
        yield Record(np.frombuffer(keys, KEY), packed, writer)


def records_at(path: str, offsets: Iterable[int]) -> Iterator[Record]:
    with open(path, "rb") as file:
        for offset in offsets:
            file.seek(offset)
            yield next(read_records(file))


class Packer(pickle.Pickler):
    def persistent_id(self, value: object) -> object:
        if not isinstance(value, (torch.Tensor, np.ndarray, np.generic)):
            return None
        array = np.asarray(value)
        kind = "tensor" if isinstance(value, torch.Tensor) else type(value).__name__
        return kind, array.dtype.str, array.shape, array.tobytes()

    def reducer_override(self, value: object) -> Any:
        raise pickle.PicklingError(f"this model's results have a {type(value).__name__}")


class Unpacker(pickle.Unpickler):
    def persistent_load(self, saved: Any) -> object:
        kind, dtype, shape, data = saved
        array = np.frombuffer(data, dtype).reshape(shape).copy()
        if kind == "tensor":
            return torch.from_numpy(array)
        return array if kind == "ndarray" else array[()]

    def find_class(self, module: str, name: str) -> Any:
        raise pickle.UnpicklingError(f"A checkpoint of a prediction cannot hold {module}.{name}")


def pack_batch(batch: Any) -> Record:
    """`batch` is the result of `Outputs.slim`. Its coordinates no longer depend on `preprocess_info`."""
    fields = attrs.asdict(batch, recurse=False)
    given = {name: value for name, value in fields.items() if value is not None}
    given.pop("preprocess_info", None)
    Packer(buffer := io.BytesIO(), protocol=4).dump(given)
    keys = frame_keys(batch.video_indices.numpy(), batch.frame_indices.numpy())
    return Record(keys, zlib.compress(buffer.getvalue(), 1))


def unpack_batch(record: Record) -> Any:
    return Outputs(**Unpacker(io.BytesIO(zlib.decompress(record.packed))).load())
