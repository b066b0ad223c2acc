"""Generates seeded trainings on several labels files, which repeat and contradict each other.

The generator knows which picture each frame shows. It writes the files as a user has them into
`laptop/`, and with one label per picture into `reference/`. Run in an empty folder:

    generate SEED    writes the project and prints its job as JSON
    check            prints what is wrong with the model in `results/` and the defaults, as JSON
"""

from __future__ import annotations

import json
import random
import shutil
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import imageio.v2 as imageio
import numpy as np
import sleap_io as sio
from omegaconf import OmegaConf
from projects import SKELETON, draw, identify, write_config

FRAMES = 8
ACCESSES = ["same path", "same path", "renamed copy", "package"]
VALIDATIONS = ["split", "split", "validation option", "validation in the configuration"]
# A video's number and a frame of it.
Picture = tuple[int, int]


@dataclass
class LabelsFile:
    name: str
    access: str
    # The points of each animal.
    poses: dict[Picture, list[Any]]

    def write(self, path: Path, videos: Path, pictures: list[Picture]) -> None:
        opened = {}
        for number in sorted({number for number, _ in self.poses}):
            video = videos / f"day{number}" / "video.mp4"
            if self.access == "renamed copy":
                video = shutil.copyfile(video, videos / f"{self.name} {number}.mp4")
            opened[number] = sio.load_video(str(video))
        labels = sio.Labels(videos=list(opened.values()), skeletons=[SKELETON])
        for number, frame in pictures:
            poses = self.poses[number, frame]
            animals = [sio.Instance.from_numpy(np.array(one), SKELETON) for one in poses]
            labels.append(sio.LabeledFrame(opened[number], frame, animals))
        labels.save(str(path), embed="user" if ".pkg" in path.name else False, verbose=False)


