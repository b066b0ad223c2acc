"""Times the default trainings as jobs and with plain sleap-nn, on the same configurations."""

import csv
from collections.abc import Callable
from pathlib import Path

from card import BusyMeter
from checking import report
from lab import Lab, emptied
from models import write_configs
from process import Process

# The first epoch includes the start of CUDA, and sleap-nn does not log the time of the last.
EPOCHS = 3


def epoch_seconds(folder: Path) -> float:
    [log] = folder.glob("**/training_log.csv")
    with log.open() as file:
        return float([row["train/time"] for row in csv.DictReader(file) if row["train/time"]][-1])


def time_run(lab: Lab, name: str, folder: Path, start: Callable[[], Process]) -> None:
    with BusyMeter(lab.card) as meter:
        seconds = start().finish()
    epoch = f"{epoch_seconds(folder):.2f} s for {lab.size.timed_steps} steps"
    report(f"{name}: {epoch}, {seconds:.1f} s in all, {meter}")
    lab.card.await_free()


def time_training(lab: Lab, config: Path) -> None:
    lab.worker()
    labels = lab.labels()
    direct = emptied(f"epochs_direct_{config.stem}")
    overrides = [
        f"++data_config.train_labels_path=['{labels}']",
        "++trainer_config.save_ckpt=true",
        f"++trainer_config.ckpt_dir='{direct}'",
    ]
    output = emptied(f"epochs_job_{config.stem}")
    plain = ["train", "--config", config, *overrides]
    time_run(lab, f"sleap-nn, {config.stem}", direct, lambda: lab.direct(*plain))
    job = ["train", labels, "--config", config, "--output", output]
    time_run(lab, f"Job, {config.stem}", output, lambda: lab.submit(*job))


def time_pipeline(lab: Lab, pipeline: str) -> None:
    changes = {
        "trainer_config.max_epochs": EPOCHS,
        "trainer_config.train_steps_per_epoch": lab.size.timed_steps,
        "trainer_config.min_train_steps_per_epoch": lab.size.timed_steps,
    }
    for config in write_configs(lab, pipeline, changes):
        time_training(lab, config)


def top_down(lab: Lab) -> None:
    """The default top-down pair is timed"""
    time_pipeline(lab, "topdown")


def bottom_up(lab: Lab) -> None:
    """The default bottom-up model is timed"""
    time_pipeline(lab, "bottomup")


CHECKS = [top_down, bottom_up]
