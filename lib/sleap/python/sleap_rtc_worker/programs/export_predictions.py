"""Exports predictions as NWB or as videos with skeletons. Arguments: ORDER

`names` is a JSON file of pairs: a path on this worker, and the same path as the job's owner writes
it. Each mp4 covers one video. Its pictures, and the times in an NWB file, are found as the
prediction found its frames: by counting from the video's start, or by sleap-io's seeking.

A file is written in the folder `scratch` and then moved, so that no half of one is delivered. For
each file that cannot be written, the reason is printed and appended to the file `warnings`, and
its code to `outcomes`. Earlier releases read those lines, so they must not be reworded.
"""

import contextlib
import json
import os
import re
import shutil
import sys
import traceback
from collections.abc import Callable, Iterator
from datetime import datetime, timezone
from functools import cached_property, partial
from typing import Any

import numpy as np
import sleap_io as sio

from ..exports.export_memory import admit_export
from ..exports.further_tracks import separate_tracks
from ..exports.nwb_names import fit_names_to_nwb
from ..exports.nwb_series import is_even, placeholder_frame, poses_by_track, replace_placeholders
from ..exports.whole_frames import frames_by_video, skeletons_of
from ..fixes.exact_frames import LAST_FRAME, ExactVideo, open_exactly
from ..fixes.replaced_reader import replace_reader
from ..fixes.video_decoders import DELAYED_MAX
from ..poses.arrays import Floats
from ..stage.program_state import retire_process
from ..stage.progress import Progress, report_phase
from ..stage.stage_order import ExportOrder
from ..stage.stage_outcome import record_missing_export
from ..upstream.availability import require_names
from ..upstream.patching import Function, intercept

# `prediction_export.ts` has the same endings.
# `isRenderedVideo` knows an mp4 by its ending, so that it is never tracked.
ENDINGS = {"nwb": ".nwb", "mp4": ".rendered.mp4"}
NAMED_MAX = 5
# What some models find instead of poses.
OTHER_RESULTS = ("centroids", "masks", "bboxes", "label_images")
# FFmpeg's formats that store times. It gives 25 frames a second to a raw stream, whatever its name.
TIMED_CONTAINERS = ("asf", "avi", "flv", "matroska", "mov", "mpeg", "mpegts")
# The pace of a rendered video, for images and HDF5, which have no frame rate.
DEFAULT_FPS = 30.0
# NWB requires a session's start, which no pose file records. sleap-io would state the present time.
UNKNOWN_SESSION = {
    "session_start_time": datetime.fromtimestamp(0, timezone.utc),
    "session_description": "Processed SLEAP pose data. The start of the session is not known: "
    "session_start_time and timestamps_reference_time hold the placeholder 1970-01-01.",
}


class Order(ExportOrder):
    @cached_property
    def places(self) -> dict[str, str]:
        with open(self.names, encoding="utf-8") as file:
            return {os.path.normpath(here): there for here, there in json.load(file)}


class NothingToExport(str):
    """A reason for a missing file that is no failure."""


def owner_path(order: Order, path: Any) -> Any:
    if isinstance(path, list):
        return [owner_path(order, each) for each in path]
    if not isinstance(path, str) or path == "":
        return path
    folder, name = os.path.split(os.path.normpath(path))
    whole = order.places.get(os.path.join(folder, name))
    return whole or (order.places[folder] + "/" + name if folder in order.places else path)


def name_as_owner(order: Order, labels: Any) -> None:
    for video in labels.videos:
        video.backend, video.open_backend = None, False
        video.replace_filename(owner_path(order, video.filename), open=False)
    labels.provenance = {key: owner_path(order, value) for key, value in labels.provenance.items()}


def first_file(video: Any) -> str:
    return str(video.filename[0] if isinstance(video.filename, list) else video.filename)


def name_of(order: Order, video: Any) -> str:
    path: str = owner_path(order, first_file(video))
    return path.replace("\\", "/").split("/")[-1]


def portable(name: str) -> str:
    """Returns a name that is valid on every system, and within an NWB file."""
    return re.sub(r'[<>:"|?*\x00-\x1f]', "_", name)


def warn(order: Order, line: str) -> None:
    print(line, file=sys.stderr)
    with open(order.warnings, "a", encoding="utf-8") as file:
        print(line, file=file)


def listed(items: list[str]) -> str:
    more = f" and {len(items) - NAMED_MAX} more" if len(items) > NAMED_MAX else ""
    return ", ".join(items[:NAMED_MAX]) + more


