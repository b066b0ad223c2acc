"""Measures predictions and samples their videos. Arguments: ORDER

`quality_record.ts` describes the output, and `quality_rules.ts` decides what is a fault.
Only the videos in the order's `names` are opened, because labels can name any file.
"""

import dataclasses
import functools
import itertools
import json
import os
from collections.abc import Callable, Iterator
from typing import Any

import h5py
import numpy as np

from ..fixes.exact_frames import open_exactly
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..poses.arrays import Integers, Mask
from ..poses.flat_tables import has_video_indexes, read_rows
from ..quality.animal_measures import measure_animals
from ..quality.found_animals import Animals, read_animals, read_tracker_input
from ..quality.frame_coverage import measure_coverage, with_omitted_frames
from ..quality.picture_measures import measure_picture
from ..quality.picture_survey import join_surveys, read_surveys
from ..quality.possible_swaps import PLACES_MAX
from ..quality.quality_record import VideoMeasures, VideoRecord
from ..quality.track_measures import measure_tracks
from ..stage.memory_request import QUALITY_COST, admit_stage
from ..stage.partial_result import read_partial
from ..stage.progress import Progress, report_phase
from ..stage.stage_order import QualityOrder

# The frames, the pictures, the animals and the tracks.
VIDEO_STEPS = 4
# Higher: a thousand places make a large record.
TRACK_NAME_MAX = 100
# `quality_record.ts` reads no more.
RECORD_BYTES_MAX = 16 * 1024**2


def measure_video(
    video: Any,
    listed: Integers,
    animals: Animals,
    offered: Integers,
    order: QualityOrder,
    track_names: list[str],
    end_step: Callable[[], None],
) -> VideoMeasures:
    """`video` is None if it must not be opened. `listed` has the frames in the predictions."""
    exact = None if video is None else open_exactly(video.filename)
    surveys = [] if exact is None else read_surveys(exact.path, order.predictions)
    damaged = [one for survey in surveys for one in survey.get("damaged", [])]
    coverage, frames = measure_coverage(video, exact, listed, damaged, order)
    end_step()
    picture = None
    is_usable: Mask = np.ones(len(frames), bool)
    if video is not None:
        read = video.__getitem__ if exact is None else exact.read
        picture, is_usable = measure_picture(read, join_surveys(surveys, frames), frames, animals)
    end_step()
    stated = order.target_animals or order.max_tracks or 0
    found = measure_animals(animals, frames, is_usable, stated)
    end_step()
    return {
        **coverage,
        "picture": picture,
        "counts_all_animals": True,
        "counts_every_frame": True,
        "max_tracks": order.max_tracks,
        "target_animals": order.target_animals,
        **found,
        **measure_tracks(animals, offered, frames, found, track_names),
    }


def report_next(progress: Progress, steps: Iterator[int]) -> None:
    progress.report(next(steps))


def video_ids(videos: list[Any], used: set[int]) -> list[int]:
    """Before format 3, frames may refer to an embedded video by the number in its dataset's name."""
    if used == set(range(len(videos))):
        return list(range(len(videos)))
    groups = [str(video.backend_metadata.get("dataset")).split("/")[0] for video in videos]
    numbers = [group.removeprefix("video") for group in groups]
    return [int(number) if number.isdigit() else at for at, number in enumerate(numbers)]


def record_text(videos: list[VideoRecord], places_max: int = PLACES_MAX) -> str:
    """Drops the least likely places if labels have so many videos that no laptop would read them all."""
    for swaps in filter(None, (video["possible_swaps"] for video in videos)):
        swaps["places"] = [place for place in swaps["places"] if place["rank"] <= places_max]
    text = json.dumps({"format": 1, "videos": videos}, allow_nan=False)
    return (
        text
        if len(text) <= RECORD_BYTES_MAX or places_max == 0
        else record_text(videos, places_max // 2)
    )


def main(text: str) -> None:
    import sleap_io as sio
    from sleap_io.io.slp import read_videos

    order = QualityOrder(**json.loads(text))
    predictions = order.predictions
    report_phase("checking")
    admit_stage(predictions, QUALITY_COST)
    with open(order.names, encoding="utf-8") as listing:
        given = {os.path.realpath(here) for here, _ in json.load(listing)}
    with h5py.File(predictions, "r") as file:
        frames = read_rows(file, "frames")
        has_indexes = has_video_indexes(file)
        animals, kind = read_animals(file, frames, order.tracks_labels)
        # A track is stored as its first frame and its name, which may be a number.
        tracks = file["tracks_json"][:] if "tracks_json" in file else ()
        track_names = [str(json.loads(one)[1])[:TRACK_NAME_MAX] for one in tracks]
    keep_hdf5_axes()
    videos = read_videos(predictions, open_backend=False)
    if order.range is not None:
        # Predictions without frames may list no video.
        videos = videos or [sio.Video(order.source, open_backend=False)]
    used = set(frames["video"].tolist()) if len(frames) > 0 else set()
    tracker_input = read_tracker_input(predictions, kind, len(videos))
    records: list[VideoRecord] = []
    is_video_file = order.range is not None
    is_partial = read_partial(predictions) is not None
    if is_partial:
        order = dataclasses.replace(order, range=None)
    progress = Progress("checking", VIDEO_STEPS * len(videos), "steps")
    numbers = range(len(videos)) if has_indexes else video_ids(videos, used)
    for index, (video, number) in enumerate(zip(videos, numbers)):
        steps = itertools.count(VIDEO_STEPS * index)
        end_step = functools.partial(report_next, progress, steps)
        end_step()
        own = animals.where(animals.video == number)
        shown = frames["frame_idx"][frames["video"] == number] if number in used else own.frame
        offered = tracker_input[tracker_input[:, 0] == index]
        if is_partial:
            offered = offered[offered[:, 1] <= (shown.max() if len(shown) > 0 else -1)]
        # The tracker has also seen the empty frames that the file may omit.
        listed = np.union1d(np.union1d(shown.astype(np.int64), offered[:, 1]), own.frame)
        listed = with_omitted_frames(listed) if order.may_omit_frames else listed
        if len(listed) == 0 and order.range is None:
            continue
        paths = video.filename if isinstance(video.filename, list) else [video.filename]
        places = [os.path.realpath(path) for path in paths]
        is_given = is_video_file or all(
            {place, os.path.dirname(place)} & given and os.path.isfile(place) for place in places
        )
        video.open_backend = True
        name = paths[0].replace("\\", "/").split("/")[-1]
        measures = measure_video(
            video if is_given else None, listed, own, offered, order, track_names, end_step
        )
        records.append({"name": name, "index": index, **measures})
    progress.report(VIDEO_STEPS * len(videos))
    if not records:
        return print("There are no predicted frames to measure")
    unfinished = order.record + ".unfinished"
    with open(unfinished, "w", encoding="utf-8") as out:
        out.write(record_text(records))
    os.replace(unfinished, order.record)
