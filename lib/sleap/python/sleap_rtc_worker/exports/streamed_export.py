"""Writes sleap-io's CSV and analysis files in blocks, so that memory does not grow with the video.

sleap-io builds an object for every animal first. This reads the tables of the `.slp` file instead,
and covers the poses of one video, also after proofreading. `table_writer.ts` does the same on the
laptop, and `streamed_export_slow_test.ts` compares all three.
"""

import csv
import io
import os
from collections.abc import Iterator
from typing import Any, NamedTuple

import h5py
import numpy as np
import sleap_io as sio

from ..poses.arrays import Floats, Integers, Rows
from ..poses.flat_tables import read_rows
from ..poses.shown_poses import LABELLED, shown_rows
from ..upstream.availability import is_on, is_turned_off
from ..upstream.patching import patched
from .track_conflicts import TrackConflicts

SURVEYED_FRAMES, BLOCK_POINTS = 20_000, 100_000
# Unwanted rows that are read along with their neighbours. Higher: more memory; lower: more reads.
GAP_ROWS_MAX = 1_000
# sleap-io adds a frame for each of these that lies outside the table of frames.
ANNOTATIONS = ("masks", "bboxes", "centroids", "rois", "label_images")

Shape = tuple[int, ...]


class NotStreamable(Exception):
    """Says why only sleap-io can export the predictions."""


class Block(NamedTuple):
    """One array entry for each animal of some frames."""

    frame: Integers
    # The animal's place in its frame, from 0.
    place: Integers
    instance: Rows
    # The shape is animals, body parts, and x, y and score. A missing point keeps its score.
    points: Floats


def require(holds: Any, reason: str) -> None:
    if not holds:
        raise NotStreamable(reason)


def take_rows(table: Any, wanted: Integers) -> Any:
    """Returns the rows at some indexes, of which there is at least one. h5py is slow at that."""
    if (np.diff(wanted) == 1).all():
        return read_rows(table, wanted[0], wanted[-1] + 1)
    order = np.argsort(wanted, kind="stable")
    runs = np.split(wanted[order], np.flatnonzero(np.diff(wanted[order]) > GAP_ROWS_MAX) + 1)
    rows = np.concatenate([read_rows(table, run[0], run[-1] + 1)[run - run[0]] for run in runs])
    return rows[np.argsort(order, kind="stable")]


def csv_line(cells: list[str]) -> str:
    """Quotes cells as pandas does."""
    text = io.StringIO()
    csv.writer(text, lineterminator=os.linesep).writerow(cells)
    return text.getvalue().removesuffix(os.linesep)


def part_columns(parts: list[str]) -> list[str]:
    return [f"{part}.{value}" for part in parts for value in ("x", "y", "score")]


def csv_header(parts: list[str]) -> str:
    return (
        csv_line(["track", "frame_idx", "instance.score", *sorted(part_columns(parts))])
        + os.linesep
    )


def csv_numbers(values: Any) -> list[str]:
    """Formats each row as `repr` would, with empty cells for NaN, but six times as fast."""
    # sleap-nn depends on it, through wandb.
    from pydantic_core import to_json

    rows = values.tolist()
    lines: list[str] = to_json(rows).decode()[2:-2].replace("NaN", "").split("],[")
    size = np.abs(values)
    # JSON has other exponents, and another word for infinity.
    for at in np.flatnonzero(((size > 0) & (size < 1e-4) | (size >= 1e15)).any(axis=1)):
        lines[at] = ",".join(map(repr, rows[at])).replace("nan", "")
    return lines


def formats_like_repr() -> bool:
    """Formatters differ in how they round a tie, and in how they write whole numbers and NaN."""
    numbers = [512.00006103515625, 1.00000762939453125, 1e-4, 9e14, -0.0]
    try:
        return csv_numbers(np.array([[*numbers, np.nan]])) == [",".join([*map(repr, numbers), ""])]
    except ImportError:
        return False


def resize(file: Any, name: str, shape: Shape, chunks: Shape, fill: float) -> Any:
    """Replaces a data set with an empty one. Unwritten chunks take no space, so tracks are cheap."""
    old = file.pop(name)
    packing = {"compression": "gzip", "compression_opts": 1, "shuffle": True}
    new = file.create_dataset(name, shape, old.dtype, chunks=chunks, fillvalue=fill, **packing)
    new.attrs.update(old.attrs)
    return new


