"""Opens one of several equal ranges of a video, and describes it to the merge."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any, TypedDict

import numpy as np
import sleap_io as sio

from ..fixes.exact_frames import ExactVideo, open_exactly
from ..fixes.replaced_reader import replace_reader
from ..quality.picture_survey import SurveyRecord
from ..stage.stage_order import ShardOrder
from .batch_size import common_multiple
from .damage_report import damaged_among
from .settings import Settings
from .source import Source

# Beside the records. `shard_command.ts` has the same name.
DESCRIPTION_NAME = "shard.json"


class Description(TypedDict, total=False):
    """A shard and its merge may run on workers of different releases. 0.8.0 lacks the last two."""

    # The frames of the whole video, according to its header.
    length: int
    start: int
    stop: int
    # These identify the pictures at `start` and `stop`. A list is empty if there is no such frame.
    first: list[str]
    next: list[str]
    # Set if it has ended early: how many of its frames it has predicted.
    predicted: int
    notes: list[str]
    survey: SurveyRecord | None
    damaged: list[list[int]]
    provenance: dict[str, Any]


def shard_ranges(order: ShardOrder, wanted: range, claimed: int) -> list[range]:
    """Each gets whole batches, so that they equal those of one run."""
    size, count = order["batch_size"] or common_multiple(wanted, claimed), order["count"]
    batches = max(0, -((wanted.start - min(wanted.stop, claimed)) // size))
    starts = [min(wanted.stop, wanted.start + batches * at // count * size) for at in range(count)]
    # The last shard also takes the frames that the header does not count.
    return list(map(range, starts, [*starts[1:], wanted.stop]))


def marks_of(video: ExactVideo, frame: int) -> list[str]:
    if (image := video.read(frame)) is None:
        return []
    # The time tells the frames of a motionless scene apart. 0.8.0 hashes OpenCV's BGR order too.
    return [f"{video.time_of(frame):.3f} {hashlib.sha256(image[..., ::-1].tobytes()).hexdigest()}"]


class Shard:
    def __init__(self, settings: Settings, order: ShardOrder) -> None:
        path, frames = settings.order.source, settings.wanted
        self._path = Path(settings.order.records).with_name(DESCRIPTION_NAME)
        self._description: Description = {
            "length": 0,
            "start": 0,
            "stop": 0,
            "first": [],
            "next": [],
        }
        self.source, self.sizes = Source([], np.arange(0)), []
        # The merge predicts a video whose frames cannot be counted.
        if (video := open_exactly(path)) is None:
            return
        wanted = range(frames[0], frames[-1] + 1)
        ranges = shard_ranges(order, wanted, video.claimed)
        self.sizes = [len(range(one.start, min(one.stop, video.claimed))) for one in ranges]
        start = ranges[order["index"]].start
        video.limit(ranges[order["index"]].stop)
        video.watch(start)
        stop = max(start, video.stop)
        # A single run would jump only to the first shard.
        reader = replace_reader(video, compares=start == wanted.start)
        whole = np.arange(wanted.start, max(stop, min(wanted.stop, video.claimed)))
        self.source = Source([sio.Video(path)], np.arange(start, stop), reader, all_shards=whole)
        self._description.update({"length": video.claimed, "start": start, "stop": stop})
        if start < stop:
            # sleap-io reads frame 0 for the shape, which must not come between two later frames.
            len(self.source.videos[0])
            self._description["first"] = marks_of(video, start)

    def describe(self, details: Description) -> None:
        description = self._description | details
        if (reader := self.source.counted) is not None:
            description["notes"] = reader.notes
            description["damaged"] = damaged_among(self.source.keys, reader.video)
            if "predicted" not in details and len(self.source.keys) > 0:
                description["next"] = marks_of(reader.video, description["stop"])
        self._path.write_text(json.dumps(description))
