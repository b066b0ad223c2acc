"""Exports predictions. Arguments: ORDER

`names` is a JSON file of pairs: a path on this worker, and the same path as the job's owner writes
it. Each table and analysis file covers one video, like those that SLEAP's window exports. So
does each mp4. Its pictures, and the times in an NWB file, are found as the prediction found its
frames: by counting from the video's start, or by sleap-io's seeking.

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
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property, partial
from typing import Any

import numpy as np
import sleap_io as sio

from ..exports.export_memory import admit_export
from ..exports.nwb_names import fit_names_to_nwb
from ..exports.nwb_series import placeholder_frame, poses_by_track, replace_placeholders
from ..exports.streamed_export import NotStreamable, StreamedPredictions, csv_header
from ..exports.track_conflicts import TrackConflicts
from ..fixes.exact_frames import open_exactly, replace_reader
from ..fixes.video_decoders import DELAYED_MAX
from ..poses.shown_poses import keep_shown
from ..stage.memory_request import Size, admit_stage
from ..stage.program_state import retire_process
from ..stage.stage_order import ExportOrder
from ..stage.stage_outcome import record_missing_export
from ..upstream.availability import require_names
from ..upstream.patching import Function, intercept

# `prediction_export.ts` has the same endings.
# `isRenderedVideo` knows an mp4 by its ending, so that it is never tracked.
ENDINGS = {"csv": ".csv", "h5": ".analysis.h5", "nwb": ".nwb", "mp4": ".rendered.mp4"}
SAVERS = {"csv": "save_csv", "h5": "save_analysis_h5"}
# A person's label has no score of its own.
LABEL_SCORES = {"csv": np.nan, "h5": np.nan, "nwb": 1.0}
NAMED_MAX = 5
# For images and HDF5, which have no frame rate.
DEFAULT_FPS = 30.0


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
        # It is still the same video. sleap-io would drop its length, which analysis files need.
        recorded = dict(video.backend_metadata)
        video.backend, video.open_backend = None, False
        video.replace_filename(owner_path(order, video.filename), open=False)
        video.backend_metadata = {**recorded, **video.backend_metadata}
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


def as_prediction(pose: Any, score: float) -> Any:
    """sleap-io's writers choose and order labels by rules of their own, but leave predictions alone."""
    if isinstance(pose, sio.PredictedInstance):
        return pose
    return sio.PredictedInstance.from_numpy(
        pose.numpy(),
        pose.skeleton,
        point_scores=np.full(len(pose.skeleton), score),
        score=score,
        track=pose.track,
        tracking_score=pose.tracking_score,
    )


def prepare_frames(labels: Any, file_format: str) -> None:
    """Leaves the poses that SLEAP shows, in the order of their frames."""
    keep_shown(labels.labeled_frames)
    labels.labeled_frames.sort(key=lambda frame: frame.frame_idx)
    if file_format in LABEL_SCORES:
        for frame in labels.labeled_frames:
            frame.instances = [
                as_prediction(pose, LABEL_SCORES[file_format]) for pose in frame.instances
            ]


def uses_tracks(frames: list[Any]) -> bool:
    return any(pose.track is not None for frame in frames for pose in frame.instances)


def recorded_times(order: Order, video: Any, frames: list[int]) -> "dict[int, float | None]":
    """Returns the milliseconds that the video's file gives these frames, which start with 0."""
    backend = video.backend
    if hasattr(backend, "get_timestamp"):
        # The clock of a .seq file counts from 1970, so its last digits are rounding errors.
        start = backend.get_timestamp(0)
        return {frame: round(1000 * (backend.get_timestamp(frame) - start), 3) for frame in frames}
    exact = None if backend is None else open_exactly(video.filename)
    if exact is None:
        return {}
    last = range(max(0, frames[-1] - DELAYED_MAX), frames[-1] + 1)
    times: dict[int, float | None] = {}
    if order.reading == "count" or backend.plugin != "opencv":
        exact.limit(last.stop)
        times = {frame: exact.time_of(frame) for frame in sorted({*frames, *last})}
    else:
        import cv2

        for frame in frames:
            backend.get_frame(frame)
            times[frame] = backend.reader.get(cv2.CAP_PROP_POS_MSEC)
    # In AVI a frame has the time of a later packet, so the last few have none.
    for earlier, frame in zip(times, list(times)[1:]):
        if frame in last and times[frame] == 0 and backend.fps:
            times[frame] = (times[earlier] or 0) + (frame - earlier) * 1000 / backend.fps
    return times


