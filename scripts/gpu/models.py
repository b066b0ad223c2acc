"""Trains the models that the other checks predict with. They are kept for later parts."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from lab import Lab, emptied
from omegaconf import OmegaConf
from process import Process

# The pipeline that is trained on colour video.
COLOUR = "topdown_colour"
MODEL_TYPES = {
    COLOUR: ["centroid", "centered_instance"],
    "single": ["single_instance"],
    "topdown": ["centroid", "centered_instance"],
    "bottomup": ["bottomup"],
}


def labels_for(lab: Lab, pipeline: str) -> Path:
    return lab.labels(animals=1 if pipeline == "single" else 2, is_grey=pipeline != COLOUR)


def write_configs(lab: Lab, pipeline: str, changes: Mapping[str, Any]) -> list[Path]:
    """Returns the files with a pipeline's default configurations, after `changes`."""
    folder = emptied(f"configs_{pipeline}")
    kind = "topdown" if pipeline == COLOUR else pipeline
    command = ["train", labels_for(lab, pipeline), "--type", kind, "--write-config", folder]
    lab.start("write-config", lab.program, *command).finish()
    paths = [folder / f"{model}.yaml" for model in MODEL_TYPES[pipeline]]
    for path in paths:
        config = OmegaConf.load(path)
        for key, value in {**lab.size.network, **changes}.items():
            OmegaConf.update(config, key, value)
        OmegaConf.save(config, path)
    return paths


def start_training(lab: Lab, pipeline: str, epochs: int, output: Path) -> Process:
    configs = [f"--config={path}" for path in write_configs(lab, pipeline, lab.size.learning)]
    lab.worker()
    return lab.submit(
        "train", labels_for(lab, pipeline), *configs, "--epochs", epochs, "--output", output
    )


def models_in(folder: Path) -> list[Path]:
    return sorted(path.parent for path in folder.glob("**/best.ckpt"))


def trained(lab: Lab, pipeline: str) -> list[Path]:
    """Returns the folders of a pipeline's models, which are trained unless an earlier part has."""
    folder = Path(pipeline).resolve()
    if len(models_in(folder)) != len(MODEL_TYPES[pipeline]):
        start_training(lab, pipeline, lab.size.epochs, emptied(pipeline)).finish()
    return models_in(folder)
