"""Times the default trainings as jobs and with plain sleap-nn, on the same configurations."""

import csv
import re
from pathlib import Path
from statistics import median

from card import BusyMeter
from checking import report, require
from lab import Lab, emptied
from models import labels_for, write_configs

# The first epoch includes the start of CUDA, and sleap-nn does not log the time of the last.
EPOCHS = 3
# A job's epochs are short, and reported a little late. The meter ends well before the evaluation.
JOB_EPOCHS = 12
METERED_EPOCHS = 8


def epoch_seconds(folder: Path) -> float:
    """The time includes the validation and the previews, but not the checkpoints."""
    [log] = folder.glob("**/training_log.csv")
    with log.open() as file:
        times = [float(row["train/time"]) for row in csv.DictReader(file) if row["train/time"]]
    return median(times[1:])


def time_sleap_nn(lab: Lab, labels: Path, config: Path) -> float:
    folder = emptied(f"epochs_direct_{config.stem}")
    overrides = [
        f"++data_config.train_labels_path=['{labels}']",
        "++trainer_config.save_ckpt=true",
        f"++trainer_config.ckpt_dir='{folder}'",
    ]
    lab.direct("train", "--config", config, *overrides).finish()
    lab.card.await_free()
    return epoch_seconds(folder)


def time_training(lab: Lab, labels: Path, config: Path) -> None:
    lab.worker()
    plain_s = time_sleap_nn(lab, labels, config)
    output = emptied(f"epochs_job_{config.stem}")
    job = lab.submit(
        "train", labels, "--config", config, "--epochs", JOB_EPOCHS, "--output", output
    )
    job.until("its first epoch", lambda: job.events("epoch"))
    with BusyMeter(lab.card) as meter:
        job.until("its later epochs", lambda: len(job.events("epoch")) >= METERED_EPOCHS)
    job.finish()
    lab.card.await_free()
    log = lab.start("logs", lab.program, "logs")
    log.finish()
    loaders = re.search(r"Loader processes: \d+", log.output)
    require(loaders, f"The training of {config.stem} has used no loader processes")
    job_s = epoch_seconds(output)
    report(
        f"{config.stem}, {lab.size.timed_steps} steps: {job_s:.2f} s as a job and {plain_s:.2f} s "
        f"with sleap-nn, {plain_s / job_s:.1f} times as fast, {meter}. {loaders and loaders[0]}"
    )


def time_pipeline(lab: Lab, pipeline: str) -> None:
    changes = {
        "trainer_config.max_epochs": EPOCHS,
        "trainer_config.train_steps_per_epoch": lab.size.timed_steps,
        "trainer_config.min_train_steps_per_epoch": lab.size.timed_steps,
    }
    for config in write_configs(lab, pipeline, changes):
        time_training(lab, labels_for(lab, pipeline), config)


def single_instance(lab: Lab) -> None:
    """The default single-instance model is timed"""
    time_pipeline(lab, "single")


def top_down(lab: Lab) -> None:
    """The default top-down pair is timed"""
    time_pipeline(lab, "topdown")


def bottom_up(lab: Lab) -> None:
    """The default bottom-up model is timed"""
    time_pipeline(lab, "bottomup")


CHECKS = [single_instance, top_down, bottom_up]
