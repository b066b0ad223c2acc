"""Predicts with the worker's loop, whole and in parts, and prints what differs as JSON.

Arguments: FOLDER. The reference is `sleap-nn predict`, or else an uninterrupted run.
"""

import contextlib
import io
import json
import os
import shutil
import struct
import sys
import zlib
from pathlib import Path

import av
import numpy as np
import sleap_io as sio
import sleap_nn
import torch
from compared_predictions import (
    PAIR,
    arguments,
    differences,
    labels,
    pictures,
    predict,
    run_sleap_nn,
    start_in,
    video,
)
from loop_order import run_loop
from sleap_rtc_worker.prediction.settings import default_refinement

SINGLE, RECORDS = ["single_instance"], "kept.bin"


def against_sleap_nn(heads, path, *options):
    args = arguments(heads, 1, 1.0, path, *options)
    expected, _ = predict(args, run=run_sleap_nn)
    assert any(x.instances or x.bboxes or x.masks or x.centroids for x in sio.load_slp("out.slp"))
    return differences(expected, predict(args)[0])


def retracked(path, *options):
    args = ["--data_path", path, "--tracking", *options]
    return differences(predict(args, run=run_sleap_nn)[0], predict(args)[0])


def with_dropped_frames(path, count=150):
    """A seek to a frame after the gap lands on an earlier picture."""
    with av.open(path, "w") as file:
        stream = file.add_stream("libx264", 30, {"g": "10"}, width=64, height=48)
        for at, picture in enumerate(pictures(count, 48, 64, 1)):
            frame = av.VideoFrame.from_ndarray(picture[..., 0], "gray")
            frame.pts = at + 40 * (at >= 20)
            file.mux(stream.encode(frame))
        file.mux(stream.encode())
    return path


def predicted_in(path, frames):
    clip, skeleton = sio.load_video(path), sio.Skeleton(list("abc"))
    poses = ([sio.PredictedInstance.from_numpy(np.ones((3, 2)), skeleton)] for _ in frames)
    sio.Labels([sio.LabeledFrame(clip, *one) for one in zip(frames, poses)]).save("old.slp")
    return "old.slp"


def interrupt(args, batches):
    Path(RECORDS).unlink(missing_ok=True)
    with contextlib.suppress(torch.OutOfMemoryError):
        predict(args, fails_after=batches, records=RECORDS)
        raise AssertionError("It has ended")


def continued(args, batches, spoil=lambda data: data, repeated=0):
    """Also differs if the network sees more than `repeated` of the recorded batches again."""
    expected, _ = predict(args)
    interrupt(args, batches)
    Path(RECORDS).write_bytes(spoil(Path(RECORDS).read_bytes()))
    expected["inputs"] = expected["inputs"][batches - repeated :]
    return differences(expected, predict(args, records=RECORDS)[0])


def as_written_by(data, writer):
    """Changes the first number in the header of each record."""
    changed, at = bytearray(data), 0
    while at < len(data):
        _, count, size = struct.unpack_from("<3I", data, at)
        struct.pack_into("<I", changed, at, zlib.crc32(writer.encode()))
        at += 12 + 8 * count + size
    return changed


def resumed(args, writer):
    """Returns the number of batches that were not predicted again, and the notes."""
    expected, _ = predict(args)
    interrupt(args, 5)
    Path("resume").mkdir(exist_ok=True)
    Path("resume/stopped.ckpt").write_bytes(as_written_by(Path(RECORDS).read_bytes(), writer))
    os.environ.update(SLEAP_RTC_KEEPS_FRAMES="1", SLEAP_RTC_RESUME="resume")
    found, log = predict(args)
    del os.environ["SLEAP_RTC_KEEPS_FRAMES"]
    assert set(differences(expected, found)) <= {"inputs"}
    notes = [line for line in log.splitlines() if "sleap-rtc" in line]
    return [len(expected["inputs"]) - len(found["inputs"]), *notes]


def merged(args, change=lambda _shards: None):
    """Returns what differs from one run, how many frames the merge has predicted, and how many it has."""
    expected, _ = predict(args)
    folders = [f"shards/{index}" for index in range(3)]
    shutil.rmtree("shards", ignore_errors=True)
    for index, folder in enumerate(folders):
        os.makedirs(folder)
        shard = {"index": index, "count": 3, "batch_size": 4}
        given = ["-o", f"{folder}/out.slp", "--device", "cpu", "--peak_threshold", "0", *args]
        with contextlib.redirect_stdout(io.StringIO()):
            run_loop([word for word in given if word != "--tracking"], shard=shard)
    shards = [json.loads(Path(folder, "shard.json").read_bytes()) for folder in folders]
    change(shards)
    for folder, shard in zip(folders, shards):
        Path(folder, "shard.json").write_text(json.dumps(shard))
    found, _ = predict(args, merged=folders)
    predicted = sum(shape[0] for shape, *_ in found.pop("inputs"))
    del expected["inputs"]
    is_same = not differences(expected, found)
    return [is_same, predicted, found["frame_selection"]["frames_processed"]]


