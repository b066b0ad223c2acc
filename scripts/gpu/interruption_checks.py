"""Checks that an interrupted prediction gives the results of an uninterrupted one."""

from pathlib import Path

from checking import report, require
from lab import Lab, emptied, job_id
from predictions import job_poses, require_undisturbed, start_job
from process import Process


def predicted_frames(job: Process) -> list[int]:
    progress = job.events("progress")
    return [event["done"] or 0 for event in progress if event["phase"] == "predicting"]


def start_long_job(lab: Lab, name: str) -> tuple[Process, Path, Path]:
    """Returns a job that has predicted some frames, with its video and its output folder."""
    video = lab.video(name, lab.size.frames)
    output = emptied(name)
    job = start_job(lab, "topdown", video, output)
    job.until("it had predicted frames", lambda: any(predicted_frames(job)))
    require(not lab.card.is_free, "The job holds no memory on the GPU")
    return job, video, output


def require_whole(lab: Lab, job: Process, output: Path) -> None:
    found = job_poses(lab, job, output, lab.size.frames)
    lab.card.await_free()
    require_undisturbed(lab, "The result", found)


def stop_and_resume(lab: Lab) -> None:
    """A prediction survives stop and --resume"""
    job, video, output = start_long_job(lab, "stopped")
    lab.ask("stop", job_id(job))
    job.finish()
    [done] = job.events("done")
    require(done["job"].get("partial"), "The stopped job has no partial results")
    report(f"Stopped after {done['job']['frames']} frames")
    lab.card.await_free()
    resumed = start_job(lab, "topdown", video, output, "--resume")
    require_whole(lab, resumed, output)
    require("Continuing after" in lab.job_log(resumed), "The resumed job has started over")


def killed_worker(lab: Lab) -> None:
    """A prediction survives a killed worker"""
    job, _, output = start_long_job(lab, "killed")
    lab.kill_worker(with_trainers=False)
    lab.start_worker("--untried")
    require_whole(lab, job, output)


def power_cut(lab: Lab) -> None:
    """A prediction survives the death of its worker and its trainer"""
    job, _, output = start_long_job(lab, "cut")
    lab.kill_worker(with_trainers=True)
    lab.card.await_free()
    lab.start_worker("--untried")
    require_whole(lab, job, output)


CHECKS = [stop_and_resume, killed_worker, power_cut]
