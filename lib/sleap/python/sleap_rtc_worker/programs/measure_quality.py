"""Measures predictions and samples their videos. Arguments: ORDER

`quality_record.ts` describes the output, and `quality_rules.ts` decides what is a fault.
Only the videos in the order's `names` are opened, because labels can name any file.

Stretches are found by position among the predicted frames, which need not be consecutive.
"""

import functools
import json
import os
import struct
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import h5py
import numpy as np

from ..fixes.exact_frames import LAST_FRAME, open_exactly
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..fixes.video_decoders import hidden_flags
from ..hooks.tracker_input import DETECTION_KINDS, TRACKER_INPUT_NAME, UNKNOWN_VIDEO
from ..poses.flat_tables import read_rows
from ..poses.shown_poses import LABELLED, shown_rows
from ..quality.picture_sample import (
    CLIPPED_LEVELS,
    DARK_LEVELS,
    FROZEN_CHANGE,
    FROZEN_LEVELS,
    SAMPLES,
    Sample,
    even_positions,
    gray_of,
    take_sample,
)
from ..quality.picture_survey import Survey, load_surveys
from ..quality.possible_swaps import PLACES_MAX, find_possible_swaps
from ..quality.swap_odds import link_sightings
from ..stage.memory_request import QUALITY_COST, admit_stage
from ..stage.stage_order import QualityOrder

BLOCK_ROWS = 20_000
# Higher: a thousand places make a large record.
TRACK_NAME_MAX = 100
# `quality_record.ts` reads no more.
RECORD_BYTES_MAX = 16 * 1024**2
RANGES_MAX = 20
# Numbers of animals that are further from the usual one count as this far. A record holds 32.
COUNT_REACH = 15
# Scores are median-filtered, and shorter stretches than this are flicker.
LASTING_FRAMES = 9
# So many consecutive frames are judged as a clip would be. `quality_rules.ts` has the same number.
WINDOW_FRAMES = 1_000
# A window with fewer extra tracks is not fragmented. `quality_rules.ts` has the same number.
WINDOW_BREAKS = 3
# A longer gap between existing predictions may lie between two ranges that were predicted.
OMITTED_FRAMES_MAX = 100
# Jumps or track breaks that are at most this many frames apart form one stretch.
CLUSTER_FRAMES = 30
# Stretches of still animals, and of an unusual count, that are sampled too.
SUSPECTS = 6
# Each whole window adds as many, up to this number. Higher: a long video takes longer to measure.
MORE_SUSPECTS_MAX = 60
# A stretch with this share of sound frames is no suspect. Cameras repeat a frame now and then.
SOUND_SHARE = 0.9
STILL_PX = 0.25
# A key frame encodes a frozen picture anew, which changes its thumbnail by up to so many levels.
KEY_FRAME_LEVELS = 8
# The standard deviation of a dark picture that still comes from a sensor.
GRAIN_MIN = 0.3
# After a frozen picture, animals move by so many of their next steps at once. They also move by so
# many pixels and this share of their size, since a sleeping animal twitches.
LEAP_STEPS, LEAP_PX, LEAP_SHARE = 3, 4, 0.2

Runs = list[tuple[int, int]]


class Animals(NamedTuple):
    """One array entry for each predicted animal. What it lacks is NaN, or -1 for the track."""

    video: Any
    frame: Any
    track: Any
    x: Any
    y: Any
    size: Any
    score: Any
    missing: Any

    def where(self, mask: Any) -> "Animals":
        return Animals(*(column[mask] for column in self))


def describe_poses(instances: Any, table: Any) -> Any:
    """Returns the x, y, size, score and missing share of some instances, as five rows."""
    starts = instances["point_id_start"].astype(np.int64)
    lengths = instances["point_id_end"].astype(np.int64) - starts
    points = read_rows(table, starts.min(), (starts + lengths).max())
    parts = np.arange(lengths.max())
    rows = np.minimum((starts - starts.min())[:, None] + parts, len(points) - 1)
    is_found = (parts < lengths[:, None]) & (points["visible"] & np.isfinite(points["x"]))[rows]
    x, y = (np.where(is_found, points[name][rows], np.nan) for name in ("x", "y"))
    # A person's labels have no scores.
    has_scores = "score" in points.dtype.names
    score = np.where(is_found, points["score"][rows], np.nan) if has_scores else None
    found = is_found.sum(axis=1)
    means = [
        found * np.nan if values is None else np.nansum(values, axis=1) / np.where(found, found, np.nan)
        for values in (x, y, score)
    ]
    spans = [np.fmax.reduce(values, axis=1) - np.fmin.reduce(values, axis=1) for values in (x, y)]
    size = np.where(found > 1, np.hypot(*spans), np.nan)
    return np.array([*means[:2], size, means[2], 1 - found / lengths], np.float32)


