"""Describes every result in a folder as lines of text. Prints them as JSON. Argument: FOLDER

Two folders with equal lines hold the same results, apart from times, IDs and their own paths.
"""

from __future__ import annotations

import csv
import hashlib
import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import h5py
import numpy as np
import sleap_io as sio
import torch
from omegaconf import OmegaConf
from projects import identify
from recordings import NO_TIME

INPUTS = re.compile(r"\.(mp4|mov|mkv|avi|png)$|^labels\.slp$", re.IGNORECASE)
# The differences "Provenance" and "Worker settings" of the manual, and what no two runs share.
PROVENANCE = re.compile(r"(provenance|sleap-rtc-(quality|accuracy))\.json$|(^|/)quality\.csv$")
H5_PROVENANCE = re.compile(r"^(provenance|labels_path|@video_backend_metadata)$")
# Our analysis files have the layout of sleap-io 0.9. A later one shares only these, if it has poses.
H5_POSES = re.compile(r"^(tracks|\w+_scores|track_occupancy|track_names|node_names)$")
HAS_LATER_LAYOUT = not sio.__version__.startswith("0.9.")
NWB_PROVENANCE = re.compile(
    r"^(specifications|identifier|file_create_date|session_\w+|timestamps_reference_time)"
    r"|(object_id|/scorer|@\.specloc)$|/(timestamps|starting_time)\b"
)
METRICS_PROVENANCE = re.compile(r"\bvideo_paths$")
WORKER_SETTINGS = re.compile(
    r"^trainer_config\.(trainer_(accelerator|devices?|device_indices|strategy)|ckpt_dir|zmq"
    r"|resume_ckpt_path)\b"
    r"|^data_config\.(train_labels_path|val_labels_path|test_file_path|cache_img_path)\b"
)
# The difference "Frame cache". The weights must still be equal.
FRAME_CACHE = re.compile(r"^data_config\.data_pipeline_fw torch_dataset$")


def digest(values: Any) -> str:
    array = np.asarray(values)
    return f"{array.dtype} {array.shape} {hashlib.sha256(array.tobytes()).hexdigest()[:16]}"


def own_path(text: str) -> str:
    """Removes the folder of the project's copy."""
    return re.sub(rf"({re.escape(str(Path.cwd()))}/)?(reference|laptop)/", "", text)


def labels_lines(path: Path) -> Iterator[str]:
    """Opens labels as their owner would: each frame's picture comes from the video they name."""
    numbered = Path("remote.json")
    remote = json.loads(numbered.read_text()) if numbered.exists() else None
    # Outside the project, sleap-io would replace a relative path with a namesake beside the labels.
    labels = sio.load_slp(str(path), open_videos=remote is not None)
    for video in labels.videos:
        first = video.filename if isinstance(video.filename, str) else video.filename[0]
        if remote is None:
            shape = video.backend_metadata.get("shape")
            yield f"video {labels.videos.index(video)}: {own_path(first)} {shape}"
        elif first in remote:
            video.replace_filename(remote[first])
    yield f"tracks {[track.name for track in labels.tracks]}"
    yield f"skeletons {[(one.node_names, one.edge_inds) for one in labels.skeletons]}"
    for frame in labels:
        shown = f"video {labels.videos.index(frame.video)}"
        if remote is not None:
            shown = identify(frame.image) if frame.video.exists() else frame.video.filename
        poses = [
            (one.track and one.track.name, one.tracking_score, getattr(one, "score", None))
            + tuple(one.points.tolist())
            for one in frame.instances
        ]
        yield f"{frame.frame_idx}: {shown} {poses}"


def times_of(series: Any) -> Any:
    """NWB lists times, or gives their rate. Matroska rounds them, so compare ticks of 1/60 s."""
    if "timestamps" in series:
        return np.nan_to_num(series["timestamps"][()], nan=NO_TIME)
    start = series["starting_time"]
    return start[()] + np.arange(len(series["data"])) / start.attrs["rate"]


def found_rows(series: Any) -> Any:
    """The difference "Exports": sleap-io's NWB files have no rows for a missing body part."""
    return np.isfinite(series["data"][()]).all(axis=1)


def hdf5_lines(path: Path, ignored: re.Pattern[str]) -> Iterator[str]:
    values: dict[str, Any] = {}

    def visit(name: str, item: Any) -> None:
        if item.attrs.get("neurodata_type") == "PoseEstimationSeries":
            values[f"{name}/ticks"] = np.rint(60 * times_of(item)[found_rows(item)]).astype(int)
        values.update({f"{name}@{key}": value for key, value in item.attrs.items()})
        if isinstance(item, h5py.Dataset):
            # The difference "Exports": they are made from the .slp file, which rounds scores.
            values[name] = item[()].astype(np.float32) if name.endswith("_scores") else item[()]
            if name.endswith(("/data", "/confidence")):
                values[name] = values[name][found_rows(item.parent)]

    with h5py.File(path) as file:
        visit("", file)
        file.visititems(visit)
    if HAS_LATER_LAYOUT and path.suffix == ".h5":
        has_poses = np.size(values.get("tracks", ())) > 0
        values = {name: one for name, one in values.items() if has_poses and H5_POSES.match(name)}
    for name, value in values.items():
        if not ignored.search(name):
            is_numeric = np.asarray(value).dtype.kind in "biuf"
            yield f"{name} {digest(value) if is_numeric else own_path(text_of(value))}"


def text_of(value: Any) -> str:
    items = np.ravel(value).tolist()
    return " ".join(item.decode() if isinstance(item, bytes) else str(item) for item in items)


def flattened(key: str, value: Any, ignored: re.Pattern[str]) -> Iterator[str]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from flattened(f"{key}.{name}".lstrip("."), inner, ignored)
    elif not ignored.search(key):
        yield f"{key} {value}"


def lines_of(path: Path) -> Iterator[str]:
    if path.name == "training_log.csv":
        for row in csv.DictReader(path.read_text().splitlines()):
            yield from (f"{row['epoch']} {key} {row[key]}" for key in row if key.endswith("loss"))
    elif path.name == "training_config.yaml":
        for line in flattened("", OmegaConf.to_container(OmegaConf.load(path)), WORKER_SETTINGS):
            if not FRAME_CACHE.search(line):
                yield line
    elif path.suffix == ".json":
        yield from flattened("", json.loads(path.read_text()), METRICS_PROVENANCE)
    elif path.suffix == ".ckpt":
        checkpoint = torch.load(path, weights_only=False)
        weights = torch.cat([one.flatten() for one in checkpoint["state_dict"].values()])
        yield f"epoch {checkpoint['epoch']} {digest(weights)}"
    elif path.suffix == ".slp":
        yield from labels_lines(path)
    elif path.suffix in (".h5", ".nwb"):
        yield from hdf5_lines(path, H5_PROVENANCE if path.suffix == ".h5" else NWB_PROVENANCE)
    elif path.suffix == ".csv":
        for number, line in enumerate(path.read_text().splitlines()):
            yield f"{number} {own_path(line)}"


def summarize(folder: Path) -> Iterator[str]:
    for path in folder.rglob("*"):
        name = re.sub(r"\.job-\w+", ".JOB", os.path.relpath(path, folder))
        if path.is_file() and not INPUTS.search(name) and not PROVENANCE.search(name):
            yield f"{name} exists"
            yield from (f"{name} {line}" for line in lines_of(path))


if __name__ == "__main__":
    print(json.dumps(sorted(summarize(Path(sys.argv[1])))))
