"""Gives every body part in an NWB file a row for each frame, with NaN in the gaps.

sleap-io leaves out the rows of a missing body part, but readers such as movement take row N for
frame N. It therefore writes only the file's structure, from one placeholder pose for each track.
"""

import itertools
from typing import Any

import h5py
import numpy as np
import sleap_io as sio

from ..poses.arrays import Floats

# Higher: a short track takes longer to write. Lower: a long one does.
CHUNK_FRAMES = 4_096
# Frames have one rate if their intervals differ by less.
EVEN_S = 1e-5

# The poses of each track's name, by frame number and in that order.
Tracks = dict[str, dict[int, Any]]


def resize(
    group: Any, name: str, shape: tuple[int, ...], chunks: tuple[int, ...], fill: float
) -> Any:
    """Replaces a data set with an empty one. Unwritten chunks take no space, so tracks are cheap."""
    old = group.pop(name)
    packing = {"compression": "gzip", "compression_opts": 1, "shuffle": True}
    new = group.create_dataset(name, shape, old.dtype, chunks=chunks, fillvalue=fill, **packing)
    new.attrs.update(old.attrs)
    return new


def poses_by_track(frames: list[Any]) -> Tracks:
    """No two poses of a frame may have tracks of one name."""
    tracks: Tracks = {}
    for frame in frames:
        for pose in frame.instances:
            tracks.setdefault(pose.track.name, {})[int(frame.frame_idx)] = pose
    return tracks


def placeholder_frame(video: Any, tracks: Tracks) -> Any:
    placeholders = []
    for poses in tracks.values():
        first = next(iter(poses.values()))
        zeros = np.zeros((len(first.skeleton), 2))
        placeholders.append(
            sio.PredictedInstance.from_numpy(
                zeros, first.skeleton, point_scores=zeros[:, 0], track=first.track
            )
        )
    return sio.LabeledFrame(video, 0, placeholders)


def write_poses(series: list[Any], poses: dict[int, Any], length: int) -> None:
    """`series` has one track's body parts, in the order of the skeleton."""
    chunk = min(CHUNK_FRAMES, length)
    positions = [resize(one, "data", (length, 2), (chunk, 2), np.nan) for one in series]
    scores = [resize(one, "confidence", (length,), (chunk,), np.nan) for one in series]
    for index, frames in itertools.groupby(poses, lambda frame: frame // chunk):
        start, stop = index * chunk, min((index + 1) * chunk, length)
        points = np.full((stop - start, len(series), 3), np.nan)
        for frame in frames:
            points[frame - start] = poses[frame].numpy(scores=True)
        points[np.isnan(points[..., :2]).any(axis=-1)] = np.nan
        for part, (position, score) in enumerate(zip(positions, scores)):
            position[start:stop], score[start:stop] = points[:, part, :2], points[:, part, 2]


def is_even(times: Floats) -> bool:
    steps = np.diff(times)
    return bool(len(steps) > 0 and steps[0] > 0 and np.ptp(steps) < EVEN_S)


def write_times(series: list[Any], times: Floats) -> None:
    """Stores a rate, or else one list of times to which the other series link.

    If the times are NaN, so is the rate. Any number would be read as seconds.
    """
    has_rate = is_even(times)
    if has_rate or np.isnan(times[0]):
        for one in series:
            del one["timestamps"]
            one.create_dataset("starting_time", data=0.0).attrs.update(
                rate=1 / (times[1] - times[0]) if has_rate else np.nan, unit="seconds"
            )
        return
    shared = resize(series[0], "timestamps", times.shape, (min(CHUNK_FRAMES, len(times)),), np.nan)
    shared[:] = times
    for one in series[1:]:
        del one["timestamps"]
        one["timestamps"] = h5py.SoftLink(shared.name)


def replace_placeholders(path: str, videos: list[tuple[Tracks, Any]]) -> None:
    """`videos` has the poses of each video in the file, and the times of all its frames."""
    # Without a cache, a full disk raises its error at the write.
    with h5py.File(path, "r+", rdcc_nbytes=0) as file:
        modules = file["processing"]
        for index, (tracks, times) in enumerate(videos):
            (module,) = (
                modules[name] for name in modules if name.startswith(f"SLEAP_VIDEO_{index:03}_")
            )
            all_series = []
            for name, poses in tracks.items():
                parts = next(iter(poses.values())).skeleton.node_names
                series = [module[f"track={name}"][part] for part in parts]
                write_poses(series, poses, len(times))
                all_series += series
            write_times(all_series, times)
