"""Checks that jobs give the results of sleap-nn on the same GPU, and times both."""

from card import BusyMeter
from checking import report, require
from lab import Lab, emptied
from poses import read_poses, require_same
from predictions import expected, job_poses, own_differences, start_job

BATCH_FRAMES = [500, 750, 1000]


def one_video(lab: Lab, pipeline: str) -> None:
    frames = lab.size.frames
    lab.worker()
    poses, direct_seconds = expected(lab, pipeline)
    video = lab.video(f"timed_{pipeline}", frames)
    output = emptied(f"timed_{pipeline}")
    with BusyMeter(lab.card) as meter:
        job = start_job(lab, pipeline, video, output, "--export", "csv", "--export", "h5")
        seconds = job.finish()
    report(f"Job, {pipeline}: {seconds:.1f} s, {frames / seconds:.0f} frames/s, {meter}")
    report(f"The job is {direct_seconds / seconds:.2f} times as fast")
    by_run, _ = own_differences(lab, pipeline)
    require_same("The job", job_poses(lab, job, output, frames), poses, by_run)
    lab.card.await_free()


def top_down(lab: Lab) -> None:
    """A top-down pair gives sleap-nn's results"""
    one_video(lab, "topdown")


def bottom_up(lab: Lab) -> None:
    """A bottom-up model gives sleap-nn's results"""
    one_video(lab, "bottomup")


def batch(lab: Lab) -> None:
    """A batch keeps its model, gives sleap-nn's results, and frees the GPU"""
    poses, _ = expected(lab, "topdown")
    by_run, _ = own_differences(lab, "topdown")
    videos = [lab.video(f"day/cage{frames}", frames) for frames in BATCH_FRAMES]
    output = emptied("batch")
    job = start_job(lab, "topdown", videos[0].parent, output)
    report(f"{len(videos)} videos with {sum(BATCH_FRAMES)} frames in {job.finish():.1f} s")
    lab.card.await_free()
    reuses = lab.job_log(job).count("Reusing the loaded")
    require(reuses == len(videos) - 1, f"The model was reused {reuses} times")
    for video, frames in zip(videos, BATCH_FRAMES):
        found = read_poses(output / f"{video.stem}.predictions.slp", frames)
        require_same(video.name, found, poses, by_run)


def shards(lab: Lab) -> None:
    """Two shards give sleap-nn's results"""
    poses, _ = expected(lab, "topdown")
    by_run, _ = own_differences(lab, "topdown")
    frames = 1250
    output = emptied("shards")
    job = start_job(lab, "topdown", lab.video("split", frames), output, "--shards", 2)
    found = job_poses(lab, job, output, frames)
    require(job.events("shards")[-1]["total"] == 2, "The video was not split")
    require_same("The merged file", found, poses, by_run)
    lab.card.await_free()


CHECKS = [top_down, bottom_up, batch, shards]
