"""Generates seeded SLEAP projects in which every frame shows its video and frame number.

Each project exists twice: tidy in `reference/`, where sleap-nn runs on it directly, and as a
user might have it in `laptop/` and `mount/`. Run it in an empty folder, with the seed as its
argument. It prints the project's job as JSON.
"""

from __future__ import annotations

import json
import os
import random
import shutil
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import h5py
import imageio.v2 as imageio
import numpy as np
import sleap_io as sio

FRAMES = 6
SIZE = 64
SKELETON = sio.Skeleton(["head", "tail"], edges=[("head", "tail")])
STEMS = ["video"] * 6 + ["12:30:00", "a>b ${c", "果蝇 é, 'x'", "-cam[1]"]
FORMATS = ["mp4", "mp4", "mp4", "large.mp4", "avi", "h5", "images", "image folders"]
LAYOUTS = ["absolute", "relative", "outside", "moved", "windows", "beside", "worker only"]
BROKEN_LAYOUTS = ["missing", "ambiguous", "wrong shape"]
# Options of `train`, and the settings that they stand for.
OVERRIDES = {
    "as configured": ("", ""),
    "learning rate": ("--learning-rate 0.01", "optimizer.lr=0.01"),
    "batch size": ("--batch-size 2", "train_data_loader.batch_size=2 val_data_loader.batch_size=2"),
}