def write_video(path: Path, number: int, is_colour: bool) -> None:
    path.parent.mkdir(parents=True)
    frames = [draw(number, frame) for frame in range(FRAMES)]
    if is_colour:
        frames = [np.stack([one, one // 2, one // 3], axis=-1) for one in frames]
    imageio.mimwrite(path, frames, format="FFMPEG", quality=9)


def draw_files(chance: random.Random, names: list[str], is_crowded: bool) -> list[LabelsFile]:
    """Each file has a frame of its own, so that none is left without labels by chance."""
    pictures = [(number, frame) for number in (1, 2) for frame in range(FRAMES)]
    chance.shuffle(pictures)
    shared = pictures[len(names) :][:8]
    crowded = chance.choice(names) if is_crowded else None
    files = []
    for name, own in zip(names, pictures, strict=False):
        shift, animals = chance.choice([0, 0, 3, 6]), 2 if name == crowded else 1
        poses = {
            (number, frame): [
                [[8.0 + 5 * number + shift, 12 + 30 * animal], [44, 6 + 2 * frame + 30 * animal]]
                for animal in range(animals)
            ]
            for number, frame in sorted(
                [own, *chance.sample(shared, chance.choice([0, 3, 4, 5, 6]))]
            )
        }
        files.append(LabelsFile(name, chance.choice(ACCESSES), poses))
    return files


def generate(seed: int) -> dict[str, Any]:
    chance, root = random.Random(seed), Path.cwd()
    laptop, reference = root / "laptop", root / "reference"
    colours = chance.choice([(False, False), (False, True), (True, False), (True, True)])
    for number, is_colour in enumerate(colours, 1):
        write_video(reference / f"day{number}" / "video.mp4", number, is_colour)
        shutil.copytree(reference / f"day{number}", laptop / f"day{number}")
    validation, head = chance.choice(VALIDATIONS), chance.choice(["single_instance", "centroid"])
    names = ["monday", "tuesday", "friday"][: chance.randint(2, 3)]
    files = draw_files(chance, names + ["held"] * (validation != "split"), head == "centroid")
    if chance.random() < 0.2:
        files.insert(0, chance.choice(files[: len(names)]))
    paths = [one.name + (".pkg.slp" if one.access == "package" else ".slp") for one in files]

    # The manual's rule: the last file that labels a picture provides its label.
    owners = {picture: at for at, file in enumerate(files) for picture in file.poses}
    kept = [[one for one in file.poses if owners[one] == at] for at, file in enumerate(files)]
    said = set()
    for at, file in enumerate(files):
        file.write(laptop / paths[at], laptop, list(file.poses))
        if kept[at]:
            file.write(reference / f"{file.name}.slp", reference, kept[at])
        for picture, poses in file.poses.items():
            if files[owners[picture]].poses[picture] != poses:
                said.add(f"Using the labels of (.*/)?{paths[owners[picture]]}")
    trained = [f"{file.name}.slp" for file, own in zip(files, kept, strict=True) if own]

    is_mixed = len({colours[number - 1] for number, _ in owners}) > 1
    ours: dict[str, Any] = {}
    theirs: dict[str, Any] = {"preprocessing": {"ensure_rgb": is_mixed}}
    labels = args = ["train", *paths]
    if validation != "split":
        trained.pop()
        theirs["val_labels_path"] = ["held.slp"] * len(trained)
        labels = args = ["train", *paths[:-1], "--val-labels", paths[-1]]
    if validation == "validation in the configuration":
        args, ours = labels[:-2], {"val_labels_path": paths[-1:]}
    write_config(reference, {**theirs, "train_labels_path": trained}, 2.5, head)
    write_config(laptop, ours, 2.5, head)
    # sleap-nn alone would validate on a file's only frame, so it is no reference then.
    has_lone_frame = validation == "split" and any(len(own) == 1 for own in kept)

    truth = {
        "poses": {
            f"video {n} frame {f}": files[at].poses[n, f] for (n, f), at in sorted(owners.items())
        },
        "is_complete": has_lone_frame or validation != "split",
        "defaults": ["centered_instance", "centroid"] if head == "centroid" else [head],
        "is_mixed": is_mixed,
    }
    Path("truth.json").write_text(json.dumps(truth))
    Path("remote.json").write_text("{}")
    facts = {
        "conflicts": said,
        "grey and colour": is_mixed,
        "different animal counts": head == "centroid",
        "a file twice": len(set(paths)) < len(paths),
        "a file with one frame": has_lone_frame,
    }
    traits = {"several labels files", validation, *(file.access for file in files)}
    return {
        "direct": []
        if has_lone_frame
        else [{"args": ["train", "config.yaml"], "reading": "plain"}],
        "earlier": [{"args": [*labels, "--write-config", "defaults"], "ending": "succeeds"}],
        "remote": [*args, "--config", "config.yaml", "--run-name", "model"],
        "said": sorted(said),
        "traits": sorted(traits | {name for name, holds in facts.items() if holds}),
        "differences": ["Worker settings", "One data set", *["Grey and colour"] * is_mixed],
    }


def faults() -> Iterator[str]:
    truth = json.loads(Path("truth.json").read_text())
    parts: dict[str, list[str]] = {"train": [], "val": []}
    for part, pictures in parts.items():
        for path in Path("results").rglob(f"labels_gt.{part}.*.slp"):
            for frame in sio.load_slp(str(path)):
                pictures.append(picture := identify(frame.image))
                if [one.numpy().tolist() for one in frame] != truth["poses"].get(picture):
                    yield f"{path.name} has the wrong label for {picture}"
        if not pictures:
            yield f"the model has no {part} frames"
    trained, validated = parts.values()
    yield from (f"{one} is trained and validated on" for one in set(trained) & set(validated))
    yield from (f"{one} is trained on twice" for one in set(trained) if trained.count(one) > 1)
    # sleap-nn's own split may lose a frame by rounding.
    if truth["is_complete"]:
        yield from (f"{one} is not used" for one in truth["poses"].keys() - {*trained, *validated})
    defaults = sorted(Path("laptop/defaults").iterdir())
    if [path.stem for path in defaults] != truth["defaults"]:
        yield f"the default models are {[path.stem for path in defaults]}"
    for path in defaults:
        if OmegaConf.load(path).data_config.preprocessing.ensure_rgb != truth["is_mixed"]:
            yield f"{path} does not suit the colours of the videos"


if __name__ == "__main__":
    print(json.dumps(generate(int(sys.argv[2])) if sys.argv[1] == "generate" else list(faults())))