def instance_blocks(file: Any) -> Iterator[Any]:
    """Yields the instances that have points, in blocks, since a day of them would not fit in memory."""
    for start in range(0, len(file["instances"]), BLOCK_ROWS):
        rows = read_rows(file["instances"], start, start + BLOCK_ROWS)
        yield rows[rows["point_id_end"] > rows["point_id_start"]]


def is_among(values: Any, ordered: Any) -> Any:
    return np.searchsorted(ordered, values, "right") > np.searchsorted(ordered, values)


def hidden_predictions(file: Any) -> Any:
    """Returns the sorted IDs of the predictions that a person's labels replace."""
    ids = [block["frame_id"][block["instance_type"] == LABELLED] for block in instance_blocks(file)]
    labelled = np.unique(np.concatenate(ids))
    poses = np.concatenate([block[is_among(block["frame_id"], labelled)] for block in instance_blocks(file)])
    return np.sort(np.delete(poses["instance_id"], shown_rows(poses)))


def read_animals(file: Any, frames: Any, counts_labels: bool) -> tuple[Animals, str]:
    """Also returns their kind."""
    has_labels = counts_labels and len(file.get("points", ())) > 0
    hidden = hidden_predictions(file) if has_labels else np.zeros(0, np.int64)
    blocks = []
    for block in instance_blocks(file):
        at = np.searchsorted(frames["frame_id"], block["frame_id"])
        is_label = block["instance_type"] == LABELLED
        is_kept = ~is_label & ~is_among(block["instance_id"], hidden)
        for is_read, table in ((is_kept, "pred_points"), (is_label & has_labels, "points")):
            rows, shown = block[is_read], frames[at[is_read]]
            if len(rows) > 0:
                place = (shown["video"].copy(), shown["frame_idx"].astype(np.int64))
                blocks.append((*place, rows["track"].copy(), *describe_poses(rows, file[table])))
    if blocks:
        return Animals(*map(np.concatenate, zip(*blocks))), "poses"
    video = frame = track = np.zeros(0, np.int64)
    # These stand in for poses in the predictions of segmentation, box and centroid models.
    kind = next((name for name in DETECTION_KINDS[1:] if len(file.get(name, ())) > 0), "poses")
    if kind != "poses":
        video, frame, track = (file[kind][key][:] for key in ("video", "frame_idx", "track"))
    unknown = np.full(len(frame), np.nan)
    return Animals(video, frame.astype(np.int64), track, *[unknown] * 5), kind


def read_tracker_input(predictions: str, kind: str, videos: int) -> Any:
    """Returns the video, frame and number of detections of each frame that the tracker was given."""
    path = os.path.join(os.path.dirname(predictions), TRACKER_INPUT_NAME)
    numbers = np.fromfile(path, np.int32) if os.path.exists(path) else np.zeros(0, np.int32)
    rows = numbers.reshape(-1, 2 + len(DETECTION_KINDS))[:, [0, 1, 2 + DETECTION_KINDS.index(kind)]]
    if videos == 1:
        rows[rows[:, 0] == UNKNOWN_VIDEO, 0] = 0
    return rows


def runs_of(mask: Any, least: int = 1) -> Runs:
    """Returns the first and last position of each run of true values, longest first."""
    edges = np.flatnonzero(np.diff(np.concatenate([[False], mask, [False]]))).reshape(-1, 2)
    edges = edges[edges[:, 1] - edges[:, 0] >= least]
    order = np.argsort(edges[:, 0] - edges[:, 1], kind="stable")
    return [(int(start), int(stop) - 1) for start, stop in edges[order]]


def stretches(runs: Runs, frames: Any) -> dict[str, Any]:
    ranges = [[int(frames[first]), int(frames[last])] for first, last in runs[:RANGES_MAX]]
    return {"frames": sum(last - first + 1 for first, last in runs), "ranges": ranges}


def peak(events: Any) -> int:
    """Returns the most events in any window. `events` has their number in each frame."""
    before = np.concatenate([np.zeros(WINDOW_FRAMES, np.int64), np.cumsum(events)])
    return int((before[WINDOW_FRAMES:] - before[:-WINDOW_FRAMES]).max(initial=0))