def seeks_backwards(order: Order, video: Any, frames: list[int]) -> bool:
    """Returns whether unordered times are those of a sound file, in which a seek has landed early."""
    exact = open_exactly(video.filename) if order.reading == "seek" else None
    if exact is None:
        return False
    exact.limit(frames[-1] + 1)
    return exact.has_times


def frame_times(order: Order, video: Any, frames: list[int]) -> "tuple[Any, str | None]":
    """Returns seconds since the first frame, by frame number, and how they are inexact if they are.

    Only the times of `frames` are read. The others have no poses, and are spaced evenly.
    """
    frames = sorted({0, *frames})
    length, *_ = video.backend_metadata.get("shape") or [0]
    numbers = np.arange(max(frames[-1] + 1, length), dtype=float)
    fps = getattr(video, "fps", None) or video.backend_metadata.get("fps")
    known = recorded_times(order, video, frames)
    recorded = np.array([known.get(frame) for frame in frames], dtype=float)
    is_ordered = (np.diff(recorded) >= 0).all() and (len(frames) == 1 or recorded[-1] > recorded[0])
    if np.isfinite(recorded).all() and (is_ordered or seeks_backwards(order, video, frames)):
        times = np.interp(numbers, frames, (recorded - recorded[0]) / 1000)
        step = times[-1] / frames[-1] if len(frames) > 1 else 1 / (fps or DEFAULT_FPS)
        return times + step * (numbers - frames[-1]).clip(0), None
    if not fps:
        return numbers, "are frame numbers, because the video has no frame rate"
    return (
        numbers / fps,
        "assume an even frame rate, because the frames' own times are not available",
    )


def export_nwb(
    order: Order, labels: Any, conflicts: TrackConflicts, is_proofread: bool
) -> "str | None":
    """Returns why the file could not be written, if it could not."""
    has_several = len(labels.videos) > 1
    videos = [
        (labels.find(video), name_of(order, video) if has_several else "")
        for video in labels.videos
    ]
    if not any(frame.instances for frame in labels.labeled_frames):
        return NothingToExport("no animal was found")
    unidentified = TrackConflicts("nwb")
    for frames, name in videos:
        if len({id(pose.skeleton) for frame in frames for pose in frame.instances}) > 1:
            return "the poses of one video have several skeletons. Export csv instead"
        if not uses_tracks(frames):
            unidentified.add_frames(frames, name)
    if unidentified.untracked.count > 0:
        if not is_proofread:
            return "several animals in one frame have no identities. Add --tracking"
        where = unidentified.untracked.frames()
        return f"several animals have no track in {where}. Give them tracks in SLEAP, or export csv or h5"
    failure = write(order, labels, "")
    if failure is None:
        for frames, name in videos:
            conflicts.add_frames(frames, name)
    return failure


def save_nwb(order: Order, labels: Any, path: str) -> None:
    from sleap_io.io import nwb_predictions

    renamed = fit_names_to_nwb(labels)
    # sleap-io needs videos that have animals.
    shown = {id(frame.video) for frame in labels.labeled_frames if frame.instances}
    labels.videos = [video for video in labels.videos if id(video) in shown]
    facts: dict[int, dict[str, Any]] = {}
    inexact: dict[str, list[str]] = {}
    series = []
    for video in labels.videos:
        frames = labels.find(video)
        times, caveat = frame_times(order, video, [int(frame.frame_idx) for frame in frames])
        series.append((poses_by_track(frames), times))
        files = [owner_path(order, first_file(video))]
        own: dict[str, Any] = {"original_videos": files, "labeled_videos": files}
        if caveat is not None:
            inexact.setdefault(caveat, []).append(name_of(order, video))
            own["description"] = (
                f"Estimated positions in {name_of(order, video)}. The times {caveat}."
            )
        facts[id(video)] = own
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
    nwb_predictions.write_nwb(labels, path)
    replace_placeholders(path, series)
    if renamed:
        warn(order, f"The nwb file cannot hold some names, so it changes {listed(renamed)}.")
    for caveat, videos in inexact.items():
        warn(order, f"The nwb file's times for {listed(list(dict.fromkeys(videos)))} {caveat}.")


def save_csv(labels: Any, path: str, video: Any) -> None:
    # Tracks without poses remain if a proofreader has deleted them all. sleap-io would write no columns.
    if (
        labels.tracks
        and labels.skeletons
        and not any(frame.instances for frame in labels.find(video))
    ):
        with open(path, "w", encoding="utf-8", newline="") as file:
            file.write(csv_header(labels.skeletons[0].node_names))
    else:
        sio.save_csv(labels, path, video=video)


