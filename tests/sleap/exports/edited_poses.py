"""Writes proofread predictions, and the poses that their proofreader sees. Arguments: FOLDER...

Each folder's name is its seed. It gets `cage.predictions.slp` and `seen.json`. The edits change
plain lists as SLEAP's commands change a project, so no reader or exporter decides what is expected.
"""

import json
import random
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import h5py
import numpy as np
import sleap_io as sio

PARTS = ["tail", "nose", "body"]
# The video is longer than its predictions, which surround the frame that the tutorial prints.
FRAMES, LENGTH, FPS = range(144, 156), 160, 30


@dataclass(eq=False)
class Pose:
    points: list[list[float]]
    # SLEAP keeps the position of a hidden point.
    visible: list[bool]
    track: Any
    # None for a label.
    score: "float | None" = None
    source: "Pose | None" = None


class Project:
    def __init__(self, seed: int) -> None:
        self.random = chance = random.Random(seed)
        animals = chance.randint(1, 3)
        self.tracks = [sio.Track(f"track_{at}") for at in range(animals)] if seed % 5 else []
        self.frames: dict[int, list[Pose]] = {}
        for frame in [FRAMES[0], *(one for one in FRAMES[1:] if chance.random() < 0.8)]:
            tracks = chance.sample(self.tracks or [None] * animals, animals)
            found = [track for track in tracks if chance.random() < 0.85]
            self.frames[frame] = [
                self.new_pose(track, chance.randrange(1, 64) / 64) for track in found
            ]

    def new_point(self) -> list[float]:
        return [self.random.randrange(4_000) / 4 for _ in "xy"]

    def new_pose(self, track: Any, score: "float | None") -> Pose:
        visible = [self.random.random() < 0.8 for _ in PARTS]
        return Pose(
            [self.new_point() if one else [np.nan] * 2 for one in visible], visible, track, score
        )

    def seen(self, frame: int) -> list[Pose]:
        poses = self.frames.get(frame, [])
        labels = [pose for pose in poses if pose.score is None]
        hidden = [label.source for label in labels]
        if any(pose.track for pose in poses):
            hidden = [
                pose
                for pose in poses
                for label in labels
                if pose.track and pose.track is label.track
            ]
        return [pose for pose in poses if pose in labels or pose not in hidden]

    def place(self, frame: int, pose: Pose) -> int:
        """In a frame without tracks, a label takes the place of the prediction that it was made from."""
        poses = self.frames[frame]
        is_replacing = pose.source in poses and not any(one.track for one in poses)
        return poses.index(pose.source if is_replacing else pose)

    def pick(self, items: list[Any]) -> list[Any]:
        return self.random.sample(items, min(1, len(items)))

    def double_click(self, frame: int, pose: Pose) -> Pose:
        if pose.score is not None:
            pose = Pose(list(pose.points), list(pose.visible), pose.track, source=pose)
            self.frames[frame].append(pose)
        return pose

    def move(self, frame: int) -> None:
        for pose in self.pick(self.seen(frame)):
            label, part = self.double_click(frame, pose), self.random.randrange(len(PARTS))
            label.points[part], label.visible[part] = self.new_point(), True

    def hide(self, frame: int) -> None:
        for pose in self.pick(self.seen(frame)):
            self.double_click(frame, pose).visible[self.random.randrange(len(PARTS))] = False

    def add(self, frame: int) -> None:
        self.frames.setdefault(frame, []).append(
            self.new_pose(self.random.choice([None, *self.tracks]), None)
        )

    def paste(self, frame: int) -> None:
        for pose in self.pick([pose for pose in self.seen(frame) if pose.score is None]):
            self.frames[frame].append(self.new_pose(pose.track, None))

    def delete(self, frame: int) -> None:
        for pose in self.pick(self.seen(frame)):
            self.frames[frame].remove(pose)

    def transpose(self, frame: int) -> None:
        if len(self.tracks) < 2:
            return
        one, other = self.random.sample(self.tracks, 2)
        for at in range(frame, self.random.choice([frame + 1, LENGTH])):
            for pose in self.frames.get(at, []):
                pose.track = (
                    other if pose.track is one else one if pose.track is other else pose.track
                )

    def rename(self, _frame: int) -> None:
        for track in self.pick(self.tracks):
            track.name = f'mâle, "{track.name}"'

    def add_track(self, frame: int) -> None:
        self.tracks.append(sio.Track(f"new_{self.random.getrandbits(32)}"))
        for pose in self.pick(self.seen(frame)):
            pose.track = (pose.source or pose).track = self.tracks[-1]

    def remove_track(self, _frame: int) -> None:
        for track in self.pick(self.tracks):
            self.tracks.remove(track)
            for pose in (
                pose for poses in self.frames.values() for pose in poses if pose.track is track
            ):
                pose.track = None

    def keep_only_labels(self, _frame: int) -> None:
        for frame in self.frames:
            self.frames[frame] = [self.double_click(frame, pose) for pose in self.seen(frame)]

    def proofread(self) -> None:
        usual = [
            self.move,
            self.hide,
            self.add,
            self.paste,
            self.delete,
            self.transpose,
            self.rename,
        ]
        edits = [*usual * 3, self.add_track, self.remove_track, self.keep_only_labels]
        for edit in self.random.choices(edits, k=self.random.choice([0, 2, 8, 16, 32])):
            edit(self.random.choice(FRAMES))

    def save(self, path: Path) -> None:
        skeleton = sio.Skeleton(list(PARTS))
        facts = {"shape": (LENGTH, 1_000, 1_000, 1), "fps": FPS}
        video = sio.Video("/gone/cage.mp4", backend_metadata=facts, open_backend=False)
        frames = []
        for frame, poses in self.frames.items():
            stored: dict[Any, Any] = {}
            for pose in poses:
                points = np.array(pose.points)
                if pose.score is None:
                    one = sio.Instance.from_numpy(
                        points, skeleton, from_predicted=stored.get(pose.source)
                    )
                else:
                    one = sio.PredictedInstance.from_numpy(
                        points, skeleton, [pose.score] * len(PARTS), pose.score
                    )
                one.points["visible"], one.track, stored[pose] = pose.visible, pose.track, one
            frames.append(sio.LabeledFrame(video, frame, list(stored.values())))
        sio.Labels(frames, [video], [skeleton], self.tracks).save(str(path))

    def describe(self) -> dict[str, Any]:
        poses = [
            {
                "frame": frame,
                "place": self.place(frame, pose),
                "track": pose.track and pose.track.name,
                "score": pose.score,
                "points": [
                    point if is_visible else None
                    for point, is_visible in zip(pose.points, pose.visible)
                ],
            }
            for frame in FRAMES
            for pose in self.seen(frame)
        ]
        tracks = [track.name for track in self.tracks]
        return {"parts": PARTS, "length": LENGTH, "fps": FPS, "tracks": tracks, "poses": poses}


def flatten_tables(path: Path) -> None:
    """Stores every table as a matrix, as sleap-app does with the frames."""
    with h5py.File(path, "r+") as file:
        for name in ("frames", "instances", "points", "pred_points"):
            rows, kind = file.pop(name)[:], np.int32 if name == "frames" else float
            file[name] = np.column_stack([rows[column].astype(kind) for column in rows.dtype.names])
            file[name].attrs["field_names"] = json.dumps(rows.dtype.names)


for folder in map(Path, sys.argv[1:]):
    folder.mkdir()
    project = Project(int(folder.name))
    project.proofread()
    project.save(folder / "cage.predictions.slp")
    if int(folder.name) % 4 == 1:
        flatten_tables(folder / "cage.predictions.slp")
    (folder / "seen.json").write_text(json.dumps(project.describe()))
