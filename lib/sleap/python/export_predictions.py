"""Exports predictions. Arguments: PREDICTIONS NAMES FORMAT SCRATCH WARNINGS [count|seek]

NAMES is a JSON file of pairs: a path on this worker, and the same path as the job's owner writes
it. Each table and analysis file covers one video, like those that SLEAP's window exports. So
does each mp4, whose frames are found by counting from the video's start, or by sleap-io's seeking.

A file is written in the folder SCRATCH and then moved, so that no half of one is delivered. For
each file that cannot be written, the reason is printed and appended to the file WARNINGS.
"""

import json
import os
import re
import shutil
import sys
import traceback
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import numpy as np
import sleap_io as sio

if TYPE_CHECKING:
    # At run time, that file's text precedes this one if the format is mp4.
    from exact_frames import open_exactly, replace_reader  # noqa: TC004

# `isRenderedVideo` knows an mp4 by its ending, so that it is never tracked.
ENDINGS = {"csv": ".csv", "h5": ".analysis.h5", "nwb": ".nwb", "mp4": ".rendered.mp4"}
SAVERS = {"csv": "save_csv", "h5": "save_analysis_h5"}
NAMED_MAX = 5
# For images and HDF5, which have no frame rate.
DEFAULT_FPS = 30.0

predictions, names, file_format, scratch, warnings, *reading = sys.argv[1:]
with open(names, encoding="utf-8") as file:
    places = {os.path.normpath(here): there for here, there in json.load(file)}


def owner_path(path: Any) -> Any:
    if isinstance(path, list):
        return [owner_path(each) for each in path]
    if not isinstance(path, str) or path == "":
        return path
    folder, name = os.path.split(os.path.normpath(path))
    whole = places.get(os.path.join(folder, name))
    return whole or (places[folder] + "/" + name if folder in places else path)


def load_as_owner() -> Any:
    labels = sio.load_slp(predictions, open_videos=False)
    for video in labels.videos:
        # It is still the same video. sleap-io would drop its length, which analysis files need.
        recorded = dict(video.backend_metadata)
        video.replace_filename(owner_path(video.filename), open=False)
        video.backend_metadata = {**recorded, **video.backend_metadata}
    labels.provenance = {key: owner_path(value) for key, value in labels.provenance.items()}
    return labels


def nwb_obstacle(labels: Any) -> "str | None":
    frames = [frame.instances for frame in labels.labeled_frames if frame.instances]
    if not frames:
        return "no animal was found"
    has_user_labels = any(frame.has_user_instances for frame in labels.labeled_frames)
    if not has_user_labels and any(len({id(x.track) for x in each}) < len(each) for each in frames):
        return "several animals in one frame have no identities. Add --tracking"
    return None


def save_nwb(labels: Any, path: str) -> None:
    from sleap_io.io import nwb_predictions

    # sleap-io needs named skeletons, and videos that have animals and one file name each.
    for skeleton in labels.skeletons:
        skeleton.name = skeleton.name or "animal"
    shown = {id(frame.video) for frame in labels.labeled_frames if frame.instances}
    labels.videos = [video for video in labels.videos if id(video) in shown]
    for video in labels.videos:
        if isinstance(video.filename, list):
            video.replace_filename(video.filename[0], open=False)
    if any(frame.has_user_instances for frame in labels.labeled_frames):
        sio.save_nwb(labels, path)
        return
    # Times are frame numbers. By itself, sleap-io fails unless the animals are in every frame from
    # the first, and it rounds the rate of every second frame, 0.5, down to 0.
    times = np.arange(max(frame.frame_idx for frame in labels.labeled_frames) + 1.0)
    vars(nwb_predictions)["int"] = float
    nwb_predictions.write_nwb(labels, path, pose_estimation_metadata={"video_timestamps": times})


def save_mp4(labels: Any, path: str, video: Any) -> None:
    from sleap_io.io.video_reading import MediaVideo

    frames = sorted({frame.frame_idx for frame in labels.find(video)})
    exact = open_exactly(video.filename) if reading == ["count"] else None
    if exact is not None:
        exact.limit(frames[-1] + 1)
        replace_reader(exact, compares=False)
    fps = isinstance(video.backend, MediaVideo) and getattr(video.backend, "fps", None)
    sio.render_video(
        labels, path, video=video, frame_inds=frames, fps=fps or DEFAULT_FPS, show_progress=False
    )
    video.close()


def write(labels: Any, part: str, **options: Any) -> "str | None":
    """Returns why the file could not be written, if it could not."""
    own_savers: dict[str, Any] = {"nwb": save_nwb, "mp4": save_mp4}
    save = own_savers.get(file_format) or getattr(sio, SAVERS[file_format], None)
    if save is None:
        return f"the worker's sleap-io {sio.__version__} cannot write this format"
    path = predictions[: -len(".slp")] + part + ENDINGS[file_format]
    unfinished = os.path.join(scratch, os.path.basename(path))
    try:
        save(labels, unfinished, **options)
        os.replace(unfinished, path)
    except Exception as error:  # noqa: BLE001 - the other files are still written
        traceback.print_exc()
        return " ".join(f"writing it failed with {type(error).__name__}: {error}".split())[:300]
    return None


def export(labels: Any) -> "Iterator[tuple[str, str | None]]":
    """Yields the name of each file's video, if there are several, and why the file is missing."""
    if file_format == "nwb":
        yield "", nwb_obstacle(labels) or write(labels, "")
        return
    shown = {id(frame.video) for frame in labels.labeled_frames}
    for index, video in enumerate(labels.videos or [None]):
        name = part = ""
        if len(labels.videos) > 1:
            path = video.filename[0] if isinstance(video.filename, list) else video.filename
            path = owner_path(path) if file_format == "mp4" else path
            name = path.replace("\\", "/").split("/")[-1]
            # A result's name must be valid on every system.
            stem = re.sub(r'[<>:"|?*\x00-\x1f]', "_", os.path.splitext(name)[0])
            part = f".{index:03}_{stem}"
        # sleap-io cannot write `h5` without frames. sleap-nn skips such a file too.
        if id(video) in shown or (file_format == "csv" and len(labels.videos) == 1):
            yield name, write(labels, part, video=video)
        else:
            yield name, "the predictions have no frames to export"


def warn(reason: str, videos: list[str]) -> None:
    more = f" and {len(videos) - NAMED_MAX} more" if len(videos) > NAMED_MAX else ""
    subject = f" for {', '.join(videos[:NAMED_MAX])}{more}" if any(videos) else ""
    line = f"No {file_format} file was written{subject}, because {reason.rstrip('.')}."
    with open(warnings, "a", encoding="utf-8") as file:
        print(line, file=file)
    print(line, file=sys.stderr)


def main() -> None:
    missing: dict[str, list[str]] = {}
    os.makedirs(scratch, exist_ok=True)
    labels = sio.load_slp(predictions) if file_format == "mp4" else load_as_owner()
    for name, reason in export(labels):
        if reason is not None:
            missing.setdefault(reason, []).append(name)
    shutil.rmtree(scratch)
    for reason, videos in missing.items():
        warn(reason, videos)


main()
