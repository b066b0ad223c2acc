"""Joins the shards of one video into the file that a single run gives.

Arguments: ORDER OPTION..., with the options of that single run.

The tables are copied in blocks, so memory does not grow with the video. One tracker gets the frames
of all shards. If the shards cannot be shown to join exactly, the video is predicted in one run.
Shards that were stopped leave gaps, and make the result partial.
"""

import itertools
import json
import os
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import h5py
import numpy as np

from ..fixes.exact_frames import FRAME_NOTE, ExactVideo, open_exactly, replace_reader
from ..fixes.lost_colour import keep_colour_for
from ..hooks.tracker_input import record_tracker_input
from ..hooks.tracking_hook import hook_tracking
from ..poses.pose_tables import TABLES, append_tables, open_for_appending
from ..quality.picture_survey import save_surveys
from ..shortcuts.frame_scores import score_frames_at_once
from ..shortcuts.prediction_spool import Spool
from ..shortcuts.shard_frames import create_without_frames, packed_blocks
from ..shortcuts.spool_writer import SpoolWriter
from ..shortcuts.tracking_forks import import_for_forks, track_beside
from ..stage.gpu_unneeded import give_up_gpu
from ..stage.memory_request import LABELS_COST, admit_stage
from ..stage.partial_result import PARTIAL_KEY, checkpoint_beside, mark_partial, with_partial
from ..stage.progress import Progress
from ..stage.required_gpus import require_gpus
from ..stage.shard_record import Shard, ShardRecord
from ..stage.stage_order import MergeOrder
from ..stage.stop_request import NothingPredicted, accept_stop
from ..upstream.availability import can_install
from .exact_prediction import predict_exactly, run_sleap_nn

# What is the same in all shards, apart from paths and times.
DESCRIPTIONS = ("metadata", "videos_json", "provenance_json")


def frames_in(shard: Shard) -> int:
    return shard.get("predicted", shard["stop"] - shard["start"])


def with_frames(shards: list[Shard]) -> list[Shard]:
    return [shard for shard in shards if frames_in(shard) > 0]


def doubt_about(shards: list[Shard]) -> str | None:
    """Returns why the shards may not add up to a single run."""
    filled = with_frames(shards)
    if not filled:
        return "OpenCV reads none of the requested frames"
    if len({shard["length"] for shard in shards}) > 1:
        return "the workers count its frames differently"
    for shard in filled:
        if not os.path.exists(shard["path"]):
            return f"some of frames {shard['start']}-{shard['stop'] - 1} do not decode"
    for one, other in itertools.pairwise(
        shard for shard in shards if shard["start"] < shard["stop"]
    ):
        if "predicted" in one:
            continue
        if not one["next"] or not other["first"]:
            return f"a worker has not recorded frame {other['start']}, where two shards join"
        is_same = len(one["next"]) == 1 and one["next"] == other["first"]
        if one["stop"] != other["start"] or not is_same:
            return f"two workers decode frame {other['start']} differently"
    layouts = set()
    for shard in filled:
        with h5py.File(shard["path"]) as file:
            wanted = np.arange(shard["start"], shard["stop"])
            found = file["frames"]["frame_idx"] if "frames" in file else wanted[:0]
            if "predicted" in shard:
                wanted = np.intersect1d(wanted, found)
            if len(found) != frames_in(shard) or not np.array_equal(found, wanted):
                return f"frames {shard['start']}-{shard['stop'] - 1} are incomplete"
            for name in set(file) - {*TABLES, *DESCRIPTIONS}:
                if len(file[name]) > 0:
                    return f"its predictions contain {name}"
            layouts.add(tuple(file[name].dtype for name in TABLES))
    records = (read_provenance(shard["path"]) for shard in filled)
    versions = sorted({record.get("sleap_nn_version", "unknown") for record in records})
    if len(versions) > 1:
        return f"its shards come from different versions of sleap-nn ({', '.join(versions)})"
    return "the workers write different file formats" if len(layouts) > 1 else None


def merging(shards: list[Shard]) -> Iterator[Shard]:
    progress, done = Progress("merging", sum(map(frames_in, shards))), 0
    for shard in shards:
        progress.report(done)
        yield shard
        done += frames_in(shard)
    progress.report(done)


def merge(shards: list[Shard], video: str, path: str, keeps_empty_frames: bool) -> None:
    create_without_frames(shards, video, path)
    with open_for_appending(path, "r+") as merged:
        for shard in merging(shards):
            with h5py.File(shard["path"]) as file:
                append_tables(merged, file, keeps_empty_frames)


def read_provenance(path: str) -> Any:
    with h5py.File(path) as file:
        if "provenance_json" in file:
            return json.loads(file["provenance_json"][()])
        return json.loads(file["metadata"].attrs["json"]).get("provenance", {})


def write_provenance(path: str, provenance: dict[str, Any]) -> None:
    with h5py.File(path, "r+") as file:
        metadata = json.loads(file["metadata"].attrs["json"])
        file["metadata"].attrs["json"] = np.bytes_(
            json.dumps({**metadata, "provenance": provenance})
        )
        if "provenance_json" in file:
            del file["provenance_json"]
            file["provenance_json"] = np.bytes_(json.dumps(provenance))


