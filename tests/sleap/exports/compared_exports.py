"""Compares our tables with those that sleap-io writes for the shown poses. Arguments: FOLDER...

Each folder has `predictions.slp` and our tables of it. Prints what differs, as JSON.
"""

import json
import os
import sys
from pathlib import Path

import h5py
import numpy as np
import sleap_io as sio
from sleap_rtc_worker.poses.shown_poses import keep_shown


def described(path):
    """Returns a file's bytes, or the type, shape and bytes of each data set and attribute."""
    if path.suffix != ".h5":
        return {"text": path.read_bytes().replace(os.linesep.encode(), b"\n")}
    with h5py.File(path) as file:
        values = {name: file[name][()] for name in file}
        types = {name: file[name].dtype for name in file}
        for item in (file, *file.values()):
            for key, value in item.attrs.items():
                values[f"{item.name}@{key}"] = value
                types[f"{item.name}@{key}"] = item.attrs.get_id(key).dtype
    # sleap-io takes each pair from a set, so its order changes from run to run.
    pairs = json.loads(values["/@skeleton_symmetries"])
    values["/@skeleton_symmetries"] = json.dumps([*map(sorted, pairs)])
    # A job relinks its video first, which reorders these keys and writes 30.0 as 30.
    backend = json.loads(values["/@video_backend_metadata"], parse_int=float)
    values["/@video_backend_metadata"] = json.dumps(backend, sort_keys=True)
    arrays = {name: np.asarray(value) for name, value in values.items()}
    return {
        name: (
            types[name],
            types[name].metadata,
            one.shape,
            one.tolist() if one.dtype == object else one.tobytes(),
        )
        for name, one in arrays.items()
    }


def contents(folder):
    return {
        f"{path.name} {key}": value
        for path in folder.iterdir()
        if path.suffix in (".csv", ".h5")
        for key, value in described(path).items()
    }


def without_scores(label):
    """sleap-io orders labels by rules of its own, and leaves out their score columns."""
    unknown = np.full(len(label.skeleton), np.nan)
    return sio.PredictedInstance.from_numpy(
        label.numpy(), label.skeleton, unknown, np.nan, label.track, label.tracking_score
    )


def export(source, output):
    labels = sio.load_slp(str(source), open_videos=False)
    keep_shown(labels.labeled_frames)
    labels.labeled_frames.sort(key=lambda frame: frame.frame_idx)
    for frame in labels.labeled_frames:
        frame.instances = [x if hasattr(x, "score") else without_scores(x) for x in frame.instances]
    for index, video in enumerate(labels.videos):
        part = f".{index:03}_{Path(video.filename).stem}" if len(labels.videos) > 1 else ""
        # sleap-io tidies this path only when a video is moved.
        video.backend_metadata["filename"] = video.filename
        sio.save_csv(labels, output / f"predictions{part}.csv", video=video)
        if labels.find(video):
            sio.save_analysis_h5(labels, output / f"predictions{part}.analysis.h5", video=video)


differences = []
for folder in map(Path, sys.argv[1:]):
    (folder / "sleap-io").mkdir()
    export(folder / "predictions.slp", folder / "sleap-io")
    ours, theirs = contents(folder), contents(folder / "sleap-io")
    keys = sorted({*ours, *theirs})
    differences += [f"{folder.name}: {key}" for key in keys if ours.get(key) != theirs.get(key)]
print(json.dumps(differences))
