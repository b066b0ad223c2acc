"""Predicts with the shortcuts and with sleap-nn alone, and prints what differs as JSON.

Arguments: FOLDER STEP. Of the combinations of a model and a video, it takes one in STEP.
"""

import json
import sys
import threading
from pathlib import Path

import cv2
import h5py
import numpy as np
import sleap_io as sio
import torch
from compared_predictions import (
    PAIR,
    RANDOM,
    arguments,
    compare,
    labels,
    model,
    pictures,
    planted,
    predict,
    start_in,
    video,
)
from omegaconf import OmegaConf
from sleap_nn.inference.ops import paf
from sleap_nn.training.model_trainer import ModelTrainer
from sleap_rtc_worker.fixes.lost_colour import keep_colour_in_training
from sleap_rtc_worker.shortcuts import fast_grouping, grouping_thread
from sleap_rtc_worker.shortcuts.checked_calls import is_identical
from sleap_rtc_worker.upstream.patching import undo_patches


def stack(dtype):
    with h5py.File(path := f"{dtype}.h5", "w") as file:
        file["frames"] = pictures(27, 50, 40, 1).astype(dtype)
    return path


def steps_that_differ():
    """Has what videos rarely give: missing body parts and equal scores."""
    differing = set()
    for _ in range(300):
        given = (
            torch.from_numpy(RANDOM.integers(5, size=RANDOM.integers(40))).int(),
            [(0, 1), (3, 1), (1, 2), (2, 4)],
            5,
        )
        pairs = paf.get_connection_candidates(*given)
        scores = torch.from_numpy(RANDOM.integers(-3, 4, len(pairs[0])) / 3).float()
        if (pairs[0] == 0).sum() > 1:
            scores[0] = np.nan
        if not is_identical(
            paf.match_candidates_sample(*pairs, scores, 4),
            fast_grouping.match_candidates(*pairs, scores, 4),
        ):
            differing.add("matches")
        counts = RANDOM.choice([0, 1, 2, 3, 20], RANDOM.integers(1, 5)).tolist()
        scorer = paf.PAFScorer(list("abc"), [("a", "b"), ("b", "c")], 4)
        fields = torch.randn(len(counts), 4, 9, 13).permute(0, 2, 3, 1)
        given = (
            fields,
            [60 * torch.rand(one, 2) for one in counts],
            [torch.randint(3, [one]).int() for one in counts],
        )
        if not is_identical(
            scorer.score_paf_lines(*given), fast_grouping.score_candidates(scorer, *given)
        ):
            differing.add("scores")
    return sorted(differing)


def network_inputs(heads, channels, path, *options):
    found, _ = predict(arguments(heads, channels, 1.0, path, *options))
    return [digest for *_, digest, _thread in found["inputs"]]


def gets_colour(path, *options, heads=("single_instance",), channels=3):
    """Returns whether the networks get what they do from the video if labels call it colour."""
    source = sio.load_slp(path).videos[0].filename if path.endswith(".slp") else path
    sio.Labels(videos=[sio.load_video(source, grayscale=False)]).save("rgb.slp")
    wanted = network_inputs(heads, channels, "rgb.slp", "--video_index", "0", *options)
    index = ["--video_index", "0"] * path.endswith(".slp")
    return network_inputs(heads, channels, path, *index, *options) == wanted


def pair_gets_colour(path):
    """Only the second model takes colour."""
    first = ["--model_paths", model("centroid", 1, 1.0)]
    return gets_colour(path, *first, heads=["centered_instance"])


def training_gets_colour(path):
    config = OmegaConf.load(f"{model('single_instance', 3, 1.0)}/training_config.yaml")
    config.data_config.train_labels_path = [labels("dark.slp", path, animals=1)]
    keep_colour_in_training([])
    try:
        frames = ModelTrainer.get_model_trainer_from_config(config).train_labels[0]
        return all(frame.image.shape[-1] == 3 for frame in frames if frame.frame_idx > 0)
    finally:
        undo_patches()


def cases_with_colour():
    black_start = video(3, black=1)
    sio.Labels(videos=[sio.load_video(black_start)]).save("detected.slp")
    sio.Labels(videos=[sio.load_video(video(3), grayscale=True)]).save("chosen.slp")
    Path("sequence").mkdir()
    for at, picture in enumerate(pictures(6, 45, 59, 3)):
        cv2.imwrite(f"sequence/{at}.png", picture * (at > 0))
    cases = {
        "black start": gets_colour(black_start),
        "long black start": gets_colour(video(3, black=18)),
        "later frames": gets_colour(black_start, "--frames", "20-22"),
        "labels": gets_colour("detected.slp"),
        "pictures": gets_colour("sequence"),
        "pair": pair_gets_colour(black_start),
        "training": training_gets_colour(black_start),
        "grey model": gets_colour(black_start, channels=1),
        "grey by choice": gets_colour("chosen.slp"),
    }
    return [name for name, has_colour in cases.items() if has_colour]


def threads_after_lack_of_memory():
    """Counts the new threads while the error still has its traceback, as at Python's exit."""
    counts, before = [], set(threading.enumerate())
    for heads in (["bottomup"], PAIR):
        try:
            predict(arguments(heads, 1, 1.0, video(1, count=1_001)), fails_after=3)
        except torch.OutOfMemoryError:
            counts.append(len(set(threading.enumerate()) - before))
    return counts


start_in(sys.argv[1])
combinations = [
    (heads, channels, scale, path)
    for heads in (PAIR, ["bottomup"], ["single_instance"])
    for channels, scale in ((1, 1.0), (1, 0.7), (3, 1.0), (3, 0.5))
    for path in (video(channels), video(channels, 83, 70), video(4 - channels))
]
short = {
    f"{heads[-1]} {channels} {scale} {path}": compare(heads, channels, scale, path)
    for heads, channels, scale, path in combinations[:: int(sys.argv[2])]
}
for dtype in ("uint8", "float32"):
    short[dtype] = compare(PAIR, 1, 0.7, stack(dtype))
short["two videos"] = compare(PAIR, 1, 0.7, labels("two.slp", video(1), video(3, 83, 70)))
short["range, tracked"] = compare(PAIR, 1, 0.7, video(1), "--frames", "3-25", "--tracking")
long, options = video(1, count=1_001), ("--batch_size", "24", "--max_instances", "2")
streamed = {
    heads[-1]: compare(heads, 1, 1.0, long, *options)
    for heads in (
        PAIR,
        ["centroid"],
        ["centroid", "multi_class_topdown"],
        ["multi_class_bottomup"],
        ["single_instance"],
    )
}
median = np.median([frame[0].points["score"].max() for frame in sio.load_slp("out.slp")])
options += ("--no_empty_frames", "--peak_threshold", str(median))
streamed["no empty frames"] = compare(["single_instance"], 1, 1.0, long, *options)
assert len(sio.load_slp("out.slp")) < 900
streamed["labels"] = compare(
    ["single_instance"], 1, 1.0, labels("long.slp", video(1), long), "--video_index", "1"
)
faults = {
    "crash": planted(grouping_thread, "match_candidates", lambda *_: 1 / 0, ["bottomup"]),
    "scores": planted(
        grouping_thread,
        "score_candidates",
        lambda found, *_: (*found[:2], [scores + 1e-6 for scores in found[2]]),
        ["bottomup"],
    ),
}
others = {
    "colour": cases_with_colour(),
    "steps": steps_that_differ(),
    "threads": threads_after_lack_of_memory(),
}
print(json.dumps({"short": short, "streamed": streamed, "faults": faults, **others}))
