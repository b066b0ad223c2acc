"""Times jobs beside sleap-nn, and beside its next release, from the command to the results on disk."""

import json
import sys
from collections.abc import Callable
from pathlib import Path

from card import BusyMeter
from checking import CheckFailed, report
from lab import Lab, emptied
from models import COLOUR, trained
from predictions import direct_args, start_job
from process import Process

BATCH_FRAMES = 1500
# The loop takes as long for each video, so it is timed on the first few.
LOOP_VIDEOS_MAX = 10
LOOP = """import json, sys
from sleap_nn.inference.predictor import Predictor
from sleap_nn.inference.tracking import TrackerConfig
models, videos = map(json.loads, sys.argv[1:])
tracker = TrackerConfig(max_tracks=2, candidates_method="local_queues")
predictor = Predictor.from_model_paths(models, device="cuda", tracker_config=tracker)
for video in videos:
    predictor.predict(video).save(f"{video}.slp")"""
FASTEST = ("--precision", "fp16", "--memory_format", "channels_last", "--batch_size", 16)


def rate_of(lab: Lab, name: str, frames: int, start: Callable[[], Process]) -> float:
    with BusyMeter(lab.card) as meter:
        seconds = start().finish()
    report(f"{name}: {seconds:.1f} s, {frames / seconds:.0f} frames/s, {meter}")
    lab.card.await_free()
    return frames / seconds


def compare(
    lab: Lab, pipeline: str, peer: Path, flags: tuple[object, ...] = (), *peer_flags: object
) -> None:
    trained(lab, pipeline)
    lab.worker()
    frames, output = lab.size.frames, emptied("timed")
    # A worker would not receive the same file twice.
    video = lab.video(f"timed_{lab.command_count}", frames, is_grey=pipeline != COLOUR)
    args = [*direct_args(lab, pipeline, video, video.with_suffix(".slp")), *peer_flags]
    plain = rate_of(lab, str(peer), frames, lambda: lab.start("peer", peer, *args))
    exports = ("--export", "csv", "--export", "h5", *flags)
    own = rate_of(lab, "Job", frames, lambda: start_job(lab, pipeline, video, output, *exports))
    report(f"The job is {own / plain:.2f} times as fast")
    video.unlink()


def next_release(lab: Lab) -> Path:
    if lab.peer is None:
        raise CheckFailed("Add --peer with the path of sleap-nn 0.4")
    return lab.peer


def grey(lab: Lab) -> None:
    """A top-down pair is timed on grey video"""
    compare(lab, "topdown", lab.sleap_nn)


def colour(lab: Lab) -> None:
    """A top-down pair is timed on colour video"""
    compare(lab, COLOUR, lab.sleap_nn)


def bottom_up(lab: Lab) -> None:
    """A bottom-up model is timed"""
    compare(lab, "bottomup", lab.sleap_nn)


def single_instance(lab: Lab) -> None:
    """A single-instance model is timed"""
    compare(lab, "single", lab.sleap_nn)


def batch(lab: Lab) -> None:
    """A batch is timed beside a Python loop that keeps its model"""
    models = json.dumps(list(map(str, trained(lab, "topdown"))))
    lab.worker()
    folder, output = emptied("timed_day"), emptied("timed")
    videos = [lab.video(f"{folder}/cage{at}", BATCH_FRAMES) for at in range(lab.size.videos)]
    frames = len(videos) * BATCH_FRAMES
    own = rate_of(lab, "Job", frames, lambda: start_job(lab, "topdown", folder, output))
    looped = list(map(str, videos[:LOOP_VIDEOS_MAX]))
    command = [sys.executable, "-c", LOOP, models, json.dumps(looped)]
    frames = len(looped) * BATCH_FRAMES
    plain = rate_of(lab, "The loop", frames, lambda: lab.start("loop", *command))
    report(f"The job is {own / plain:.2f} times as fast")


def beside_defaults(lab: Lab) -> None:
    """A top-down pair is timed beside the next release, on grey and on colour video"""
    for pipeline in "topdown", COLOUR:
        compare(lab, pipeline, next_release(lab))


def in_half_precision(lab: Lab) -> None:
    """Half precision is timed beside the next release's fastest settings"""
    compare(lab, "topdown", next_release(lab), ("--precision", "fp16"), *FASTEST)


# sleap-nn needs minutes for each, so each is a part.
PARTS = {
    "speed-grey": [grey],
    "speed-colour": [colour],
    "speed-bottom-up": [bottom_up],
    "speed-single": [single_instance],
    "speed-batch": [batch],
}
PEER_PARTS = {"speed-next": [beside_defaults], "speed-fp16": [in_half_precision]}