class StreamedPredictions:
    """`labels` has everything but the frames. Raises NotStreamable for other predictions."""

    def __init__(self, path: str) -> None:
        require(not is_turned_off("streamed_export"), "the worker's shortcuts are turned off")
        require(is_on("streamed_export"), "other versions may write other files")
        require(formats_like_repr(), "pydantic-core is missing, or formats numbers differently")
        from sleap_io.io import slp

        self._file = file = h5py.File(path, "r")
        is_current = 1.2 <= file["metadata"].attrs["format_id"] < slp.SLP_FORMAT_ID_LIMIT
        has_tables = all(
            isinstance(file[name], h5py.Dataset) for name in ("frames", "instances", "pred_points")
        )
        require(is_current and has_tables, "the predictions have another layout")
        has_others = any(len(file.get(name, ())) for name in ANNOTATIONS)
        require(not has_others, "there are other annotations than poses")
        provenance = slp.read_provenance(path, slp.read_metadata(path))
        self.labels = labels = sio.Labels(
            videos=slp.read_videos(path),
            skeletons=slp.read_skeletons(path),
            tracks=slp.read_tracks(path),
            provenance={**provenance, "filename": path},
        )
        require(len(file["instances"]) > 0, "no animal was found")
        require(len(labels.videos) == 1, "there are several videos")
        self._parts: list[str] = labels.skeletons[0].node_names
        require(len({"instance", *self._parts}) > len(self._parts), "two columns have one name")
        self._survey()

    def _survey(self) -> None:
        """Orders the frames, since SLEAP appends a newly labelled one, and sizes the analysis file."""
        table = self._file["frames"]
        numbers = np.empty(len(table), np.int64)
        for start in range(0, len(table), SURVEYED_FRAMES):
            stop = start + SURVEYED_FRAMES
            numbers[start:stop] = read_rows(table, start, stop)["frame_idx"]
        self._frame_order = np.argsort(numbers, kind="stable")
        numbers.sort()
        require((numbers[1:] > numbers[:-1]).all(), "a frame is listed twice")
        self._animals_max = 0
        is_used = np.zeros(len(self.labels.tracks) + 1, bool)
        for frame, rows in self._shown_poses(SURVEYED_FRAMES):
            require((rows["skeleton"] == 0).all(), "there are several skeletons")
            sizes = rows["point_id_end"] - rows["point_id_start"]
            require((sizes == len(self._parts)).all(), "a pose does not fit its skeleton")
            # An animal without a track has -1, and so the last entry.
            is_used[rows["track"]] = True
            self._animals_max = max(
                self._animals_max, int(np.unique(frame, return_counts=True)[1].max())
            )
        require(self._animals_max > 0, "no animal was found")
        self._last_frame = int(numbers[-1])
        self._used_tracks = np.flatnonzero(is_used[:-1])
        self._block_frames = max(1, BLOCK_POINTS // (self._animals_max * len(self._parts)))

    def _shown_poses(self, size: int) -> Iterator[tuple[Integers, Rows]]:
        """Yields the frame numbers and the instances of the shown poses, for `size` frames at a time."""
        for start in range(0, len(self._frame_order), size):
            frames = take_rows(self._file["frames"], self._frame_order[start : start + size])
            ends = frames["instance_id_end"].astype(np.int64)
            counts = ends - frames["instance_id_start"].astype(np.int64)
            if not counts.any():
                continue
            indexes = np.repeat(ends - counts.cumsum(), counts) + np.arange(counts.sum())
            rows = take_rows(self._file["instances"], indexes)
            shown = shown_rows(rows) if (rows["instance_type"] == LABELLED).any() else slice(None)
            yield np.repeat(frames["frame_idx"].astype(np.int64), counts)[shown], rows[shown]

    def _read_points(self, instances: Rows, are_labels: bool) -> Floats:
        indexes = instances["point_id_start"].astype(np.int64)[:, None] + np.arange(
            len(self._parts)
        )
        rows = take_rows(self._file["points" if are_labels else "pred_points"], indexes.ravel())
        is_shown = (
            np.logical_and(rows["visible"], ~np.isnan(rows["x"])) if are_labels else rows["visible"]
        )
        x, y = (np.where(is_shown, rows[axis], np.nan) for axis in "xy")
        scores = np.full(len(rows), np.nan) if are_labels else rows["score"]
        return np.stack([x, y, scores], axis=1).reshape(*indexes.shape, 3)

    def _blocks(self) -> Iterator[Block]:
        for frame, instance in self._shown_poses(self._block_frames):
            is_label = instance["instance_type"] == LABELLED
            instance["score"][is_label] = np.nan
            points = np.empty((len(frame), len(self._parts), 3))
            for are_labels in np.unique(is_label):
                is_chosen = is_label == are_labels
                points[is_chosen] = self._read_points(instance[is_chosen], are_labels)
            yield Block(
                frame, np.arange(len(frame)) - np.searchsorted(frame, frame), instance, points
            )

    def find_conflicts(self, conflicts: TrackConflicts) -> None:
        # Poses without a track are only left out beside those with one.
        if len(self._used_tracks) > 0:
            names = [str(track.name) for track in self.labels.tracks]
            for frame, instance in self._shown_poses(SURVEYED_FRAMES):
                conflicts.add(frame, instance["track"], names)

    def save_csv(self, path: str) -> None:
        columns = part_columns(self._parts)
        order = sorted(range(len(columns)), key=columns.__getitem__)
        # Each ends in a comma. The last is for animals without a track.
        tracks = [csv_line([track.name, ""]) for track in self.labels.tracks] + [","]
        with open(path, "w", encoding="utf-8", newline="") as file:
            file.write(csv_header(self._parts))
            for frame, _, instance, points in self._blocks():
                values = points.reshape(len(points), -1)[:, order]
                values = np.column_stack([instance["score"], values])
                rows = zip(instance["track"].tolist(), frame.tolist(), csv_numbers(values))
                lines = [f"{tracks[at]}{number},{cells}{os.linesep}" for at, number, cells in rows]
                file.write("".join(lines))

    def save_analysis(self, path: str) -> None:
        names = [self.labels.tracks[at].name for at in self._used_tracks]
        names = names or [f"track_{at}" for at in range(self._animals_max)]
        self._save_first_frame(path, names)
        length = max(self._last_frame + 1, len(self.labels.video))
        chunk = min(self._block_frames, length)
        with h5py.File(path, "r+", rdcc_nbytes=16 * 2**20) as file:
            occupancy = resize(file, "track_occupancy", (length, len(names)), (chunk, 1), 0)
            tables = []
            for name in ("tracks", "point_scores", "instance_scores", "tracking_scores"):
                *outer, _ = file[name].shape
                tables.append(resize(file, name, (*outer, length), (1, *outer[1:], chunk), np.nan))
            for slot, frames, instance, points in self._stretches(chunk):
                first, stop = frames[0], frames[-1] + 1
                occupancy[first:stop, slot] = np.isin(np.arange(first, stop), frames)
                scores = (points[..., 2], instance["score"], instance["tracking_score"])
                for table, values in zip(tables, (points[..., :2], *scores)):
                    dense = np.full((stop - first, *values.shape[1:]), np.nan)
                    dense[frames - first] = values
                    table[slot, ..., first:stop] = dense.T

    def _save_first_frame(self, path: str, names: list[str]) -> None:
        """Has sleap-io write everything but the poses, for which it gets one empty frame."""
        tracks, parts = (1, len(names)), len(self._parts)
        shapes = ((*tracks, parts, 2), (*tracks, parts), tracks, tracks)
        arrays = (np.zeros(tracks, np.uint8), *map(np.zeros, shapes), names, 0)
        with patched(
            "sleap_io.io.analysis_h5:to_analysis_arrays", lambda *_args, **_options: arrays
        ):
            sio.save_analysis_h5(self.labels, path)

    def _stretches(self, chunk: int) -> Iterator[tuple[int, Integers, Rows, Floats]]:
        """Yields a track's slot with its frames, instances and points within one chunk."""
        for frame, place, instance, points in self._blocks():
            kept, slots = np.arange(len(frame)), place
            if len(self._used_tracks) > 0:
                kept = np.flatnonzero(instance["track"] >= 0)
                slots = np.searchsorted(self._used_tracks, instance["track"])
            # If a frame has a track twice, the later animal counts, so the sort must be stable.
            kept = kept[np.argsort(slots[kept], kind="stable")]
            is_new = (np.diff(slots[kept]) != 0) | (np.diff(frame[kept] // chunk) != 0)
            for rows in filter(len, np.split(kept, np.flatnonzero(is_new) + 1)):
                yield int(slots[rows[0]]), frame[rows], instance[rows], points[rows]