def clusters(events: Any) -> dict[str, Any]:
    """Groups the frames of events into stretches, those with the most events first."""
    events = np.sort(events)
    groups = np.split(events, np.flatnonzero(np.diff(events) > CLUSTER_FRAMES) + 1)
    worst = sorted(filter(len, groups), key=len, reverse=True)[:RANGES_MAX]
    return {"frames": len(events), "ranges": [[int(one[0]), int(one[-1])] for one in worst]}


def is_mostly(mask: Any) -> Any:
    """Applies a median filter, which removes flicker."""
    padded = np.pad(mask.astype(np.int32), LASTING_FRAMES // 2, mode="symmetric")
    return np.convolve(padded, np.ones(LASTING_FRAMES, np.int32), "valid") > LASTING_FRAMES // 2


def usual_count(counts: Any) -> int:
    """Returns the upper median of the frames that have animals."""
    found = np.sort(counts[counts > 0])
    return int(found[len(found) // 2]) if len(found) > 0 else 0


def summary(values: Any, reduce: Callable[[Any], Any]) -> "float | None":
    finite = values[np.isfinite(values)]
    return round(float(reduce(finite)), 4) if len(finite) > 0 else None


def is_file_cut(path: str) -> bool:
    """Returns whether an MP4, AVI or Matroska file is shorter than its own structure says."""
    length = os.path.getsize(path)
    with open(path, "rb") as file:
        head = file.read(256)
        if head[:4] == b"RIFF":
            (size,) = struct.unpack("<I", head[4:8])
            return bool(length < size + 8 and size < 2**32 - 1)
        if head[:4] == b"\x1a\x45\xdf\xa3":
            # A finished segment has an 8-byte size. All ones mean that it is unknown.
            at = head.find(b"\x18\x53\x80\x67\x01")
            size = int.from_bytes(head[at + 5 : at + 12], "big")
            return at >= 0 and length < at + 12 + size and size < 2**56 - 1
        at = 0
        while head[4:8] == b"ftyp" and at + 16 <= length:
            file.seek(at)
            size, kind, large = struct.unpack(">I4sQ", file.read(16))
            size = large if size == 1 else size
            if size < 8:
                break
            at += size
            if at > length:
                return kind in (b"mdat", b"moof")
    return False


def find_pauses(animals: Animals, positions: Any, counts: Any) -> tuple[Runs, Any]:
    """Returns the stretches in which no animal moves, and the frames after which they leap."""
    sums = [np.bincount(positions, np.nan_to_num(v), len(counts)) for v in (animals.x, animals.y)]
    steps = np.hypot(*np.diff(sums))
    still = [(first, last + 1) for first, last in runs_of(steps <= STILL_PX * counts[1:], 2)]
    # An animal that comes or goes changes the sums too.
    steps = np.pad(np.where(np.diff(counts) == 0, steps, 0), (0, LASTING_FRAMES))
    large = np.flatnonzero(steps >= max(LEAP_PX, LEAP_SHARE * (summary(animals.size, np.median) or 0)))
    following = np.mean([steps[large + ahead] for ahead in range(1, LASTING_FRAMES)], axis=0)
    is_leap = np.zeros(len(counts), bool)
    is_leap[large] = steps[large] > LEAP_STEPS * following
    return still, is_leap


def suspect_positions(still: Runs, is_leap: Any, counts: Any, sound: Any) -> set[int]:
    """Returns where to sample the stretches in which a blank or frozen picture would show in the predictions.

    A stretch needs no samples if its frames are known to be `sound`.
    """
    # An animal's many naps must not take the place of a short freeze.
    sudden = [run for run in still if is_leap[run[1]]]
    unusual = runs_of(counts != usual_count(counts), 3)
    suspects = still[:SUSPECTS] + sudden[:SUSPECTS] + unusual[:SUSPECTS]
    probes = [(first, last, (first + last) // 2) for first, last in suspects]
    # The longest few of a long video would hide a fault that a clip of it shows.
    more = min(MORE_SUSPECTS_MAX, SUSPECTS * (len(counts) // WINDOW_FRAMES))
    for first, last in sudden[SUSPECTS : SUSPECTS + more] + runs_of(counts == 0, 3)[:more]:
        # The frame after it keeps two faults from being joined into one.
        probes.append((first, last, min(last + 1, len(counts) - 1)))

    def is_cleared(first: int, last: int, other: int) -> bool:
        # The frame before it may end a freeze, which is judged by what follows.
        are_sound = sound[[max(0, first - 2), first, last, other]].all()
        return bool(are_sound and sound[first : last + 1].mean() >= SOUND_SHARE)

    return {at for probe in probes if not is_cleared(*probe) for at in probe}


def may_prove_freeze(positions: set[int], is_leap: Any, counts: Any, survey: Survey) -> bool:
    """Returns whether samples at these positions could give `find_frozen` the evidence that it needs."""
    is_abrupt = is_leap | np.append((counts[:-1] > 0) & (counts[1:] == 0), False)
    # A key frame changes one frame of a frozen picture, but not two in a row.
    can_end = any(is_abrupt[at] and not survey.ordinary[max(0, at - 2) : at].all() for at in positions)
    return can_end or any(sample.is_noisy for sample in survey.samples.values())


def positions_to_decode(still: Runs, is_leap: Any, counts: Any, survey: Survey) -> set[int]:
    """Returns the suspects, and the evenly spaced frames that have no surveyed one nearby."""
    reach, surveyed = len(counts) / SAMPLES, set(survey.samples)
    lacking = {at for at in even_positions(len(counts)) if all(abs(at - known) > reach for known in surveyed)}
    suspects = suspect_positions(still, is_leap, counts, survey.ordinary)
    # In a strongly compressed video, every rest is a suspect, although most can never count as frozen.
    if not lacking and not may_prove_freeze(suspects | surveyed, is_leap, counts, survey):
        suspects = suspect_positions(still, is_leap, counts, survey.shown)
    return (suspects | lacking) - surveyed


def take_samples(
    read: Callable[[int], Any], frames: Any, positions: set[int], surveyed: dict[int, Sample]
) -> dict[int, Sample]:
    gray = functools.lru_cache(1)(lambda at: gray_of(read(int(frames[at]))) if at < len(frames) else None)
    samples = dict(surveyed)
    for at in sorted(positions):
        if (image := gray(at)) is not None:
            samples[at] = take_sample(image, gray(at + 1))
    return dict(sorted(samples.items()))


def is_blank(sample: Sample, floors: list[float], has_animals: bool) -> bool:
    """`floors` are those of the samples that show something. An empty arena has one of them."""
    if sample.has_features:
        return sample.is_caption and not has_animals and min(floors, default=0) > CLIPPED_LEVELS
    if not CLIPPED_LEVELS < sample.floor < 255 - CLIPPED_LEVELS:
        return True
    is_dark = sample.floor < DARK_LEVELS and sample.grain >= GRAIN_MIN
    is_other = all(abs(sample.floor - floor) > FROZEN_LEVELS + floor / 10 for floor in floors)
    return bool(floors) and is_other and not is_dark


def find_blank(samples: dict[int, Sample], counts: Any) -> Any:
    floors = [one.floor for one in samples.values() if one.has_features and not one.is_caption]
    taken, blank = list(samples), np.zeros(len(counts), bool)
    for first, last in runs_of([is_blank(samples[at], floors, counts[at] > 0) for at in taken]):
        blank[taken[first] : taken[last] + 1] = True
    return blank


def find_frozen(samples: dict[int, Sample], blank: Any, is_leap: Any, counts: Any) -> Any:
    """A codec makes the frames of a quiet scene identical too, so a freeze needs other evidence.

    Either the animals leap or vanish when it ends, or the frames around it have noise that it lacks.
    """
    taken = list(samples.items())
    differences = np.array([
        np.abs(one.thumbnail - other.thumbnail).max()
        if one.thumbnail.shape == other.thumbnail.shape and not blank[at]
        else np.inf
        for (_, one), (at, other) in zip(taken, taken[1:])
    ])
    frozen = np.zeros(len(blank), bool)
    # The wider tolerance alone would join a freeze to the rest that follows it.
    runs = runs_of(differences <= FROZEN_LEVELS) + runs_of(differences <= KEY_FRAME_LEVELS)
    for first, last in runs:
        (start, shown), (end, _) = taken[first], taken[last + 1]
        changes = [one.change for _, one in taken[first : last + 1]]
        if end - start < LASTING_FRAMES or np.median(changes) > FROZEN_CHANGE:
            continue
        # The noise depends on the light.
        around = [
            one.is_noisy
            for at, one in taken
            if not start <= at <= end and abs(one.floor - shown.floor) <= shown.floor / 4
        ]
        after = samples.get(end + 1)
        is_equally_lit = after is not None and abs(after.floor - shown.floor) <= FROZEN_LEVELS
        have_vanished = is_equally_lit and counts[end] > counts[end + 1] == 0
        is_abrupt = is_leap[end] or (have_vanished and samples[end].change > FROZEN_CHANGE)
        frozen[start : end + 1] |= is_abrupt or sum(around) > max(2, len(around) / 2)
    return frozen


def best_lit(samples: dict[int, Sample], blank: Any, counts: Any) -> list[Sample]:
    """Returns the samples to compare with other videos, whose nights and absences may be shorter."""
    shown = [at for at in samples if not blank[at]] or list(samples)
    means = {at: samples[at].thumbnail.mean() for at in shown}
    least = np.percentile(list(means.values()), 90) * 2 / 3
    lit = [at for at in shown if means[at] >= least]
    return [samples[at] for at in [at for at in lit if counts[at] > 0] or lit]


def least_covered(tracked: Animals, frames: Any, usual: int) -> float:
    """Returns the lowest share of animals in the main tracks, among the windows with extra tracks."""
    order = np.argsort(tracked.frame, kind="stable")
    tracks, step = tracked.track[order], WINDOW_FRAMES // 10
    edges = np.append(np.searchsorted(tracked.frame[order], frames), len(tracks))
    last = max(0, len(frames) - WINDOW_FRAMES)
    least = 1.0
    for start in [*range(0, last, step), last]:
        window = tracks[edges[start] : edges[min(len(frames), start + WINDOW_FRAMES)]]
        lengths = np.sort(np.unique(window, return_counts=True)[1])[::-1]
        if len(lengths) >= usual + WINDOW_BREAKS:
            least = min(least, float(lengths[:usual].sum() / len(window)))
    return least


def measure_motion(animals: Animals, frames: Any, usual: int, body: "float | None") -> Any:
    """Returns the jumps and track breaks. A single animal needs no track to be followed."""
    tracked = animals.where(animals.track >= 0)
    _, starts, lengths = np.unique(tracked.track, return_index=True, return_counts=True)
    breaks = jumps = None
    if len(lengths) > 0:
        covered = np.sort(lengths)[::-1][:usual].sum() / lengths.sum()
        breaks = {**clusters(np.sort(tracked.frame[starts])[usual:]), "covered": float(covered)}
        breaks["least_covered"] = least_covered(tracked, frames, usual)
    elif usual == 1:
        _, firsts, numbers = np.unique(animals.frame, return_index=True, return_counts=True)
        tracked = animals.where(firsts[numbers == 1])
    tracked = tracked.where(np.lexsort((tracked.frame, tracked.track)))
    is_step = (np.diff(tracked.frame) == 1) & (np.diff(tracked.track) == 0)
    steps = np.hypot(np.diff(tracked.x), np.diff(tracked.y))[is_step]
    typical = summary(steps, np.median)
    if body and typical is not None:
        # In a time-lapse recording, every step is longer than the animal.
        events = tracked.frame[1:][is_step][steps > max(body, 5 * typical)]
        most = peak(np.bincount(np.searchsorted(frames, events)))
        jumps = {**clusters(events), "peak": most, "steps": len(steps)}
    return {"jumps": jumps, "track_breaks": breaks}


def count_stretches(counts: Any, frames: Any, is_usable: Any, stated: int = 0) -> list[dict[str, Any]]:
    """Returns the frames that have each number of animals, however briefly."""
    usual = usual_count(counts)
    # The frames that have the stated number of animals stay apart, however rare they are.
    most = np.maximum(usual + COUNT_REACH, stated * (counts >= stated))
    counts = counts.clip(usual - COUNT_REACH, most)
    return [
        {
            "animals": int(number),
            **stretches(runs_of((counts == number) & is_usable), frames),
            "peak": peak((counts == number) & is_usable),
            "peak_at_most": peak((counts <= number) & is_usable),
            "peak_at_least": peak((counts >= number) & is_usable),
        }
        for number in np.unique(counts[is_usable])
    ]


def measure_tracking(animals: Animals, offered: Any, frames: Any, body: "float | None", names: list[str]) -> Any:
    """Returns what the tracker has dropped, and where it may have exchanged identities."""
    positions = np.searchsorted(frames, animals.frame)
    is_tracked = animals.track >= 0
    detected = np.bincount(positions, minlength=len(frames))
    dropped = swaps = None
    if len(offered) > 0 and np.isin(animals.frame, offered[:, 1]).all():
        kept = np.bincount(positions[is_tracked], minlength=len(frames))
        given = np.bincount(np.searchsorted(frames, offered[:, 1]), offered[:, 2], len(frames))
        detected = np.maximum(detected, given.astype(np.int64))
        dropped = {
            "detections": int((given - kept).clip(0).sum()),
            "detected_counts": count_stretches(detected, frames, np.ones(len(frames), bool)),
        }
    is_placed = is_tracked & np.isfinite(animals.x)
    usual = usual_count(detected)
    # A lone animal has no other to be mistaken for, and a stray detection is none.
    if is_placed.any() and usual < 2 and np.sum(detected > 1) < LASTING_FRAMES:
        swaps = {"count": 0, "frames": 0, "places": []}
    elif is_placed.any():
        seen = link_sightings(*(one[is_placed] for one in (positions, animals.track, animals.x + 1j * animals.y)))
        swaps, likely = find_possible_swaps(seen, frames, np.maximum(detected, usual), body, names)
        swaps["likely"] = {**clusters(frames[likely]), "peak": peak(np.bincount(likely))}
    return {"dropped": dropped, "possible_swaps": swaps}


def measure_animals(
    animals: Animals, offered: Any, frames: Any, is_usable: Any, order: QualityOrder, track_names: list[str]
) -> dict[str, Any]:
    """No animal counts as lost in a frame that is not usable."""
    tracks = len(np.unique(animals.track[animals.track >= 0]))
    is_usable = is_usable if is_usable.any() else ~is_usable
    positions = np.searchsorted(frames, animals.frame)
    counts = np.bincount(positions, minlength=len(frames))
    usual = usual_count(counts)
    scores = np.bincount(positions, animals.score, len(frames)) / np.where(counts, counts, np.nan)
    is_low = is_mostly(scores < (summary(scores, np.median) or 0) / 2)
    low = runs_of(is_low & is_usable, LASTING_FRAMES)
    is_lastingly_low = np.zeros(len(frames), bool)
    for first, last in low:
        is_lastingly_low[first : last + 1] = True
    body = summary(animals.size, np.median)
    stated = order.target_animals or order.max_tracks or 0
    return {
        "animals_per_frame": usual,
        "animal_counts": count_stretches(counts, frames, is_usable, stated),
        "missing_points": summary(animals.missing, np.mean),
        "score_mean": summary(animals.score, np.mean),
        "score_p5": summary(animals.score, lambda values: np.percentile(values, 5)),
        "low_scores": {**stretches(low, frames), "peak": peak(is_lastingly_low)},
        "body_px": body,
        "tracks": tracks,
        **measure_motion(animals, frames, usual, body),
        **measure_tracking(animals, offered, frames, body, track_names),
    }


def with_omitted_frames(listed: Any) -> Any:
    """Fills the short gaps among consecutive frames, since many files omit those without animals."""
    gaps = np.diff(listed) - 1
    if len(gaps) == 0 or np.median(gaps) > 0:
        return listed
    short = np.flatnonzero((gaps > 0) & (gaps <= OMITTED_FRAMES_MAX))
    return np.sort(np.concatenate([listed, *(np.arange(listed[at] + 1, listed[at + 1]) for at in short)]))


def measure_video(
    video: Any, listed: Any, animals: Animals, offered: Any, order: QualityOrder, track_names: list[str]
) -> Any:
    """`video` is None if it must not be opened. `listed` has the frames in the predictions."""
    start, end = order.range or (0, int(listed[-1]))
    end = LAST_FRAME if end is None else end
    exact = None if video is None else open_exactly(video.filename)
    if exact is not None:
        exact.limit(end + 1)
    frames, expected = listed, len(listed)
    if order.range is not None:
        claimed, readable = (len(video),) * 2 if exact is None else (exact.claimed, exact.stop)
        if exact is not None and readable < min(end + 1, claimed):
            claimed -= sum(hidden_flags(exact.path))
        expected = max(0, min(end + 1, claimed) - start)
        # Only the prediction has decoded every frame, so only it knows about damaged ones.
        if not order.keeps_empty_frames or len(listed) == 0:
            frames = np.union1d(listed, np.arange(start, min(end + 1, readable)))
    positions = np.searchsorted(frames, animals.frame)
    is_usable, picture = np.ones(len(frames), bool), None
    if video is not None:
        read = video.__getitem__ if exact is None else exact.read
        counts = np.bincount(positions, minlength=len(frames))
        still, is_leap = find_pauses(animals, positions, counts)
        survey = load_surveys("" if exact is None else exact.path, order.predictions, frames)
        samples = take_samples(read, frames, positions_to_decode(still, is_leap, counts, survey), survey.samples)
        if samples:
            blank = find_blank(samples, counts) & ~survey.shown
            frozen = find_frozen(samples, blank, is_leap, counts)
            shown = best_lit(samples, blank, counts)
            height, width = samples[max(samples)].size
            is_usable = ~(blank | frozen) | (counts > 0)
            picture = {
                "width": width,
                "height": height,
                "brightness": round(float(np.median([one.thumbnail.mean() for one in shown])), 2),
                "sharpness": round(float(np.median([one.sharpness for one in shown])), 4),
                "blank": stretches(runs_of(blank), frames),
                "frozen": stretches(runs_of(frozen), frames),
            }
    # A cut after the requested frames does not affect them.
    is_cut = exact is not None and exact.stop <= end and is_file_cut(exact.path)
    return {
        "frames_expected": int(expected),
        "frames_read": len(frames),
        "stop": int(frames[-1]) + 1,
        "is_file_cut": is_cut,
        "picture": picture,
        "counts_all_animals": True,
        "counts_every_frame": True,
        "max_tracks": order.max_tracks,
        "target_animals": order.target_animals,
        **measure_animals(animals, offered, frames, is_usable, order, track_names),
    }


def video_ids(videos: list[Any], used: set[int]) -> list[int]:
    """Frames refer to an embedded video by the number in its dataset's name."""
    if used == set(range(len(videos))):
        return list(range(len(videos)))
    groups = [str(video.backend_metadata.get("dataset")).split("/")[0] for video in videos]
    numbers = [group.removeprefix("video") for group in groups]
    return [int(number) if number.isdigit() else at for at, number in enumerate(numbers)]


def record_text(videos: list[Any], places_max: int = PLACES_MAX) -> str:
    """Drops the least likely places if labels have so many videos that no laptop would read them all."""
    for swaps in filter(None, (video["possible_swaps"] for video in videos)):
        swaps["places"] = [place for place in swaps["places"] if place["rank"] <= places_max]
    text = json.dumps({"format": 1, "videos": videos}, allow_nan=False)
    return text if len(text) <= RECORD_BYTES_MAX or places_max == 0 else record_text(videos, places_max // 2)


def main(text: str) -> None:
    import sleap_io as sio
    from sleap_io.io.slp import read_videos

    order = QualityOrder(**json.loads(text))
    predictions = order.predictions
    admit_stage(predictions, QUALITY_COST)
    with open(order.names, encoding="utf-8") as listing:
        given = {os.path.realpath(here) for here, _ in json.load(listing)}
    with h5py.File(predictions, "r") as file:
        frames = read_rows(file["frames"])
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
    records = []
    for index, (video, number) in enumerate(zip(videos, video_ids(videos, used))):
        own = animals.where(animals.video == number)
        shown = frames["frame_idx"][frames["video"] == number] if number in used else own.frame
        offered = tracker_input[tracker_input[:, 0] == index]
        # The tracker has also seen the empty frames that the file may omit.
        listed = np.union1d(np.union1d(shown.astype(np.int64), offered[:, 1]), own.frame)
        listed = with_omitted_frames(listed) if order.may_omit_frames else listed
        if len(listed) == 0 and order.range is None:
            continue
        paths = video.filename if isinstance(video.filename, list) else [video.filename]
        places = [os.path.realpath(path) for path in paths]
        is_given = order.range is not None or all(
            {place, os.path.dirname(place)} & given and os.path.isfile(place) for place in places
        )
        video.open_backend = True
        name = paths[0].replace("\\", "/").split("/")[-1]
        measures = measure_video(video if is_given else None, listed, own, offered, order, track_names)
        records.append({"name": name, "index": index, **measures})
    if not records:
        return print("There are no predicted frames to measure")
    unfinished = order.record + ".unfinished"
    with open(unfinished, "w", encoding="utf-8") as out:
        out.write(record_text(records))
    os.replace(unfinished, order.record)
