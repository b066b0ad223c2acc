"""Joins the shards of one video into the file that a single run gives.

Arguments: JSON VIDEO OUTPUT FOLDER... OPTION..., with the options of that single run.

The tables are copied in blocks, so memory does not grow with the video. Identities are tracked once
afterwards. If the shards cannot be shown to join exactly, the video is predicted in one run.
"""

import itertools
import json
import os
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import h5py
import numpy as np

if TYPE_CHECKING:
    # At run time, that file's text precedes this one.
    from exact_frames import (  # noqa: TC004
        FRAME_NOTE,
        open_exactly,
        predict_exactly,
        replace_reader,
        run_sleap_nn,
    )
    from gpu_unneeded import give_up_gpu  # noqa: TC004

BLOCK_ROWS = 100_000
TABLES = ("frames", "instances", "pred_points")
# What is the same in all shards, apart from paths and times.
DESCRIPTIONS = ("metadata", "videos_json", "provenance_json")


def doubt_about(shards: list[dict[str, Any]]) -> str | None:
    """Returns why the shards may not add up to a single run."""
    filled = [shard for shard in shards if shard["start"] < shard["stop"]]
    if not filled:
        return "OpenCV reads none of the requested frames"
    if len({shard["length"] for shard in shards}) > 1:
        return "the workers count its frames differently"
    for one, other in itertools.pairwise(filled):
        if not one["next"] or not other["first"]:
            return f"a worker has not recorded frame {other['start']}, where two shards join"
        is_same = len(one["next"]) == 1 and one["next"] == other["first"]
        if one["stop"] != other["start"] or not is_same:
            return f"two workers decode frame {other['start']} differently"
    layouts = set()
    for shard in filled:
        if not os.path.exists(shard["path"]):
            return f"some of frames {shard['start']}-{shard['stop'] - 1} do not decode"
        with h5py.File(shard["path"]) as file:
            wanted = np.arange(shard["start"], shard["stop"])
            if "frames" not in file or not np.array_equal(file["frames"]["frame_idx"], wanted):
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


def blocks_of(table: Any) -> Iterator[Any]:
    for start in range(0, len(table), BLOCK_ROWS):
        yield table[start : start + BLOCK_ROWS]


def append(table: Any, rows: Any) -> None:
    table.resize((len(table) + len(rows),))
    table[len(table) - len(rows) :] = rows


def append_shard(merged: Any, shard: Any, keeps_empty_frames: bool) -> None:
    """Appends a shard's rows, and renumbers what they refer to."""
    frame_count, instance_count, point_count = (len(merged[name]) for name in TABLES)
    frames = shard["frames"][:]
    is_kept = (frames["instance_id_end"] > frames["instance_id_start"]) | keeps_empty_frames
    frames["frame_id"] = frame_count + np.cumsum(is_kept) - is_kept
    for column in ("instance_id_start", "instance_id_end"):
        frames[column] += instance_count
    append(merged["frames"], frames[is_kept])
    for instances in blocks_of(shard["instances"]):
        instances["instance_id"] += instance_count
        instances["frame_id"] = frames["frame_id"][instances["frame_id"]]
        for column in ("point_id_start", "point_id_end"):
            instances[column] += point_count
        append(merged["instances"], instances)
    for points in blocks_of(shard["pred_points"]):
        append(merged["pred_points"], points)


def merge(shards: list[dict[str, Any]], video: str, path: str, keeps_empty_frames: bool) -> None:
    with h5py.File(path, "w") as merged:
        with h5py.File(shards[0]["path"]) as first:
            for name in set(first) - {*TABLES, "videos_json"}:
                first.copy(name, merged)
            for name in TABLES:
                merged.create_dataset(name, (0,), first[name].dtype, maxshape=(None,))
        # Only the last shard knows if the video is longer than its header says.
        with h5py.File(shards[-1]["path"]) as last:
            # The shards name the video as its owner does, and tracking may have to open it.
            entry = json.loads(last["videos_json"][0])
            entry["filename"] = entry["backend"]["filename"] = video
            text = np.bytes_(json.dumps(entry, separators=(",", ":")))
            merged.create_dataset("videos_json", data=[text], maxshape=(None,))
        for shard in shards:
            with h5py.File(shard["path"]) as file:
                append_shard(merged, file, keeps_empty_frames)


def read_provenance(path: str) -> Any:
    with h5py.File(path) as file:
        if "provenance_json" in file:
            return json.loads(file["provenance_json"][()])
        return json.loads(file["metadata"].attrs["json"]).get("provenance", {})


def write_provenance(path: str, provenance: dict[str, Any]) -> None:
    with h5py.File(path, "r+") as file:
        metadata = json.loads(file["metadata"].attrs["json"])
        file["metadata"].attrs["json"] = np.bytes_(json.dumps({**metadata, "provenance": provenance}))
        if "provenance_json" in file:
            del file["provenance_json"]
            file["provenance_json"] = np.bytes_(json.dumps(provenance))


def merged_provenance(shards: list[dict[str, Any]]) -> dict[str, Any]:
    """Returns what all shards have in common, and a list of what differs."""
    records = [read_provenance(shard["path"]) for shard in shards]
    common = {
        key: value
        for key, value in records[0].items()
        if all(record.get(key) == value for record in records)
    }
    listed = [
        {
            "frames": [shard["start"], shard["stop"] - 1],
            **{key: record[key] for key in ("device", "inference_runtime_seconds") if key in record},
        }
        for shard, record in zip(shards, records, strict=True)
    ]
    selection = {"frames_processed": shards[-1]["stop"] - shards[0]["start"]}
    return {**common, "frame_selection": selection, "shards": listed}


def track(untracked: str, output: str, options: list[str], video: str, stop: int) -> None:
    exact = open_exactly(video) if {"--use_flow", "image"} & set(options) else None
    if exact is not None:
        # These trackers look at the frames, which must be those that the shards read.
        exact.limit(stop)
        replace_reader(exact, compares=False)
    run_sleap_nn(["predict", "--data_path", untracked, "-o", output, *options])


def copy_warnings(folders: tuple[str, ...], output: str, name: str) -> None:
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


def main(text: str, video: str, output: str, *rest: str) -> None:
    order = json.loads(text)
    shards = []
    for folder in rest[: order["count"]]:
        with open(os.path.join(folder, order["record"])) as file:
            path = os.path.join(folder, os.path.basename(output))
            shards.append({**json.load(file), "path": path})
    doubt = doubt_about(shards)
    if doubt is not None:
        print(order["notice"], doubt, flush=True)
        predict_exactly(["predict", "--data_path", video, "-o", output, *rest[order["count"] :]])
        return
    give_up_gpu()
    for note in dict.fromkeys(note for shard in shards for note in shard.get("notes", [])):
        print(FRAME_NOTE, note, file=sys.stderr)
    shards = [shard for shard in shards if shard["start"] < shard["stop"]]
    provenance = merged_provenance(shards)
    if order["tracking"] is None:
        merge(shards, video, output, order["keeps_empty_frames"])
    else:
        untracked = os.path.join(os.path.dirname(output), "untracked.slp")
        merge(shards, video, untracked, keeps_empty_frames=True)
        try:
            track(untracked, output, order["tracking"], video, shards[-1]["stop"])
        finally:
            os.remove(untracked)
        tracked = read_provenance(output)
        provenance.update({key: value for key, value in tracked.items() if "tracking" in key})
    write_provenance(output, provenance)
    copy_warnings(rest[: order["count"]], output, order["warnings"])


main(*sys.argv[1:])
