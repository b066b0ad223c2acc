"""Checks that models train on the GPU, and then find their animals."""

from checking import report, require
from lab import Lab, emptied, job_id
from models import models_in, start_training
from poses import require_animals
from predictions import job_poses, start_job
from process import Process

FRAMES = 500


def finished_epochs(job: Process) -> list[int]:
    return [event["epoch"] for event in job.events("epoch") if event["is_over"]]


def finish_on_gpu(lab: Lab, job: Process) -> None:
    seconds = job.finish()
    require("GPU available: True (cuda), used: True" in lab.job_log(job), "It has used no GPU")
    report(f"{len(finished_epochs(job))} epochs in {seconds:.1f} s")
    lab.card.await_free()


def require_learnt(lab: Lab, pipeline: str) -> None:
    output = emptied(f"learnt_{pipeline}")
    job = start_job(lab, pipeline, lab.video("learnt", FRAMES), output)
    require_animals(pipeline, job_poses(lab, job, output, FRAMES), lab.size.pixels)


def top_down(lab: Lab) -> None:
    """A top-down pair trains, and finds its animals"""
    finish_on_gpu(lab, start_training(lab, "topdown", lab.size.epochs, emptied("topdown")))
    require_learnt(lab, "topdown")


def bottom_up(lab: Lab) -> None:
    """A bottom-up model stops, resumes, and finds its animals"""
    half = emptied("stopped_bottomup")
    first = start_training(lab, "bottomup", 1000, half)
    first.until("its first epoch", lambda: finished_epochs(first))
    lab.ask("stop", job_id(first))
    finish_on_gpu(lab, first)
    require(first.events("done")[0]["job"]["stopped_early"], "The training has not stopped early")
    [model] = models_in(half)
    options = ["--resume", model, "--epochs", lab.size.epochs, "--output", emptied("bottomup")]
    second = lab.submit("train", lab.labels(), *options)
    finish_on_gpu(lab, second)
    epochs = finished_epochs(second)
    is_continued = epochs[0] > 0 and epochs[-1] == lab.size.epochs - 1
    require(is_continued, f"The resumed training had the epochs {epochs}")
    require_learnt(lab, "bottomup")


CHECKS = [top_down, bottom_up]
