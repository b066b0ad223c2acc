"""Predicts as a job and with plain sleap-nn, with the same settings."""

from functools import cache
from pathlib import Path

from card import BusyMeter
from checking import report
from lab import Lab, emptied
from models import trained
from poses import Difference, Poses, difference, read_poses
from process import Process

# The length of the videos on which sleap-nn is compared with itself.
SHORT_FRAMES = 1000
OTHER_BATCH_SIZE = 3


def start_job(lab: Lab, pipeline: str, videos: Path, output: Path, *flags: object) -> Process:
    models = [f"--model={folder}" for folder in trained(lab, pipeline)]
    lab.worker()
    tracking = ["--tracking", "--max-tracks", 2]
    return lab.submit("track", videos, *models, *tracking, "--output", output, *flags)


def start_direct(lab: Lab, pipeline: str, video: Path, output: Path, *flags: object) -> Process:
    models = [f"--model_paths={folder}" for folder in trained(lab, pipeline)]
    tracking = ["--tracking", "--max_tracks", 2]
    return lab.direct("predict", "-i", video, *models, *tracking, "-o", output, *flags)


def job_poses(lab: Lab, job: Process, output: Path, frames: int) -> Poses:
    """Waits for the job of one video, and returns its predictions."""
    job.finish()
    lab.job_log(job)
    return read_poses(output / "predictions.slp", frames)


@cache
def expected(lab: Lab, pipeline: str) -> tuple[Poses, float]:
    """Returns sleap-nn's poses for the long video, and its seconds. A shorter one starts the same."""
    frames = lab.size.frames
    video = lab.video("direct", frames)
    output = Path(f"{pipeline}.slp")
    trained(lab, pipeline)
    with BusyMeter(lab.card) as meter:
        seconds = start_direct(lab, pipeline, video, output).finish()
    report(f"sleap-nn, {pipeline}: {seconds:.1f} s, {frames / seconds:.0f} frames/s, {meter}")
    return read_poses(output, frames), seconds


@cache
def own_differences(lab: Lab, pipeline: str) -> tuple[Difference, Difference]:
    """Returns how much sleap-nn differs from itself: in another run, and at another batch size."""
    poses = expected(lab, pipeline)[0].first(SHORT_FRAMES)
    video = lab.video("direct_short", SHORT_FRAMES)
    folder = emptied("again")
    folder.mkdir()
    runs = [
        start_direct(lab, pipeline, video, folder / "run.slp"),
        start_direct(lab, pipeline, video, folder / "batch.slp", "--batch_size", OTHER_BATCH_SIZE),
    ]
    for run in runs:
        run.finish()
    by_run = difference(poses, read_poses(folder / "run.slp", SHORT_FRAMES))
    by_batch = difference(poses, read_poses(folder / "batch.slp", SHORT_FRAMES))
    report(f"sleap-nn, {pipeline}, in two runs: {by_run}")
    report(f"sleap-nn, {pipeline}, at batch sizes 4 and {OTHER_BATCH_SIZE}: {by_batch}")
    return by_run, by_batch
