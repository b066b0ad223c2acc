"""Predicts as a job and with plain sleap-nn, with the same settings."""

from functools import cache
from pathlib import Path
from typing import NamedTuple

from checking import report
from lab import Lab, emptied
from models import trained
from poses import Difference, Poses, difference, read_poses, require_close, require_same
from process import Process

# The length of the videos on which sleap-nn is compared with itself, and with jobs.
SHORT_FRAMES = 1000
OTHER_BATCH_SIZE = 3


class OwnDifferences(NamedTuple):
    by_run: Difference
    without_tf32: Difference


def start_job(lab: Lab, pipeline: str, videos: Path, output: Path, *flags: object) -> Process:
    models = [f"--model={folder}" for folder in trained(lab, pipeline)]
    lab.worker()
    tracking = ["--tracking", "--max-tracks", 2]
    return lab.submit("track", videos, *models, *tracking, "--output", output, *flags)


def direct_args(lab: Lab, pipeline: str, video: Path, output: Path) -> list[object]:
    models = [f"--model_paths={folder}" for folder in trained(lab, pipeline)]
    return ["predict", "-i", video, *models, "--tracking", "--max_tracks", 2, "-o", output]


def job_poses(lab: Lab, job: Process, output: Path, frames: int) -> Poses:
    """Waits for the job of one video, and returns its predictions."""
    job.finish()
    lab.job_log(job)
    return read_poses(output / "predictions.slp", frames)


@cache
def expected(lab: Lab, pipeline: str) -> tuple[Poses, OwnDifferences]:
    """Returns sleap-nn's poses, and how much it differs from itself. Any video starts the same."""
    video, folder = lab.video("direct", SHORT_FRAMES), emptied("direct")
    folder.mkdir()

    def start(name: str, *flags: object, **variables: str) -> Process:
        args = direct_args(lab, pipeline, video, folder / f"{name}.slp")
        return lab.start("sleap-nn-predict", lab.sleap_nn, *args, *flags, **variables)

    runs = {
        "first": start("first"),
        "again": start("again"),
        "batch": start("batch", "--batch_size", OTHER_BATCH_SIZE),
        "exact": start("exact", NVIDIA_TF32_OVERRIDE="0"),
    }
    for run in runs.values():
        run.finish()
    poses, *others = (read_poses(folder / f"{name}.slp", SHORT_FRAMES) for name in runs)
    by_run, by_batch, without_tf32 = (difference(other, poses) for other in others)
    report(f"sleap-nn, {pipeline}, in two runs: {by_run}")
    report(f"sleap-nn, {pipeline}, at batch sizes 4 and {OTHER_BATCH_SIZE}: {by_batch}")
    report(f"sleap-nn, {pipeline}, with and without TF32: {without_tf32}")
    return poses, OwnDifferences(by_run, without_tf32)


def require_like_sleap_nn(lab: Lab, pipeline: str, what: str, found: Poses) -> None:
    poses, own = expected(lab, pipeline)
    require_close(what, found, poses, own.without_tf32, lab.size.pixels)


@cache
def undisturbed(lab: Lab, pipeline: str) -> Poses:
    """Returns the poses of a job on the long video."""
    output = emptied(f"undisturbed_{pipeline}")
    job = start_job(lab, pipeline, lab.video(f"undisturbed_{pipeline}", lab.size.frames), output)
    found = job_poses(lab, job, output, lab.size.frames)
    lab.card.await_free()
    return found


def require_undisturbed(lab: Lab, what: str, found: Poses) -> None:
    allowed = expected(lab, "topdown")[1].by_run
    require_same(what, found, undisturbed(lab, "topdown"), allowed)
