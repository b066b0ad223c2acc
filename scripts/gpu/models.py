"""Trains the models that the other checks predict with. They are kept for later parts."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from lab import Lab, emptied
from omegaconf import OmegaConf
from process import Process

MODEL_TYPES = {"topdown": ["centroid", "centered_instance"], "bottomup": ["bottomup"]}
LOADERS_MAX = 12


def write_configs(lab: Lab, pipeline: str, changes: Mapping[str, Any]) -> list[Path]:
    """Returns the files with a pipeline's default configurations, after `changes`."""
    folder = emptied(f"configs_{pipeline}")
    command = ["train", lab.labels(), "--type", pipeline, "--write-config", folder]
    lab.start("write-config", lab.program, *command).finish()
    paths = [folder / f"{model}.yaml" for model in MODEL_TYPES[pipeline]]
    for path in paths:
        config = OmegaConf.load(path)
        for key, value in {**lab.size.network, **changes}.items():
            OmegaConf.update(config, key, value)
        OmegaConf.save(config, path)
    return paths


def start_training(lab: Lab, pipeline: str, epochs: int, output: Path) -> Process:
    """Starts a training that learns quickly, because loader processes keep the GPU busy."""
    loaders = min(LOADERS_MAX, len(os.sched_getaffinity(0)) - 1)
    changes = {**lab.size.learning, "trainer_config.train_data_loader.num_workers": loaders}
    configs = [f"--config={path}" for path in write_configs(lab, pipeline, changes)]
    lab.worker()
    return lab.submit("train", lab.labels(), *configs, "--epochs", epochs, "--output", output)


def models_in(folder: Path) -> list[Path]:
    return sorted(path.parent for path in folder.glob("**/best.ckpt"))


def trained(lab: Lab, pipeline: str) -> list[Path]:
    """Returns the folders of a pipeline's models, which are trained unless an earlier part has."""
    folder = Path(pipeline).resolve()
    if len(models_in(folder)) != len(MODEL_TYPES[pipeline]):
        start_training(lab, pipeline, lab.size.epochs, emptied(pipeline)).finish()
    return models_in(folder)