def save_analysis(labels: Any, path: str, video: Any) -> None:
    """sleap-io drops the poses without a track if the labels list any track, even an unused one."""
    tracks = labels.tracks
    labels.tracks = tracks if uses_tracks(labels.find(video)) else []
    try:
        sio.save_analysis_h5(labels, path, video=video)
    finally:
        labels.tracks = tracks


def save_mp4(order: Order, labels: Any, path: str, video: Any) -> None:
    from sleap_io.io.video_reading import MediaVideo

    frames = sorted({frame.frame_idx for frame in labels.find(video)})
    exact = open_exactly(video.filename) if order.reading == "count" else None
    if exact is not None:
        exact.limit(frames[-1] + 1)
        replace_reader(exact, compares=False)
    fps = isinstance(video.backend, MediaVideo) and getattr(video.backend, "fps", None)
    sio.render_video(
        labels, path, video=video, frame_inds=frames, fps=fps or DEFAULT_FPS, show_progress=False
    )
    video.close()


def write(order: Order, labels: Any, part: str, **options: Any) -> "str | None":
    """Returns why the file could not be written, if it could not."""
    if order.file_format in SAVERS and not hasattr(sio, SAVERS[order.file_format]):
        return f"the worker's sleap-io {sio.__version__} cannot write this format"
    savers: dict[str, Callable[..., None]] = {
        "csv": save_csv,
        "h5": save_analysis,
        "nwb": partial(save_nwb, order),
        "mp4": partial(save_mp4, order),
    }
    return write_file(order, part, lambda path: savers[order.file_format](labels, path, **options))


def write_file(order: Order, part: str, save: Callable[[str], None]) -> "str | None":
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


def export(
    order: Order, labels: Any, conflicts: TrackConflicts
) -> "Iterator[tuple[str, str | None]]":
    """Yields the name of each file's video, if there are several, and why the file is missing."""
    # Tracking such a file again could discard a person's work.
    is_proofread = bool(labels.tracks) or any(
        frame.has_user_instances for frame in labels.labeled_frames
    )
    prepare_frames(labels, order.file_format)
    if order.file_format == "nwb":
        yield "", export_nwb(order, labels, conflicts, is_proofread)
        return
    if order.file_format != "mp4":
        name_as_owner(order, labels)
    shown = {id(frame.video) for frame in labels.labeled_frames}
    for index, video in enumerate(labels.videos or [None]):
        name = part = ""
        if len(labels.videos) > 1:
            name = name_of(order, video)
            part = f".{index:03}_{portable(os.path.splitext(name)[0])}"
        # sleap-io cannot write `h5` without frames. sleap-nn skips such a file too.
        if id(video) in shown or (order.file_format == "csv" and len(labels.videos) == 1):
            failure = write(order, labels, part, video=video)
            if failure is None and order.file_format != "mp4":
                conflicts.add_frames(labels.find(video), name)
            yield name, failure
        else:
            yield name, NothingToExport("the predictions have no frames to export")


def export_all(
    order: Order, source: str, conflicts: TrackConflicts
) -> "Iterable[tuple[str, str | None]]":
    if order.file_format in SAVERS:
        try:
            streamed = StreamedPredictions(source)
        except NotStreamable as reason:
            print(f"Exporting with sleap-io {sio.__version__}, in memory, because {reason}")
        else:
            admit_stage(source, Size())
            print("Exporting in blocks")
            name_as_owner(order, streamed.labels)
            save = streamed.save_csv if order.file_format == "csv" else streamed.save_analysis
            failure = write_file(order, "", save)
            if failure is None:
                streamed.find_conflicts(conflicts)
            return [("", failure)]
    refusal = admit_export(source, order.file_format)
    if refusal is not None:
        return [("", refusal)]
    # Only with open videos does sleap-io find the frames of one video out of a package.
    return export(order, sio.load_slp(source), conflicts)


def main(text: str) -> None:
    order = Order(**json.loads(text))
    missing: dict[str, list[str]] = {}
    os.makedirs(order.scratch, exist_ok=True)
    conflicts = TrackConflicts(order.file_format)
    for name, reason in export_all(order, order.source, conflicts):
        if reason is not None:
            missing.setdefault(reason, []).append(name)
    shutil.rmtree(order.scratch)
    for reason, videos in missing.items():
        subject = f" for {listed(videos)}" if any(videos) else ""
        line = f"No {order.file_format} file was written{subject}, because {reason.rstrip('.')}."
        warn(order, line)
        record_missing_export(order.outcomes, line, not isinstance(reason, NothingToExport))
    for line in conflicts.warnings():
        warn(order, line)
