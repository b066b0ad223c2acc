"""Checks that jobs give the results of sleap-nn on the same GPU, up to its rounding."""

from checking import require
from lab import Lab, emptied
from poses import read_poses
from predictions import (
    job_poses,
    require_like_sleap_nn,
    require_undisturbed,
    start_job,
    undisturbed,
)

BATCH_FRAMES = [500, 750, 1000]


def one_video(lab: Lab, pipeline: str) -> None:
    require_like_sleap_nn(lab, pipeline, "The job", undisturbed(lab, pipeline))


def top_down(lab: Lab) -> None:
    """A top-down pair gives sleap-nn's results"""
    one_video(lab, "topdown")


def bottom_up(lab: Lab) -> None:
    """A bottom-up model gives sleap-nn's results"""
    one_video(lab, "bottomup")


def batch(lab: Lab) -> None:
    """A batch keeps its model, gives sleap-nn's results, and frees the GPU"""
    videos = [lab.video(f"day/cage{frames}", frames) for frames in BATCH_FRAMES]
    output = emptied("batch")
    job = start_job(lab, "topdown", videos[0].parent, output)
    job.finish()
    lab.card.await_free()
    reuses = lab.job_log(job).count("Reusing the loaded")
    require(reuses == len(videos) - 1, f"The model was reused {reuses} times")
    for video, frames in zip(videos, BATCH_FRAMES):
        found = read_poses(output / f"{video.stem}.predictions.slp", frames)
        require_like_sleap_nn(lab, "topdown", video.name, found)


def shards(lab: Lab) -> None:
    """Two shards give the results of one run"""
    frames = lab.size.frames
    output = emptied("shards")
    job = start_job(lab, "topdown", lab.video("split", frames), output, "--shards", 2)
    found = job_poses(lab, job, output, frames)
    require(job.events("shards")[-1]["total"] == 2, "The video was not split")
    lab.card.await_free()
    require_undisturbed(lab, "The merged file", found)


CHECKS = [top_down, bottom_up, batch, shards]
