"""Writes a `.slp` file whose frames come in blocks, and have only poses and their tracks.

sleap-io would build an object for each pose and a list for each point, which takes longer than a GPU
predicts them.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import h5py
import numpy as np
import sleap_io as sio

from ..poses.arrays import Integers
from ..poses.shown_poses import PREDICTED
from .record_format import frame_keys, split_keys

TABLES = ("frames", "instances", "pred_points")
CHUNK_ROWS = 4_096


class Block(NamedTuple):
    # Of each frame.
    keys: Integers
    counts: Integers
    # Of each pose.
    scores: Any
    tracks: Any
    tracking_scores: Any
    # Of each point.
    places: Any
    point_scores: Any


def block_of_batches(batches: list[Any]) -> Block:
    """Has what sleap-nn's `to_labels` gives for a model with body parts and without classes."""
    parts = []
    for batch in batches:
        places, values = batch.pred_keypoints.numpy(), batch.pred_peak_values.numpy()
        given = batch.instance_scores
        scores = np.nansum(values, axis=-1) if given is None else given.numpy()
        is_found = ~np.isnan(places).all(axis=(2, 3))
        keys = frame_keys(batch.video_indices.numpy(), batch.frame_indices.numpy())
        parts.append((keys, is_found.sum(1), scores[is_found], places[is_found], values[is_found]))
    keys, counts, scores, places, values = map(np.concatenate, zip(*parts))
    return Block(keys, counts, scores, -1, np.nan, places.reshape(-1, 2), values.ravel())


class FrameTables:
    def __init__(self, file: Any, empty: Any, keeps_empty_frames: bool) -> None:
        """`empty` are labels without frames."""
        self._file, self._keeps_empty_frames = file, keeps_empty_frames
        self._videos = {id(video): at for at, video in enumerate(empty.videos)}
        self._parts = len(empty.skeleton.nodes)
        # In the order in which they first appear, as sleap-nn lists them.
        self.tracks: dict[Any, int] = {}
        # sleap-io's own file shows the columns, and the number under which each video is listed.
        sample = sio.Labels([sio.LabeledFrame(video, 0) for video in empty.videos])
        with saved_briefly(lambda path: sample.save(path, embed=False)) as saved:
            self._video_numbers = saved["frames"]["video"]
            for name in TABLES:
                shape = {"maxshape": (None,), "chunks": (CHUNK_ROWS,)}
                file.create_dataset(name, (0,), saved[name].dtype, **shape)
        self._tables = {name: file[name] for name in TABLES}

    def __len__(self) -> int:
        return len(self._tables["frames"])

    def block_of(self, labels: Any) -> Block:
        poses = [pose for frame in labels for pose in frame]
        for track in filter(None, (pose.track for pose in poses)):
            self.tracks.setdefault(track, len(self.tracks))
        points = [np.asarray(pose.points) for pose in poses]
        videos = [self._videos[id(frame.video)] for frame in labels]
        return Block(
            frame_keys(videos, [frame.frame_idx for frame in labels]),
            np.array([len(frame) for frame in labels], int),
            [pose.score for pose in poses],
            [self.tracks.get(pose.track, -1) for pose in poses],
            np.array([pose.tracking_score for pose in poses], float),
            np.array([one["xy"] for one in points]).reshape(-1, 2),
            np.array([one["score"] for one in points]).ravel(),
        )

    def add(self, block: Block) -> None:
        is_kept = (block.counts > 0) | self._keeps_empty_frames
        counts, (videos, frames) = block.counts[is_kept], split_keys(block.keys[is_kept])
        frame_ids, first = len(self) + np.arange(len(counts)), len(self._tables["instances"])
        pose_ids, ends = first + np.arange(counts.sum()), first + counts.cumsum()
        self._append(
            "frames",
            frame_id=frame_ids,
            video=self._video_numbers[videos],
            frame_idx=frames,
            instance_id_start=ends - counts,
            instance_id_end=ends,
        )
        self._append(
            "instances",
            instance_id=pose_ids,
            instance_type=PREDICTED,
            frame_id=frame_ids.repeat(counts),
            track=block.tracks,
            from_predicted=-1,
            score=block.scores,
            point_id_start=pose_ids * self._parts,
            point_id_end=(pose_ids + 1) * self._parts,
            tracking_score=block.tracking_scores,
        )
        x, y = block.places.T
        self._append("pred_points", x=x, y=y, visible=~np.isnan(x), score=block.point_scores)

    def complete(self, save_without_frames: Callable[[str], None]) -> None:
        """Adds the rest of the file, which the function saves to the path that it is given."""
        with saved_briefly(save_without_frames) as rest:
            self._file.attrs.update(rest.attrs)
            for name in set(rest) - set(TABLES):
                rest.copy(name, self._file)

    def _append(self, name: str, **columns: Any) -> None:
        """The first column has all rows. Those that are not given are 0."""
        table = self._tables[name]
        rows = np.zeros(len(next(iter(columns.values()))), table.dtype)
        for column, values in columns.items():
            rows[column] = values
        table.resize((len(table) + len(rows),))
        table[len(table) - len(rows) :] = rows


@contextlib.contextmanager
def saved_briefly(save: Callable[[str], None]) -> Iterator[Any]:
    with tempfile.TemporaryDirectory() as folder:
        save(path := os.path.join(folder, "labels.slp"))
        with h5py.File(path, "r") as file:
            yield file


@contextlib.contextmanager
def frame_tables(path: str, empty: Any, keeps_empty_frames: bool) -> Iterator[FrameTables]:
    # HDF5 would write its cache when a table is freed, where a full disk raises no error.
    with open(path, "w+b") as raw, h5py.File(raw, "w", rdcc_nbytes=0) as file:
        yield FrameTables(file, empty, keeps_empty_frames)
