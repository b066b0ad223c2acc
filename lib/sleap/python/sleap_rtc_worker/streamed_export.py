"""Writes sleap-io's CSV and analysis files in blocks, so that memory does not grow with the video.

sleap-io builds an object for every animal first. This reads the tables of the `.slp` file instead,
and covers what sleap-nn writes for one video. `streamed_export_slow_test.ts` compares the two.
"""

import csv
import io
import os
from collections.abc import Iterator
from typing import Any, NamedTuple
from unittest import mock

import h5py
import numpy as np
import sleap_io as sio

from .shortcuts import COMPARED_IO_VERSIONS, is_turned_off
from .shown_poses import PREDICTED
from .track_conflicts import TrackConflicts

SURVEYED_FRAMES, BLOCK_POINTS = 20_000, 100_000
# sleap-io adds a frame for each of these that lies outside the table of frames.
ANNOTATIONS = ("masks", "bboxes", "centroids", "rois", "label_images")

Shape = tuple[int, ...]


class NotStreamable(Exception):
    """Says why only sleap-io can export the predictions."""


class Block(NamedTuple):
    """One array entry for each animal of some frames."""

    frame: Any
    # The animal's place in its frame, from 0.
    place: Any
    instance: Any
    # The shape is animals, body parts, and x, y and score. A missing point keeps its score.
    points: Any


def require(holds: Any, reason: str) -> None:
    if not holds:
        raise NotStreamable(reason)


def is_consecutive(starts: Any, ends: Any, first: int) -> bool:
    return bool(starts[0] == first and np.array_equal(starts[1:], ends[:-1]))


def csv_line(cells: list[str]) -> str:
    """Quotes cells as pandas does."""
    text = io.StringIO()
    csv.writer(text, lineterminator=os.linesep).writerow(cells)
    return text.getvalue().removesuffix(os.linesep)


def part_columns(parts: list[str]) -> list[str]:
    return [f"{part}.{value}" for part in parts for value in ("x", "y", "score")]


def csv_header(parts: list[str]) -> str:
    return csv_line(["track", "frame_idx", "instance.score", *sorted(part_columns(parts))]) + os.linesep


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
        is_compared = sio.__version__ in COMPARED_IO_VERSIONS["streamed_export"]
        require(is_compared, "other versions may write other files")
        require(formats_like_repr(), "pydantic-core is missing, or formats numbers differently")
        from sleap_io.io import slp

        self._file = file = h5py.File(path, "r")
        is_current = 1.2 <= file["metadata"].attrs["format_id"] < slp.SLP_FORMAT_ID_LIMIT
        has_tables = all(file[name].dtype.names for name in ("frames", "instances", "pred_points"))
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
        require(len(labels.skeletons) == 1, "there are several skeletons")
        self._parts: list[str] = labels.skeleton.node_names
        require(len({"instance", *self._parts}) > len(self._parts), "two columns have one name")
        self._survey()

    def _survey(self) -> None:
        """Checks that the tables are in order, and finds the size of the analysis file."""
        self._last_frame, self._animals_max, animals = -1, 0, 0
        is_used = np.zeros(len(self.labels.tracks) + 1, bool)
        for frames in self._frame_blocks(SURVEYED_FRAMES):
            starts, ends = frames["instance_id_start"], frames["instance_id_end"]
            numbers = np.concatenate([[self._last_frame], frames["frame_idx"].astype(np.int64)])
            is_ordered = (np.diff(numbers) > 0).all() and is_consecutive(starts, ends, animals)
            require(is_ordered, "the frames are not in order")
            rows = self._file["instances"][animals : int(ends[-1])]
            require((rows["instance_type"] == PREDICTED).all(), "some poses are labels")
            ids, size = np.arange(animals, int(ends[-1])), len(self._parts)
            found = [rows["instance_id"], rows["point_id_start"], rows["point_id_end"]]
            is_ordered = np.array_equal(found, [ids, ids * size, (ids + 1) * size])
            require(is_ordered, "the poses are not in order")
            # An animal without a track has -1, and so the last entry.
            is_used[rows["track"]] = True
            self._last_frame, animals = int(numbers[-1]), int(ends[-1])
            self._animals_max = max(self._animals_max, int((ends - starts).max()))
        self._used_tracks = np.flatnonzero(is_used[:-1])
        require(len(self._used_tracks) > 0 or not self.labels.tracks, "no track is used")
        self._block_frames = max(1, BLOCK_POINTS // (self._animals_max * len(self._parts)))

    def _frame_blocks(self, size: int) -> Iterator[Any]:
        table = self._file["frames"]
        return (table[start : start + size] for start in range(0, len(table), size))

    def _blocks(self) -> Iterator[Block]:
        size = len(self._parts)
        for frames in self._frame_blocks(self._block_frames):
            starts = frames["instance_id_start"].astype(np.int64)
            counts = frames["instance_id_end"].astype(np.int64) - starts
            first, stop = starts[0], starts[-1] + counts[-1]
            if first == stop:
                continue
            rows = self._file["pred_points"][first * size : stop * size]
            x, y = (np.where(rows["visible"], rows[axis], np.nan) for axis in "xy")
            yield Block(
                frame=np.repeat(frames["frame_idx"].astype(np.int64), counts),
                place=np.arange(first, stop) - np.repeat(starts, counts),
                instance=self._file["instances"][first:stop],
                points=np.stack([x, y, rows["score"]], axis=1, dtype=float).reshape(-1, size, 3),
            )

    def find_conflicts(self, conflicts: TrackConflicts) -> None:
        names = [str(track.name) for track in self.labels.tracks]
        for frames in self._frame_blocks(SURVEYED_FRAMES):
            starts, ends = (frames[name].astype(np.int64) for name in ("instance_id_start", "instance_id_end"))
            numbers = np.repeat(frames["frame_idx"].astype(np.int64), ends - starts)
            conflicts.add(numbers, self._file["instances"][starts[0] : ends[-1]]["track"], names)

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
        from sleap_io.io import analysis_h5

        tracks, parts = (1, len(names)), len(self._parts)
        shapes = ((*tracks, parts, 2), (*tracks, parts), tracks, tracks)
        arrays = (np.zeros(tracks, np.uint8), *map(np.zeros, shapes), names, 0)
        with mock.patch.object(analysis_h5, "to_analysis_arrays", return_value=arrays):
            sio.save_analysis_h5(self.labels, path)

    def _stretches(self, chunk: int) -> Iterator[tuple[int, Any, Any, Any]]:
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