def draw(video: int, frame: int) -> Any:
    """Draws both numbers as a grid of 16 bits, coarse enough to survive compression."""
    bits = np.unpackbits(np.array([video, frame], np.uint8)).reshape(4, 4)
    return np.kron(30 + 190 * bits, np.ones((SIZE // 4, SIZE // 4), np.uint8))


def identify(image: Any) -> str:
    centres = slice(SIZE // 8, SIZE, SIZE // 4)
    video, frame = np.packbits(image[centres, centres, 0] > 125)
    return f"video {video} frame {frame}"


def write_video(paths: list[Path], number: int, length: int = FRAMES) -> None:
    frames = [draw(number, frame) for frame in range(length)]
    for path in paths:
        path.parent.mkdir(parents=True, exist_ok=True)
    if len(paths) > 1:
        for path, frame in zip(paths, frames, strict=False):
            imageio.imwrite(path, frame)
    elif paths[0].suffix == ".h5":
        with h5py.File(paths[0], "w") as file:
            file["frames"] = np.stack(frames)[..., None]
    else:
        imageio.mimwrite(paths[0], frames, format="FFMPEG", quality=9)
    if paths[0].name.endswith("large.mp4"):
        # An empty box makes the file large enough to have its frames packed.
        with paths[0].open("ab") as video:
            video.write((21_000_000).to_bytes(4, "big") + b"free")
            video.truncate(video.tell() + 21_000_000 - 8)


def copy(sources: list[Path], targets: list[Path]) -> None:
    for source, target in zip(sources, targets, strict=True):
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)


def filename(paths: list[Path] | list[str]) -> str | list[str]:
    return [str(path) for path in paths] if len(paths) > 1 else str(paths[0])


@dataclass
class Project:
    chance: random.Random
    stem: str
    root: Path = field(default_factory=Path.cwd)
    videos: int = 0
    traits: set[str] = field(default_factory=set)
    # The path in the labels of each video that cannot be resolved, by its number.
    broken: dict[int, str] = field(default_factory=dict)
    # The numbers of the videos with a labelled frame.
    labelled: set[int] = field(default_factory=set)
    # The reference copy of each video that only the worker has, by its path in the labels.
    remote: dict[str, str | list[str]] = field(default_factory=dict)

    def pick(self, choices: list[str]) -> str:
        choice = self.chance.choice(choices)
        self.traits.add(choice)
        return choice

    def new_video(self, kind: str) -> tuple[list[str], list[Path]]:
        """Writes the reference copy of a video. Returns its relative and absolute paths."""
        self.videos += 1
        names = {
            "images": [f"frames/{self.stem}{frame}.png" for frame in range(FRAMES)],
            "image folders": [f"day{frame // 3}/{frame % 3}.png" for frame in range(FRAMES)],
        }.get(kind, [f"{self.stem}.{kind}"])
        paths = [self.root / "reference" / str(self.videos) / name for name in names]
        write_video(paths, self.videos)
        return names, paths

    def lay_out(self, names: list[str], originals: list[Path], home: Path) -> list[str]:
        """Places the newest video for labels in `home`. Returns its paths in those labels."""
        number, mount = self.videos, self.root / "mount"
        session = f"session{number}/cam"

        def below(folder: Path) -> list[Path]:
            return [folder / name for name in names]

        layouts = [one for one in LAYOUTS if one != "beside" or not below(home)[0].exists()]
        layout = self.pick(BROKEN_LAYOUTS if self.chance.random() < 0.1 else layouts)
        prefix, folder = {
            "absolute": (f"{home.parent}/raw/{session}/", home.parent / "raw" / session),
            "relative": (f"{session}/", home / session),
            "outside": (f"../raw/{session}/", home.parent / "raw" / session),
            "windows": (f"D:\\lab\\session{number}\\cam\\", home / session),
            "beside": ("", home),
            "worker only": (f"/old/{session}/", mount / session),
        }.get(layout, (f"/old/{session}/", home / session))
        stored = [prefix + name for name in names]
        if layout in BROKEN_LAYOUTS:
            self.broken[number] = stored[0]
        if layout == "wrong shape":
            write_video(below(mount / session), 100 + number, FRAMES - 1)
        elif layout != "missing":
            copy(originals, below(folder))
        if layout == "ambiguous":
            write_video(below(home.parent / session), 100 + number)
        elif layout == "worker only":
            self.remote[stored[0]] = filename(originals)
        elif layout in LAYOUTS:
            mounted = self.pick(["not mounted", "copy on mount", "namesake on mount"])
            if mounted == "copy on mount":
                copy(originals, below(mount / session))
            elif mounted == "namesake on mount":
                write_video(below(mount / session), 100 + number)
        return stored

    def new_labels(self, day: str, videos: int) -> list[str]:
        """Writes one labels file. Returns its reference path and its path on the laptop."""
        home = self.root / "laptop" / "study" / day
        home.mkdir(parents=True)
        is_package = self.pick(["external"] * 6 + ["package"]) == "package"
        labels, stored = sio.Labels(skeletons=[SKELETON]), []
        kind = self.pick(FORMATS)
        for index in range(videos):
            names, originals = self.new_video(kind)
            if not is_package:
                stored.append(self.lay_out(names, originals, home))
            self.annotate(labels, sio.load_video(filename(originals)), index == 0)
        reference = self.root / "reference" / f"{day}.slp"
        labels.save(str(reference), embed="all" if is_package else False, verbose=False)
        path = home / f"{self.stem}{'.pkg' if is_package else ''}.slp"
        shutil.copyfile(reference, path)
        if not is_package:
            store_paths(path, stored)
        return [str(reference), str(path)]

    def annotate(self, labels: Any, video: Any, has_everything: bool) -> None:
        labels.videos.append(video)
        frames = self.chance.sample(range(FRAMES), 5)
        for frame, kind in zip(frames, ["user"] * 3 + ["predicted", "suggested"], strict=True):
            if not has_everything and self.chance.random() < 0.6:
                continue
            points = np.array([[8.0 + 5 * self.videos, 20], [40, 8 + 8 * frame]])
            if kind == "suggested":
                labels.suggestions.append(sio.SuggestionFrame(video, frame))
            else:
                pose = sio.Instance if kind == "user" else sio.PredictedInstance
                instances = [pose.from_numpy(points, skeleton=SKELETON)]
                labels.append(sio.LabeledFrame(video, frame, instances))
            if kind == "user":
                self.labelled.add(self.videos)

    def tracking(self) -> tuple[list[str], list[str]]:
        """Returns the arguments for sleap-nn and for sleap-rtc, without model and output."""
        if self.pick(["track labels"] * 4 + ["track video"]) == "track video":
            names, originals = self.new_video(self.pick(["mp4", "h5", "images"]))
            copy(originals, [self.root / "laptop" / name for name in names])
            name = names[0].split("/")[0]
            reference, path = f"{self.root}/reference/1/{name}", f"./{name}"
            return ["predict", "-i", reference, "--frames", "1-4"], ["track", path, "--frames=1-4"]
        reference, path = self.new_labels("monday", self.chance.randint(1, 3))
        index = str(self.chance.randrange(self.videos) if "external" in self.traits else 0)
        selections = {
            "all frames": ("", ""),
            "user frames": ("--only_labeled_frames", "--only user"),
            "suggested frames": ("--only_suggested_frames", "--only suggested"),
            "predicted frames": ("--only_predicted_frames", "--only predicted"),
            "one video": (f"--video_index {index}", f"--video-index {index}"),
            "clip": (f"--video_index {index} --frames 2-4", f"--video-index {index} --frames 2-4"),
        }
        theirs, ours = selections[self.pick(list(selections))]
        if self.pick(["named by file", "named by folder"]) == "named by folder":
            path = os.path.dirname(path)
        return ["predict", "-i", reference, *theirs.split()], ["track", path, *ours.split()]

    def training(self) -> tuple[list[list[str]], list[str]]:
        """Returns the runs of sleap-nn, and the arguments for sleap-rtc without the output."""
        role = self.pick(["one labels file", "two labels files", "validation", "test labels"])
        reference, path = self.new_labels("monday", self.chance.randint(1, 3))
        is_user_only = self.pick(["user poses", "predicted poses too"]) == "user poses"
        ours: dict[str, Any] = {"user_instances_only": is_user_only}
        theirs: dict[str, Any] = {**ours, "train_labels_path": [reference]}
        args = ["train", path, "--config", "config.yaml"]
        if role != "one labels file":
            reference, path = self.new_labels("tuesday", self.chance.randint(1, 2))
        if role == "two labels files":
            theirs["train_labels_path"].append(reference)
            args.insert(2, path)
        elif role == "validation":
            theirs["val_labels_path"] = [reference]
            args += ["--val-labels", path]
        elif role == "test labels":
            theirs["test_file_path"] = reference
            ours["test_file_path"] = str(Path(path).rename(Path(path).with_name("new.slp")))
        settings = {"preprocessing": {"scale": self.chance.choice([1.0, 0.5])}}
        sigma = self.chance.choice([2.5, 1.5])
        write_config(self.root / "reference", {**theirs, **settings}, sigma)
        write_config(self.root / "laptop", {**ours, **settings}, sigma)
        flags, overrides = OVERRIDES[self.pick(list(OVERRIDES))]
        args += ["--run-name", "model", *flags.split()]
        run = ["train", "config.yaml", *(f"++trainer_config.{one}" for one in overrides.split())]
        if "labels file" not in role or self.pick(["new", "resumed", "resumed"]) == "new":
            return [run], args
        first = self.root / "laptop" / "first"
        earlier = [f"trainer_config.ckpt_dir={first.parent}", "trainer_config.run_name=first"]
        changes = [f"resume_ckpt_path={first}/best.ckpt", "max_epochs=2", "ckpt_dir=results"]
        if is_user_only:
            run += kept_validation(theirs["train_labels_path"])
        run[1] = f"{first}/training_config.yaml"
        run += [f"trainer_config.{one}" for one in (*changes, "run_name=model")]
        args = [arg for arg in args if arg not in ("--config", "config.yaml")]
        return [["train", "config.yaml", *earlier], run], [*args, "--resume=first", "--epochs=2"]


def kept_validation(paths: list[str]) -> list[str]:
    """Returns the overrides for the difference "Resumed trainings": all but the old validation frames are learnt.

    sleap-nn rounds both of its shares down, which can leave a frame in neither.
    """
    files: dict[str, list[str]] = {"train": [], "val": []}
    for path in paths:
        _, drawn = sio.load_slp(path).make_training_splits(n_train=0.7, n_val=0.3, seed=1)
        held = {identify(frame.image) for frame in drawn}
        for role, copies in files.items():
            labels = sio.load_slp(path)
            labels.labeled_frames = [
                frame
                for frame in labels.user_labeled_frames
                if (identify(frame.image) in held) == (role == "val")
            ]
            copies.append(f"{path}.{role}.slp")
            labels.save(
                copies[-1],
                embed="all" if labels.videos[0].filename == path else False,
                verbose=False,
            )
    return [
        f"data_config.{role}_labels_path={json.dumps(copies)}" for role, copies in files.items()
    ]


def store_paths(labels: Path, videos: list[list[str]]) -> None:
    """Changes the paths of the videos and keeps their recorded shapes, as moving files does."""
    with h5py.File(labels, "a") as file:
        entries = [json.loads(text) for text in file.pop("videos_json")]
        for entry, paths in zip(entries, videos, strict=True):
            entry["filename"] = filename(paths)
            entry["backend"]["filename"] = paths[0]
            if len(paths) > 1:
                entry["backend"]["filenames"] = paths
        file["videos_json"] = np.array([json.dumps(entry).encode() for entry in entries])


def write_config(
    folder: Path, data: dict[str, Any], sigma: float, head: str = "single_instance", **trainer: int
) -> None:
    config = {
        "data_config": {**data, "use_augmentations_train": False, "validation_fraction": 0.3},
        "model_config": {
            "backbone_config": {"unet": {"filters": 4, "max_stride": 8, "output_stride": 4}},
            "head_configs": {head: {"confmaps": {"sigma": sigma, "output_stride": 4}}},
        },
        "trainer_config": {
            "seed": 1,
            "max_epochs": 1,
            "min_train_steps_per_epoch": 1,
            "save_ckpt": True,
            "ckpt_dir": "results",
            "run_name": "model",
            **trainer,
        },
    }
    (folder / "config.yaml").write_text(json.dumps(config, indent=1))


def generate(seed: int) -> dict[str, Any]:
    chance = random.Random(seed)
    project = Project(chance, chance.choice(STEMS))
    if seed % 3 == 0:
        runs, remote = project.training()
    else:
        run, remote = project.tracking()
        runs = [run]
    Path("remote.json").write_text(json.dumps(project.remote))
    traits = [*sorted(project.traits), project.stem]
    direct = [{"args": args, "reading": "plain"} for args in runs]
    differences = ["Worker settings" if seed % 3 == 0 else "Result names"]
    differences += ["Resumed trainings"] * (len(runs) > 1)
    facts = {"broken": project.broken, "traits": traits, "differences": differences}
    learnt = sorted(project.labelled) if seed % 3 == 0 else []
    return {"direct": direct, "remote": remote, "learnt": learnt, **facts}


if __name__ == "__main__":
    print(json.dumps(generate(int(sys.argv[1]))))