def counted_times(exact: ExactVideo) -> "Floats | None":
    """Returns the seconds since the first frame for each frame, if the file records them."""
    exact.limit(LAST_FRAME)
    if exact.packets.container not in TIMED_CONTAINERS:
        return None
    times: Floats = np.array([exact.time_of(frame) for frame in range(exact.stop)], dtype=float)
    # In AVI a frame has the time of a later packet, so the last few have none.
    count = max(len(np.trim_zeros(times, "b")), len(times) - DELAYED_MAX, 1)
    times[:] = (times - times[0]) / 1000
    steps = np.diff(times[:count])
    if not ((steps >= 0).all() and (len(times) == 1 or steps.any())):
        return None
    times[count:] = np.arange(count, len(times)) * steps[0] if is_even(times[:count]) else np.nan
    return times


def sought_time(backend: Any, frame: int) -> "float | None":
    """Returns the seconds of the picture that a seek finds, which takes the rate for even."""
    if backend.plugin == "pyav":
        seconds = backend.reader.metadata(index=frame)["time"]
        return None if seconds is None else float(seconds)
    import cv2

    backend.get_frame(frame)
    return float(backend.reader.get(cv2.CAP_PROP_POS_MSEC)) / 1000


def frame_times(order: Order, video: Any, frames: list[int]) -> "Floats | None":
    """Returns each frame's seconds since the first, or NaN. None if the video records no times."""
    backend = video.backend
    if hasattr(backend, "get_timestamp"):
        stamps = np.array([backend.get_timestamp(frame) for frame in range(len(video))])
        # The clock of a .seq file counts from 1970, so its last digits are rounding errors.
        counted = np.round(stamps - stamps[0], 6)
        if (np.diff(counted) < 0).any() or (len(counted) > 1 and not counted.any()):
            return None
    else:
        exact = None if backend is None else open_exactly(video.filename)
        if exact is None or (counted := counted_times(exact)) is None:
            return None
    times = np.pad(counted, (0, max(0, max(frames) + 1 - len(counted))), constant_values=np.nan)
    if order.reading == "seek" and getattr(backend, "plugin", None) in ("opencv", "pyav"):
        start = sought_time(backend, 0) or 0
        for frame in sorted(frames):
            if time := sought_time(backend, frame):
                times[frame] = time - start
            elif frame > 0 and not is_even(counted):
                # It is one of the last few pictures of an AVI file.
                times[frame] = np.nan
    return times


def missing_times(video: Any, frames: list[int]) -> tuple[Floats, str]:
    """Returns NaN for each frame, and the end of a sentence that says why."""
    length, *_ = video.backend_metadata.get("shape") or [0]
    reason = (
        "the video records none"
        if video.exists()
        else "the job did not get the video. Export the predictions again while it is in place"
    )
    return np.full(max(max(frames) + 1, length), np.nan), f"are not known (NaN), because {reason}"


def save_nwb(order: Order, labels: Any, videos: list[list[Any]], path: str) -> None:
    """`videos` has the frames of each video that has animals. sleap-io cannot write the others."""
    from sleap_io.io import nwb_predictions

    labels.tracks += [one for frames in videos for one in separate_tracks(frames, labels.tracks)]
    labels.videos = [frames[0].video for frames in videos]
    labels.skeletons = skeletons_of([frame for frames in videos for frame in frames])
    renamed = fit_names_to_nwb(labels)
    facts: dict[int, dict[str, Any]] = {}
    inexact: dict[str, list[str]] = {}
    series = []
    # The times and the poses of each video, and then the file.
    progress = Progress("exporting", 2 * len(videos) + 1, "steps", format="nwb")
    for index, (video, frames) in enumerate(zip(labels.videos, videos)):
        progress.report(2 * index)
        numbers = [int(frame.frame_idx) for frame in frames]
        known = frame_times(order, video, numbers)
        times, caveat = missing_times(video, numbers) if known is None else (known, None)
        progress.report(2 * index + 1)
        series.append((poses_by_track(frames), times))
        files = [owner_path(order, first_file(video))]
        own: dict[str, Any] = {"original_videos": files, "labeled_videos": files}
        if caveat is not None:
            inexact.setdefault(caveat, []).append(name_of(order, video))
            own["description"] = (
                f"Estimated positions in {name_of(order, video)}. The times {caveat}."
            )
        facts[id(video)] = own
    progress.report(2 * len(videos))
    name_as_owner(order, labels)
    # sleap-io tells videos apart by their file names, which those of a package share.
    for index, video in enumerate(labels.videos):
        video.filename = f"{index}/{portable(name_of(order, video))}"
    require_names("nwb_videos")

    # It also takes one description for all videos.
    @intercept("sleap_io.io.nwb_predictions:build_pose_estimation_container_for_track")
    def build(plain: Function, *args: Any, **options: Any) -> Any:
        table, _, track, video, given, *rest = args
        metadata = {**given, **facts[id(video)]}
        return plain(table, labels, track, video, metadata, *rest, **options)

    labels.labeled_frames = [
        placeholder_frame(video, tracks) for video, (tracks, _) in zip(labels.videos, series)
    ]
    nwb_predictions.write_nwb(labels, path, dict(UNKNOWN_SESSION))
    replace_placeholders(path, series)
    progress.report(2 * len(videos) + 1)
    if renamed:
        warn(order, f"The nwb file cannot hold some names, so it changes {listed(renamed)}.")
    for caveat, names in inexact.items():
        warn(order, f"The nwb file's times for {listed(list(dict.fromkeys(names)))} {caveat}.")


