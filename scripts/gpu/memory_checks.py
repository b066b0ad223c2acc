"""Checks jobs beside another program that holds the GPU's memory."""

from checking import report, require
from driver_checks import gpu_properties
from lab import Lab, emptied
from models import trained
from poses import require_animals
from predictions import job_poses, start_job

FRAMES = 250
# A bottom-up network needs several times this much for a batch of that size.
LEFT_MB, BATCH_SIZE = 5000, 64


def waits_for_memory(lab: Lab) -> None:
    """A job waits while another program holds half of the memory"""
    lab.worker()
    trained(lab, "topdown")
    lab.card.await_free()
    output = emptied("waited")
    with lab.holding(lab.card.total_mb // 2):
        job = start_job(lab, "topdown", lab.video("waited", FRAMES), output)
        job.until("it was queued", lambda: job.events("waiting"))
        shown = gpu_properties(lab)
        states = [one["state"] for one in lab.ask("jobs")["jobs"]]
        require("queued" in states and "running" not in states, f"The jobs are {states}")
        require(shown["gpu_memory_others_mb"] >= lab.card.total_mb // 2, f"status has {shown}")
        report(f"status: {shown['gpu_others']} holds {shown['gpu_memory_others_mb']} MB")
    require_animals("The job", job_poses(lab, job, output, FRAMES), lab.size.pixels)


def halves_the_batch(lab: Lab) -> None:
    """A lack of memory halves the batch"""
    lab.worker()
    trained(lab, "bottomup")
    lab.card.await_free()
    output = emptied("halved")
    flags = ["--batch-size", BATCH_SIZE, "--min-gpu-memory", "1GB"]
    with lab.holding(lab.card.number("memory.free") - LEFT_MB):
        job = start_job(lab, "bottomup", lab.video("halved", FRAMES), output, *flags)
        found = job_poses(lab, job, output, FRAMES)
    retries = [line for line in lab.job_log(job).splitlines() if "Continuing with" in line]
    require(retries and f"size {BATCH_SIZE // 2}." in retries[0], "The batch was not halved")
    report(retries[-1])
    require_animals("The job", found, lab.size.pixels)
    lab.card.await_free()


CHECKS = [waits_for_memory, halves_the_batch]