def merged_provenance(shards: list[Shard]) -> dict[str, Any]:
    """Returns what all shards have in common, and a list of what differs."""
    records = [read_provenance(shard["path"]) for shard in shards]
    common = {
        key: value
        for key, value in records[0].items()
        if key != PARTIAL_KEY and all(record.get(key) == value for record in records)
    }
    listed = [
        {
            "frames": [shard["start"], shard["stop"] - 1],
            **{
                key: record[key] for key in ("device", "inference_runtime_seconds") if key in record
            },
        }
        for shard, record in zip(shards, records, strict=True)
    ]
    selection = {"frames_processed": sum(map(frames_in, shards))}
    return {**common, "frame_selection": selection, "shards": listed}


def open_for_tracker(video: str, stop: int, args: list[str]) -> "ExactVideo | None":
    """Some trackers look at the frames, which must be those that the shards read."""
    exact = open_exactly(video) if {"--use_flow", "image"} & set(args) else None
    if exact is not None:
        exact.limit(stop)
    return exact


def track_loaded(shards: list[Shard], order: MergeOrder, merged: str, args: list[str]) -> None:
    """Has sleap-nn load all frames, and track them."""
    merge(shards, order.video, merged, keeps_empty_frames=True)
    admit_stage(merged, LABELS_COST)
    if exact := open_for_tracker(order.video, shards[-1]["stop"], args):
        replace_reader(exact, compares=False)
    score_frames_at_once()
    record_tracker_input(merged)
    run_sleap_nn(args)


def can_spool(order: MergeOrder) -> bool:
    if not order.can_spool or sys.platform != "linux":
        return False
    import_for_forks()
    return can_install("parallel_tracking")


def track_spooled(shards: list[Shard], order: MergeOrder, merged: str, args: list[str]) -> None:
    """sleap-nn gets a file without frames. Its tracker gets those of the shards through a spool."""

    def fill(spool: Spool) -> None:
        writer = SpoolWriter(spool)
        writer.install()
        if exact := open_for_tracker(order.video, shards[-1]["stop"], args):
            writer.use_reader(exact)

        def pass_shards(labels: Any, config: Any) -> bool:
            writer.begin(labels, config)
            for shard in merging(shards):
                for frames in packed_blocks(shard["path"]):
                    spool.append_poses(frames)
            return writer.take_rest(labels, config)

        hook_tracking().divert = pass_shards
        run_sleap_nn(args)

    create_without_frames(shards, order.video, merged)
    score_frames_at_once()
    record_tracker_input(merged)
    track_beside(fill, args, order.allows_blocks)


def copy_warnings(folders: list[str], output: str, name: str) -> None:
    """Adds the shards' warnings to those of the job, each once."""
    lines: list[str] = []
    for folder in folders:
        if os.path.exists(path := os.path.join(folder, name)):
            with open(path, encoding="utf-8") as file:
                lines += file.readlines()
    if lines:
        with open(os.path.join(os.path.dirname(output), name), "a", encoding="utf-8") as file:
            file.writelines(dict.fromkeys(lines))
        print(*dict.fromkeys(lines), sep="", end="", file=sys.stderr)


def keep_for_resuming(shards: list[Shard], output: str) -> None:
    """Marks the result as partial, and joins the shards' checkpoints."""
    total = sum(shard["stop"] - shard["start"] for shard in shards)
    mark_partial(output, {"frames": sum(map(frames_in, shards)), "frames_total": total})
    with open(checkpoint_beside(output), "wb") as joined:
        for path in filter(os.path.exists, (checkpoint_beside(one["path"]) for one in shards)):
            with open(path, "rb") as file:
                shutil.copyfileobj(file, joined)


def main(text: str, *options: str) -> None:
    order = MergeOrder(**json.loads(text))
    video, output = order.video, order.predictions
    folders = [os.path.join(order.shards, str(index + 1)) for index in range(order.count)]
    shards: list[Shard] = []
    for folder in folders:
        with open(os.path.join(folder, order.record)) as file:
            path = os.path.join(folder, os.path.basename(output))
            record: ShardRecord = json.load(file)
            shards.append({**record, "path": path})
    is_partial = any("predicted" in shard for shard in shards)
    if is_partial and not with_frames(shards):
        raise NothingPredicted
    doubt = doubt_about(shards)
    if doubt is not None:
        print(order.notice, doubt, flush=True)
        require_gpus()
        if order.tracking is not None:
            score_frames_at_once()
            record_tracker_input(output)
        predict_exactly(["predict", "--data_path", video, "-o", output, *options])
        return
    give_up_gpu()
    # The frames are predicted, so a stop has nothing left to end.
    accept_stop()
    if is_partial:
        keep_for_resuming(shards, output)
    for note in dict.fromkeys(note for shard in shards for note in shard.get("notes", [])):
        print(FRAME_NOTE, note, file=sys.stderr)
    shards = with_frames(shards)
    provenance = with_partial(merged_provenance(shards), output)
    for device in sorted({shard["device"] for shard in provenance["shards"] if "device" in shard}):
        print("Shards were predicted on", device, flush=True)
    if order.tracking is None:
        merge(shards, video, output, order.keeps_empty_frames)
    else:
        merged = os.path.join(os.path.dirname(output), "merged.slp")
        args = ["predict", "--data_path", merged, "-o", output, *order.tracking]
        keep_colour_for(options)
        track = track_spooled if can_spool(order) else track_loaded
        try:
            track(shards, order, merged, args)
        finally:
            Path(merged).unlink(missing_ok=True)
        tracked = read_provenance(output)
        provenance.update({key: value for key, value in tracked.items() if "tracking" in key})
    write_provenance(output, provenance)
    save_surveys([survey for shard in shards if (survey := shard.get("survey"))], video, output)
    copy_warnings(folders, output, order.warnings)