def save_mp4(
    order: Order, labels: Any, shown: list[Any], report: Callable[[int], None], path: str
) -> None:
    from sleap_io.io.video_reading import MediaVideo

    video, frames = shown[0].video, [frame.frame_idx for frame in shown]
    # sleap-io would give a pose without a track the colour of the first track.
    has_tracks = any(pose.track is not None for frame in shown for pose in frame.instances)
    tracks = labels.tracks + separate_tracks(shown, labels.tracks) if has_tracks else []
    # It draws every pose with the edges of the first skeleton.
    labels = sio.Labels(shown, [video], skeletons_of(shown), tracks)
    exact = open_exactly(video.filename) if order.reading == "count" else None
    if exact is not None:
        exact.limit(frames[-1] + 1)
        replace_reader(exact, compares=False)
    fps = isinstance(video.backend, MediaVideo) and getattr(video.backend, "fps", None)
    sio.render_video(
        labels,
        path,
        video=video,
        frame_inds=frames,
        fps=fps or DEFAULT_FPS,
        show_progress=False,
        progress_callback=lambda done, _total: report(done),
    )
    video.close()


def write_file(order: Order, part: str, save: Callable[[str], None]) -> "str | None":
    """Returns why the file could not be written, if it could not."""
    path = order.predictions[: -len(".slp")] + part + ENDINGS[order.file_format]
    unfinished = os.path.join(order.scratch, os.path.basename(path))
    try:
        save(unfinished)
        os.replace(unfinished, path)
    except Exception as error:  # noqa: BLE001 - the other files are still written
        # If it has filled the disk, not even the job's log could be written.
        with contextlib.suppress(OSError):
            os.truncate(unfinished, 0)
        traceback.print_exc()
        retire_process("an export has failed")
        return " ".join(f"writing it failed with {type(error).__name__}: {error}".split())[:300]
    return None


def export_nwb(order: Order, labels: Any) -> "str | None":
    """Returns why the file is missing, if it is."""
    videos = [frames for frames in frames_by_video(labels) if skeletons_of(frames)]
    if videos:
        return write_file(order, "", partial(save_nwb, order, labels, videos))
    if any(getattr(labels, name, None) for name in OTHER_RESULTS):
        return (
            "the predictions have centroids, masks or boxes instead of poses. "
            "Read those from the .slp file"
        )
    return NothingToExport("no animal was found")


def export(order: Order) -> "Iterator[tuple[str, str | None]]":
    """Yields the name of each file's video, if there are several, and why the file is missing."""
    report_phase("exporting", format=order.file_format)
    refusal = admit_export(order.source, order.file_format)
    if refusal is not None:
        yield "", refusal
        return
    # Only with open videos does sleap-io find the frames of one video out of a package.
    labels = sio.load_slp(order.source)
    if order.file_format == "nwb":
        yield "", export_nwb(order, labels)
        return
    videos = frames_by_video(labels) or [[]]
    progress, before = Progress("exporting", sum(map(len, videos)), format="mp4"), 0

    def report(done: int) -> None:
        progress.report(before + done)

    for index, frames in enumerate(videos):
        name = part = ""
        if len(labels.videos) > 1:
            name = name_of(order, labels.videos[index])
            part = f".{index:03}_{portable(os.path.splitext(name)[0])}"
        if frames:
            yield name, write_file(order, part, partial(save_mp4, order, labels, frames, report))
            before += len(frames)
            report(0)
        else:
            yield name, NothingToExport("the predictions have no frames to export")


def main(text: str) -> None:
    order = Order(**json.loads(text))
    missing: dict[str, list[str]] = {}
    os.makedirs(order.scratch, exist_ok=True)
    for name, reason in export(order):
        if reason is not None:
            missing.setdefault(reason, []).append(name)
    shutil.rmtree(order.scratch)
    for reason, videos in missing.items():
        subject = f" for {listed(videos)}" if any(videos) else ""
        line = f"No {order.file_format} file was written{subject}, because {reason.rstrip('.')}."
        warn(order, line)
        record_missing_export(order.outcomes, line, not isinstance(reason, NothingToExport))
