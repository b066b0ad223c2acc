"""A file through which a prediction passes its frames to the tracker.

The writer never waits for a reader, and a tracker that was killed can read everything again. The
records are, in this order:

- BEGIN: labels without frames, the tracker's options, and the path and end of the video as read.
  A prediction that starts again writes another, which voids the earlier records.
- POSES, any number: consecutive frames that hold nothing but poses.
- REST: the labels that sleap-nn would track, with any frames that POSES could not hold.
- END: the provenance, and the arguments with which sleap-nn would save.
"""

import os
import pickle
import struct
from collections.abc import Iterator
from typing import Any, NamedTuple

from ..stage.memory_request import Size

BEGIN, POSES, REST, END = range(4)
# The kind, the length of the pickle that follows, and the counts of a `Size`.
RECORD_HEADER = struct.Struct("5Q")
# Higher: more is left to track after the last frame; lower: more time goes to each block's tables.
SPOOLED_FRAMES = 64

# A frame's index, and the coordinates, point scores and score of each animal.
PackedFrame = tuple[int, list[tuple[list[list[float]], list[float], float]]]


class Record(NamedTuple):
    kind: int
    offset: int
    length: int
    size: Size


class Spool:
    """Processes share the descriptor. Only the writer uses its position."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor, self._scanned = descriptor, 0
        self._records: list[Record] = []
        self.has_restarted = False

    def append(self, kind: int, value: Any, size: "Size | None" = None) -> None:
        data = pickle.dumps(value, pickle.HIGHEST_PROTOCOL)
        with open(self._descriptor, "wb", closefd=False) as file:
            file.write(RECORD_HEADER.pack(kind, len(data), *(size or Size())))
            file.write(data)

    def append_poses(self, frames: list[PackedFrame]) -> None:
        points = [len(xy) for _, animals in frames for xy, _, _ in animals]
        self.append(POSES, frames, Size(len(frames), len(points), sum(points)))

    def records(self) -> list[Record]:
        """Returns the complete records since the last BEGIN."""
        end = os.fstat(self._descriptor).st_size
        while (offset := self._scanned + RECORD_HEADER.size) <= end:
            header = os.pread(self._descriptor, RECORD_HEADER.size, self._scanned)
            kind, length, *counts = RECORD_HEADER.unpack(header)
            if offset + length > end:
                break
            if kind == BEGIN and self._records:
                self._records, self.has_restarted = [], True
            self._records.append(Record(kind, offset, length, Size(*counts)))
            self._scanned = offset + length
        return self._records

    def is_complete(self) -> bool:
        return any(record.kind == END for record in self.records()[-1:])

    def size(self) -> Size:
        return Size(*map(sum, zip(*(record.size for record in self.records()))))

    def load(self, record: Record) -> Any:
        data = b""
        # One call reads at most 2 GB.
        while missing := record.length - len(data):
            data += os.pread(self._descriptor, missing, record.offset + len(data))
        return pickle.loads(data)

    def values(self, kind: int) -> Iterator[Any]:
        return (self.load(record) for record in self.records() if record.kind == kind)


def pack_frames(labels: Any) -> "list[PackedFrame] | None":
    """Returns None if that would lose anything, such as masks or identities."""
    import attrs

    packed = []
    for frame in labels.labeled_frames:
        if any(getattr(frame, name) for name in ("centroids", "masks", "rois", "bboxes")):
            return None
        for animal in frame.instances:
            fields = attrs.asdict(animal, recurse=False)
            given = {name for name, value in fields.items() if value is not None}
            if given != {"points", "skeleton", "score"}:
                return None
        poses = [(x.points["xy"].tolist(), x.points["score"].tolist(), x.score) for x in frame]
        packed.append((frame.frame_idx, poses))
    return packed


def unpack_frames(packed: list[PackedFrame], labels: Any) -> Any:
    """Returns labels with these frames, and the video and skeleton of `labels`."""
    import numpy as np
    import sleap_io as sio

    def animal(xy: Any, scores: Any, score: float) -> Any:
        return sio.PredictedInstance.from_numpy(np.array(xy), labels.skeleton, scores, score)

    frames = [
        sio.LabeledFrame(labels.video, index, [animal(*pose) for pose in poses])
        for index, poses in packed
    ]
    return sio.Labels(frames, videos=list(labels.videos), skeletons=list(labels.skeletons))
