"""Generates seeded trainings on every kind of source, pixel type and format of configuration.

Each project exists in `reference/`, for sleap-nn alone, and in `laptop/`. Run in an empty folder:

    generate SEED    writes the project and prints its job as JSON
    pictures FOLDER  prints the picture of each frame in a model's saved labels, as JSON
"""

from __future__ import annotations

import json
import random
import sys
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import sleap_io as sio
from omegaconf import OmegaConf
from projects import write_config
from sleap_nn.config.training_job_config import TrainingJobConfig
from sources import COLOURS, FRAMES, KINDS, Source, label, save
from summary import digest

# Its existence makes sleap-nn record the samples of its data sets, instead of the frames it reads.
RECORDS_SAMPLES = "records_samples"
PIXEL_TYPES = ["uint8"] * 4 + ["uint16", "int16", "float32"]
FORMATS = ["YAML", "YAML", "SLEAP 1.4", "SLEAP 1.4", "job package"]
HEADS = ["single_instance", "centroid", "centered_instance"]
ROLES = ["one labels file", "two labels files", "validation labels", "test labels"]


@dataclass(frozen=True)
class LabelsFile:
    name: str
    sources: list[Source]
    frames: list[int]
    is_package: bool

    @property
    def path(self) -> str:
        return self.name + (".pkg.slp" if self.is_package else ".slp")

    def write(self, folder: Path, animals: int, is_large: bool) -> None:
        # The difference "HDF5 axes": sleap-nn alone gets the same pictures in the order that it can read.
        may_transpose = folder.name != "reference"
        videos = [
            source.write(
                folder / "videos", f"{self.name}{number}", is_large and number == 0, may_transpose
            )
            for number, source in enumerate(self.sources)
        ]
        labels = label(videos, self.frames, animals)
        if self.is_package:
            labels.save(str(folder / self.path), embed="user", verbose=False)
        else:
            save(labels, folder / self.path)


def draw_file(chance: random.Random, name: str, sample: Source, is_package: bool) -> LabelsFile:
    """All videos of a training have one pixel type and colour, because sleap-nn mixes neither."""
    kinds = [kind for kind, types in KINDS.items() if sample.pixel_type in types]
    if is_package:
        # sleap-io cannot make a package of these.
        kinds = [kind for kind in kinds if kind not in ("seq", "channels_first.h5")]
    sources = [
        Source(kind, sample.pixel_type, sample.colour)
        for kind in chance.choices(kinds, k=chance.randint(1, 2))
    ]
    # The first file of a large sequence has the padding, which a package would copy.
    return LabelsFile(name, sources, sorted(chance.sample(range(1, FRAMES), 4)), is_package)


def legacy_config(head: str, scale: float, labels: dict[str, str]) -> dict[str, Any]:
    unet = {"filters": 4, "max_stride": 8, "output_stride": 4, "stem_stride": None}
    return {
        "data": {
            "labels": {"validation_fraction": 0.3, **labels},
            "preprocessing": {"input_scaling": scale},
            "instance_cropping": {"crop_size": 32},
        },
        "model": {
            "backbone": {"leap": None, "unet": unet},
            "heads": {"multi_instance": None, head: {"sigma": 2.5, "output_stride": 4}},
        },
        "optimization": {"epochs": 1, "batch_size": 2, "min_batches_per_epoch": 1},
        "outputs": {"runs_folder": "results", "save_visualizations": False},
    }


def write_configs(form: str, head: str, scale: float, role: str, names: list[str]) -> str:
    """Writes the configuration for both sides. Returns its name on the laptop."""
    # The results of sleap-nn alone name a package by the path that it was given.
    sides = {"reference": [str(Path("reference", one).resolve()) for one in names], "laptop": names}
    count = 2 if role == "two labels files" else 1
    for side, paths in sides.items():
        if form == "SLEAP 1.4":
            named = {role.replace(" ", "_"): path for path in paths[count:]}
            Path(side, "config.json").write_text(json.dumps(legacy_config(head, scale, named)))
            continue
        data: dict[str, Any] = {"preprocessing": {"scale": scale, "crop_size": 32}}
        if role == "validation labels":
            data["val_labels_path"] = paths[1:]
        elif role == "test labels":
            data["test_file_path"] = paths[1]
        write_config(Path(side), {**data, "train_labels_path": paths[:count]}, 2.5, head)
    if form != "SLEAP 1.4":
        return "config.yaml"
    converted = TrainingJobConfig.load_sleap_config("reference/config.json")
    converted.data_config.train_labels_path = sides["reference"][:count]
    converted.trainer_config.run_name = "model"
    OmegaConf.save(converted, "reference/config.yaml")
    return "config.json"


def generate(seed: int) -> dict[str, Any]:
    chance = random.Random(seed)
    form, head, size = map(chance.choice, (FORMATS, HEADS, ["small", "large", "large"]))
    is_exported = form == "job package"
    role = "one labels file" if is_exported else chance.choice(ROLES)
    # A package holds only unsigned pixels.
    pixel_type = chance.choice(PIXEL_TYPES[:5] if is_exported else PIXEL_TYPES)
    sample = Source("", pixel_type, chance.choice(COLOURS))
    files = [
        draw_file(chance, name, sample, is_exported or "u" in pixel_type and chance.random() < 0.15)
        for name in ["monday", "tuesday"][: 1 if role == "one labels file" else 2]
    ]
    for side in "reference", "laptop":
        for file in files:
            file.write(Path.cwd() / side, 1 if head == "single_instance" else 2, size == "large")
    paths = [file.path for file in files]
    config = write_configs(form, head, chance.choice([1.0, 0.5]), role, paths)
    inputs = [*(paths if role == "two labels files" else paths[:1]), "--config", config]
    if is_exported:
        inputs = ["monday.slp.training_job.zip"]
        with zipfile.ZipFile(Path("laptop", *inputs), "w") as archive:
            for name in paths[0], config:
                archive.write(Path("laptop", name), name)
                Path("laptop", name).unlink()
    Path(RECORDS_SAMPLES).touch()
    kinds = {source.kind for file in files for source in file.sources}
    # Packing and its refusal must really happen, or the comparison would pass without them.
    outcome = "Uploading only these frames" if "u" in pixel_type else f"Cannot pack .*{pixel_type}"
    is_packed = size == "large" and not all(file.is_package for file in files)
    traits = {form, head, role, size, pixel_type, sample.colour, *kinds}
    corrected = {"seq": "Norpix videos", "channels_first.h5": "HDF5 axes"}
    return {
        "direct": [{"args": ["train", "config.yaml"], "reading": "plain"}],
        "remote": ["train", *inputs, "--run-name", "model", "--verbose"],
        "said": [outcome] * is_packed,
        "traits": sorted(traits | {"package" for file in files if file.is_package}),
        "differences": [
            "Worker settings",
            "Frame cache",
            *(corrected[one] for one in corrected if one in kinds),
        ],
    }


def pictures(folder: Path) -> Iterator[str]:
    for path in folder.rglob("labels_gt.*.slp"):
        for at, frame in enumerate(sio.load_slp(str(path))):
            yield f"{path.name} {at}: frame {frame.frame_idx} {digest(frame.image)}"


if __name__ == "__main__":
    verb, argument = sys.argv[1:]
    result = generate(int(argument)) if verb == "generate" else sorted(pictures(Path(argument)))
    print(json.dumps(result))
