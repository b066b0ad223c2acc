"""Finds and describes the poses that have no track of their own, which an export cannot tell apart."""

from typing import Any

import numpy as np

from ..poses.arrays import Integers

RANGES_MAX = 5


class PoseTally:
    """Counts poses, and keeps the first stretches of frames that have them."""

    def __init__(self) -> None:
        self.count = 0
        self._ranges: list[tuple[str, int, int]] = []

    def add(self, frames: Integers, video: str) -> None:
        self.count += len(frames)
        for frame in np.unique(frames).tolist():
            if len(self._ranges) > RANGES_MAX:
                break
            name, first, last = self._ranges[-1] if self._ranges else (None, 0, 0)
            if (name, last) == (video, frame - 1):
                self._ranges[-1] = (video, first, frame)
            else:
                self._ranges.append((video, frame, frame))

    def poses(self) -> str:
        return "1 pose" if self.count == 1 else f"{self.count} poses"

    def frames(self) -> str:
        texts = [
            (str(first) if first == last else f"{first}-{last}") + (video and f" of {video}")
            for video, first, last in self._ranges[:RANGES_MAX]
        ]
        noun = (
            "frame" if sum(last - first + 1 for _, first, last in self._ranges) == 1 else "frames"
        )
        more = " and others" if len(self._ranges) > RANGES_MAX else ""
        return f"{noun} {', '.join(texts)}{more} (counted from 0)"


class TrackConflicts:
    """The conflicts in all files of one format. They share their warnings, since clients show only a few."""

    def __init__(self, file_format: str) -> None:
        self._format = file_format
        self.untracked, self.repeated = PoseTally(), PoseTally()

    def add(self, frame: Integers, track: Integers, names: list[str], video: str = "") -> None:
        """Takes the poses of whole frames, in order. `track` is an index into `names`, or -1."""
        is_tracked = track >= 0
        if self._format == "csv":
            # A table has only a track's name.
            indexes = {name: at for at, name in enumerate(names)}
            track = np.array([*(indexes[name] for name in names), -1])[track]
        is_repeated = np.ones(len(frame), bool)
        is_repeated[np.unique((frame << 32) + track, return_index=True)[1]] = False
        self.repeated.add(frame[is_repeated & is_tracked], video)
        if self._format == "nwb":
            # `track=untracked` holds one pose of each frame.
            self.untracked.add(frame[is_repeated & ~is_tracked], video)
        elif self._format == "h5" and names:
            self.untracked.add(frame[~is_tracked], video)

    def add_frames(self, frames: list[Any], video: str) -> None:
        """Takes sleap-io's frames of one video."""
        poses = [pose for frame in frames for pose in frame.instances]
        names = {id(pose.track): str(pose.track.name) for pose in poses if pose.track is not None}
        indexes = {key: at for at, key in enumerate(names)}
        numbers = np.array([frame.frame_idx for frame in frames for _ in frame.instances], np.int64)
        tracks = np.array([indexes.get(id(pose.track), -1) for pose in poses], np.int64)
        self.add(numbers, tracks, list(names.values()), video)

    def warnings(self) -> list[str]:
        verb = "has" if self._format == "csv" else "lacks"
        kinds = (
            (self.untracked, "without a track"),
            (self.repeated, "with the same track as another"),
        )
        return [
            f"The {self._format} file {verb} {tally.poses()} {kind}, in {tally.frames()}. "
            "In SLEAP, give each pose its own track or delete it, and export again."
            for tally, kind in kinds
            if tally.count > 0
        ]