def stopped_with_doubt(shards):
    shards[1]["next"] = ["another picture"]
    shards[2]["predicted"] = 4


start_in(sys.argv[1])
short, long, dropped = video(1), video(1, count=1_001), with_dropped_frames("dropped.mkv")
project = labels("project.slp", short, video(1, 83, 70))
with_suggestions = sio.load_slp(project)
with_suggestions.suggestions = [
    sio.SuggestionFrame(with_suggestions.videos[at % 2], at) for at in (25, 20, 3, 22, 21)
]
with_suggestions.save(project)
with_suggestions.save("project.pkg.slp", embed="all")
many = ("--batch_size", "48", "--max_instances", "2", "--tracking")
cases = {
    "labels": (PAIR, project),
    "suggested": (PAIR, project, "--only_suggested_frames"),
    "unlabelled": (SINGLE, project, "--video_index", "1", "--exclude_user_labeled"),
    "labelled": (SINGLE, project, "--video_index", "1", "--only_labeled_frames"),
    "package": (SINGLE, "project.pkg.slp", "--video_index", "1", "--frames", "2-9"),
    "embedded": (SINGLE, "project.pkg.slp", "--embed", "true"),
    "half a pair": (["centered_instance"], project),
    "centroids": (["centroid"], short, "--centroid_output", "both"),
    "boxes": (["bbox_centernet"], short),
    "masks": (
        ["bottomup_segmentation"],
        short,
        "--max_instances",
        "2",
        "--fg_threshold",
        "0.1",
        "--tracking",
    ),
    "embeddings": ([*SINGLE, "embedding"], short, "--save_embeddings", "slp", "--tracking"),
    "options": (
        PAIR,
        short,
        "--input_scale",
        "0.5",
        "--integral_patch_size",
        "3",
        "--filter_overlapping",
    ),
    "sort": (PAIR, short, "--max_instances", "2", "--tracking", "--tracker", "sort"),
    "tracked in blocks": (["bottomup"], long, *many, "--max_tracks", "2", "--no_empty_frames"),
    "centroids in blocks": (["centroid"], long, *many),
    "flow in blocks": (SINGLE, long, *many, "--use_flow"),
}
same = {name: against_sleap_nn(*case) for name, case in cases.items()}
shutil.copy("out.slp", "poses.slp")
same["no model"] = retracked("poses.slp", "--frames", "5-60", "--max_tracks", "1")
same["labels, no model"] = retracked(project, "--video_index", "1")

counted = arguments(SINGLE, 1, 1.0, dropped, "--tracking")
shown = arguments(SINGLE, 1, 1.0, predicted_in(dropped, [*range(50), *range(70, 120)]))
for batches in (7, 15):
    same[f"video after {batches}"] = continued(counted, batches)
    same[f"labels after {batches}"] = continued(shown, batches)
same["labels with dropped frames"] = against_sleap_nn(SINGLE, "old.slp")
same["torn record"] = continued(counted, 7, lambda data: data[:-5], repeated=1)
same["zeroed record"] = continued(counted, 7, lambda data: data[:-20] + bytes(90), repeated=1)
earlier = f"1 {sleap_nn.__version__}"
same["refinement"] = [
    name
    for name, confmaps, wanted in (
        ("an earlier model", {"sigma": 2.5}, "integral"),
        ("a model of 0.4", {"sigma": 2.5, "probpose_head": False}, "auto"),
    )
    if default_refinement({"centroid": {}, "centered_instance": {"confmaps": confmaps}}, "auto")
    != wanted
]
answer = {
    "same": same,
    "resumed": {
        "video of 0.8.0": resumed(counted, earlier),
        "labels of 0.8.0": resumed(shown, earlier),
        "other trainer": resumed(counted, "2 0.0.1"),
    },
    "merged": {
        "whole": merged(counted),
        "doubt": merged(counted, lambda shards: shards[2].update(first=["another picture"])),
        "stopped with doubt": merged(counted, stopped_with_doubt),
    },
}
print(json.dumps(answer))
