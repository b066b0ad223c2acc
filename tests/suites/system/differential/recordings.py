"""Generates seeded recordings of two animals, and predictions to make on them.

Each project exists twice: in `reference/`, where sleap-nn runs on it directly, and in `laptop/`.
Afterwards both must hold the same files. Run in an empty folder:

    model HEAD       writes labels and a configuration for a model that finds these animals
    generate SEED    writes the project and prints its job as JSON
    arrange          turns sleap-nn's results into what the manual promises for that job

Every deliberate difference from sleap-nn that this relies on is named in `Job.differences`.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import random
import shutil
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from fractions import Fraction
from pathlib import Path
from typing import Any

import av
import h5py
import imageio.v2 as imageio
import numpy as np
import sleap_io as sio
from projects import store_paths
from sleap_io.io import nwb_predictions

SIZE = 64
SKELETON = sio.Skeleton(["head", "tail"], edges=[("head", "tail")])
B_FRAMES = {"g": "10", "bf": "2", "crf": "12", "preset": "veryfast"}
AV1 = {"g": "10", "preset": "7", "svtav1-params": "lp=1"}
CODECS = {
    "h264.mp4": ("libx264", B_FRAMES),
    "h264.mov": ("libx264", B_FRAMES),
    "h264.mkv": ("libx264", B_FRAMES),
    "h264.avi": ("libx264", B_FRAMES),
    "mpeg4.avi": ("mpeg4", {"g": "10", "qmax": "3"}),
    "av1.mp4": ("libsvtav1", AV1),
}
LOSSLESS = dict.fromkeys(["ffv1.avi", "ffv1.mkv"], ("ffv1", {"g": "10", "level": "3"}))
SOURCES = ["lossy videos"] * 3 + ["FFV1", "numbered pictures"]
PICTURE_NAMES = ["frame{}.png", "IMG_{:04}.PNG", "cam2_{}_raw.png", "{:03}.png"]
# Stands for a time that a video does not record.
NO_TIME = -1.0
# The frames at the end of an AVI file with B-frames whose times are not in it.
DELAYED_FRAMES = 2
# Their index gives the place of every frame, whatever is damaged.
INDEXED = ["h264.mp4", "h264.mov", "mpeg4.avi"]
# One seed in so many has damaged videos. The draws of the others do not depend on that.
DAMAGED_EVERY = 5
# The file that tells `warm_python.py` of such a project.
HAS_DAMAGE = "has_damage"
TIMINGS = ["even"] * 3 + ["dropped frames"] * 3 + ["sound", "varying rate"]
PRESENCES = ["both stay"] * 3 + ["both leave", "one leaves", "empty stretch", "empty arena"]
STEMS = ["trial"] * 3 + ["cage 2.top", "果蝇 é"]
# Options as sleap-nn spells them. `track` has dashes instead.
TRACKERS = {
    "no tracking": "",
    "tracking": "--tracking",
    "two tracks": "--tracking --max_tracks 2",
    "optical flow": "--tracking --use_flow",
    "one animal": "--max_instances 1 --tracking --tracking_window_size 2",
}
ENDINGS = {"csv": ".csv", "h5": ".analysis.h5", "nwb": ".nwb"}
WARNINGS = "sleap-rtc-warnings.txt"
BUILD_TRACK = nwb_predictions.build_pose_estimation_container_for_track


def pose(animal: int, phase: float) -> Any:
    head = np.array([38 + 14 * np.sin(phase + animal), 16 + 30 * animal + 4 * np.cos(2.3 * phase)])
    return np.array([head, head + (-13, 4)])


def draw(poses: list[Any], size: Any = (SIZE, SIZE), zoom: float = 1) -> Any:
    """`size` is the width and height, and `zoom` the side of a pixel in the units of `poses`."""
    y, x = np.mgrid[: size[1], : size[0]] * zoom
    image = np.full(x.shape, 20.0)
    for points in poses:
        for (column, row), brightness in zip(points, (230, 110), strict=True):
            image += brightness * np.exp(-((x - column) ** 2 + (y - row) ** 2) / 14)
    return image.clip(0, 255).astype(np.uint8)


def write_video(path: Path, images: list[Any], kind: str, timing: str) -> list[float]:
    """Returns the time of each frame, in seconds."""
    times = []
    path.parent.mkdir(parents=True, exist_ok=True)
    codec, options = (CODECS | LOSSLESS)[kind]
    has_sound = timing == "sound" and not kind.endswith("avi")
    with av.open(str(path), "w") as file:
        stream: Any = file.add_stream(codec, rate=30, options=options, width=SIZE, height=SIZE)
        sound: Any = file.add_stream("aac", rate=8000, layout="mono") if has_sound else None
        if timing == "varying rate":
            stream.codec_context.time_base = Fraction(1, 60)
        for number, image in enumerate(images):
            frame = av.VideoFrame.from_ndarray(image, format="gray")
            lags = {"dropped frames": 4 * min(number // 7, 3), "varying rate": min(number, 25)}
            frame.pts = number + lags.get(timing, 0)
            times.append(frame.pts / (60 if timing == "varying rate" else 30))
            file.mux(stream.encode(frame))
        file.mux(stream.encode())
        if has_sound:
            silence = np.zeros((1, 8000 * 3), np.float32)
            samples = av.AudioFrame.from_ndarray(silence, format="fltp", layout="mono")
            samples.sample_rate, samples.pts = 8000, 0
            file.mux([*sound.encode(samples), *sound.encode()])
    if kind == "h264.avi" and timing in ("dropped frames", "varying rate"):
        times[-DELAYED_FRAMES:] = [NO_TIME] * DELAYED_FRAMES
    return times


def damage(path: Path, chance: random.Random) -> tuple[bytes, list[int]]:
    """Returns the file with damage to all that lies between two key frames, and those frames."""
    data = bytearray(path.read_bytes())
    with av.open(str(path)) as file:
        packets: list[Any] = [one for one in file.demux(video=0) if one.size > 0]
        has_checksums = file.streams.video[0].codec_context.name == "ffv1"
    keys = [at for at, one in enumerate(packets) if one.is_keyframe] + [len(packets)]
    key, end = chance.choice([pair for pair in itertools.pairwise(keys) if pair[1] > pair[0] + 1])
    for packet in packets[key + 1 : end]:
        start = data.index(bytes(packet), packet.pos)
        if has_checksums:
            data[start + packet.size // 8] ^= 0x10
            break
        data[start : start + packet.size] = bytes(packet.size)
    return bytes(data), list(range(key + 1, end))


def write_model_inputs(head: str) -> None:
    animals = [0] if head == "single_instance" else [0, 1]
    poses = [
        [pose(animal, 0.4 * frame) for animal in animals][: 2 - frame % 3 // 2]
        for frame in range(24)
    ]
    write_video(Path("animals.mp4"), [draw(each) for each in poses], "h264.mp4", "even")
    video = sio.load_video("animals.mp4")
    frames = [
        sio.LabeledFrame(video, index, [sio.Instance.from_numpy(one, SKELETON) for one in each])
        for index, each in enumerate(poses)
    ]
    sio.Labels(frames).save("animals.pkg.slp", embed="all", verbose=False)
    outputs = {"confmaps": {"sigma": 1.5, "output_stride": 2}}
    if head == "bottomup":
        outputs["pafs"] = {"sigma": 8, "output_stride": 4}
    config = {
        "data_config": {
            "train_labels_path": ["animals.pkg.slp"],
            "data_pipeline_fw": "torch_dataset_cache_img_memory",
            "use_augmentations_train": False,
            "preprocessing": {"crop_size": 32 if head == "centered_instance" else None},
        },
        "model_config": {
            "backbone_config": {"unet": {"filters": 8, "max_stride": 8, "output_stride": 2}},
            "head_configs": {head: outputs},
        },
        "trainer_config": {
            "seed": 1,
            "max_epochs": 1,
            "min_train_steps_per_epoch": 200,
            "optimizer": {"lr": 0.004},
            "train_data_loader": {"batch_size": 2},
            "save_ckpt": True,
            "ckpt_dir": ".",
            "run_name": head,
        },
    }
    Path("config.yaml").write_text(json.dumps(config))


@dataclass
class Recording:
    path: str
    length: int
    is_even: bool
    # The frames that are damaged in the laptop's copy.
    lost: list[int]


@dataclass
class Job:
    """A project's job. Paths are relative to `reference/` and `laptop/`."""

    chance: random.Random
    has_damage: bool = False
    is_lossless: bool = False
    # The laptop's videos that differ from those which sleap-nn gets, by their paths.
    damaged: dict[str, bytes] = field(default_factory=dict)
    traits: set[str] = field(default_factory=set)
    differences: set[str] = field(default_factory=set)
    # Each run of sleap-nn: its arguments without the model, and how frames are read.
    direct: list[dict[str, Any]] = field(default_factory=list)
    remote: list[str] = field(default_factory=list)
    # For `arrange`: the predictions of each run, with their exports and the place for warnings.
    outputs: list[dict[str, Any]] = field(default_factory=list)
    # The files that must warn of damaged frames.
    warnings: list[str] = field(default_factory=list)
    # The user's files that sleap-nn overwrites, and that the drop-in must move aside.
    edited: list[str] = field(default_factory=list)
    # The times of each video's frames, by its path.
    times: dict[str, list[float]] = field(default_factory=dict)

    def pick(self, choices: list[str]) -> str:
        choice = self.chance.choice(choices)
        self.traits.add(choice)
        return choice

    def record(self, stem: str) -> Recording:
        kinds = INDEXED if self.has_damage else list(CODECS)
        kind = self.pick(list(LOSSLESS) if self.is_lossless else kinds)
        timing, presence = self.pick(TIMINGS), self.pick(PRESENCES)
        length, phase = self.chance.randint(45, 60), self.chance.uniform(0, 6)

        def animals(frame: int) -> range:
            is_late = frame > 0.6 * length
            counts = {
                "both leave": 2 - 2 * is_late,
                "one leaves": 2 - is_late,
                "empty stretch": 0 if 20 <= frame < 33 else 2,
                "empty arena": 0,
            }
            return range(counts.get(presence, 2))

        images = [draw([pose(one, phase + 0.09 * n) for one in animals(n)]) for n in range(length)]
        path = stem + Path(kind).suffix
        self.times[path] = write_video(Path("reference", path), images, kind, timing)
        lost: list[int] = []
        if self.has_damage:
            self.traits.add("damaged frames")
            Path(HAS_DAMAGE).touch()
            self.damaged[path], lost = damage(Path("reference", path), self.chance)
        return Recording(path, length, timing == "even", lost)

    def options(self) -> list[str]:
        batch = self.chance.choice(["", "--batch_size 3", "--batch_size 16"])
        empty = self.pick(["empty frames kept", "empty frames kept", "no empty frames"])
        omit = "--no_empty_frames" if empty == "no empty frames" else ""
        return f"{TRACKERS[self.pick(list(TRACKERS))]} {batch} {omit}".split()

    def exports(self) -> list[str]:
        formats = [one for one in ENDINGS if self.chance.random() < 0.6]
        self.traits.update(formats)
        return formats

    def selection(self, video: Recording) -> list[int] | None:
        first = self.chance.randint(22, 34)
        return {
            "whole video": None,
            "range": list(range(first, first + 10)),
            "range past the end": list(range(first, video.length + 40)),
            "list": [3, 4, first, first + 1, first + 9, video.length - 1],
        }[self.pick(["whole video"] * 2 + ["range"] * 2 + ["range past the end", "list"])]

    def predict(self, args: list[str], video: Recording | None, frames: list[int] | None) -> None:
        """Adds a run of sleap-nn. It reads `video` exactly, if one is given."""
        reading = "plain"
        if video is not None and not video.is_even:
            self.differences.add("Frame numbers")
            claimed = len(sio.load_video(f"reference/{video.path}"))
            # Predictions on labels keep the length that the labels record.
            # So do frames that all lie within the header's length, as with sleap-nn itself.
            is_within = frames is not None and frames[-1] < claimed
            reading = "exact" if args[1].endswith(".slp") or is_within else "exact and complete"
            if claimed != video.length:
                self.differences.add("Video length")
            if claimed > video.length:
                frames = [one for one in frames or range(claimed) if one < video.length]
        if video is not None and set(video.lost) & set(frames or video.lost):
            self.differences.add("Frame numbers")
            frames = [one for one in frames or range(video.length) if one not in video.lost]
            output = args[args.index("-o") + 1]
            is_drop_in = self.remote[:1] == ["sleap-nn"]
            self.warnings.append(
                f"{output}.{WARNINGS}" if is_drop_in else self.outputs[-1]["warnings"]
            )
        self.direct.append({"args": ["predict", *args, *frame_args(frames)], "reading": reading})

    def track(self, source: str, output: str, args: list[str], exports: list[str]) -> list[str]:
        """Returns the arguments of sleap-nn for one input of `track`."""
        self.differences.update(["Result names", *["Exports"] * bool(exports)])
        warnings = output.removesuffix("predictions.slp") + WARNINGS
        timing = {"times": self.times, "seeks": any(arg.startswith("--only_") for arg in args)}
        self.outputs.append({"path": output, "exports": exports, "warnings": warnings, **timing})
        formats = ["--output_format", "slp", "--output_format", "analysis_h5"] * ("h5" in exports)
        return ["-i", source, "-o", f"direct/{len(self.outputs) - 1}/out.slp", *args, *formats]

    def drop_in(self, source: str, args: list[str]) -> list[str]:
        """Returns the arguments that sleap-nn and the drop-in share."""
        output = self.chance.choice(["out.slp", "results/day.predictions.slp"])
        Path("reference/results").mkdir()
        formats = {
            "slp only": [],
            "analysis": ["slp", "analysis_h5"],
            "analysis only": ["analysis_h5"],
        }[self.pick(["slp only", "analysis", "analysis", "analysis", "analysis only"])]
        if self.pick(["first result", "earlier result"]) == "earlier result":
            sio.Labels(skeletons=[SKELETON]).save(f"reference/{output}")
            self.differences.add("Existing files")
            self.edited.append(output)
        command = self.pick(["predict", "predict", "track"])
        if command == "track":
            self.differences.add("`track` in the drop-in")
        shared = ["-i", source, "-o", output, *args]
        self.remote = ["sleap-nn", command, *shared, *repeated("--output_format", formats)]
        if formats == ["analysis_h5"]:
            self.differences.add("Predictions in the drop-in")
            formats = ["slp", *formats]
        if formats:
            self.outputs.append(
                {"path": output, "drop_in": True, "warnings": f"{output}.{WARNINGS}"}
                | {"times": self.times}
            )
        return [*shared, *repeated("--output_format", formats)]

    def one_video(self) -> None:
        video = self.record(self.chance.choice(STEMS))
        frames, args = self.selection(video), self.options()
        route = self.pick(["one run", "shards", "shards", "drop-in"])
        if route == "drop-in":
            self.predict(self.drop_in(video.path, args), video, frames)
            self.remote += frame_args(frames)
            return
        exports = self.exports()
        self.predict(self.track(video.path, "out/predictions.slp", args, exports), video, frames)
        can_shard = route == "shards" and "list" not in self.traits
        shards = str(self.chance.randint(2, 3)) if can_shard else "off"
        if not can_shard:
            self.traits.discard("shards")
        self.remote = ["track", video.path, "--output", "out", "--shards", shards]
        self.remote += [*dashed(args), *frame_args(frames), *repeated("--export", exports)]

    def pictures(self) -> None:
        """sleap-nn gets a copy of the folder whose names it sorts by their numbers."""
        name, first = self.pick(PICTURE_NAMES), self.chance.choice([0, 1, 980])
        video, phase = Recording("trial", 50, True, []), self.chance.uniform(0, 6)
        paths = [f"trial/{name.format(first + frame)}" for frame in range(video.length)]
        for frame, path in enumerate(paths):
            image = draw([pose(animal, phase + 0.09 * frame) for animal in range(2)])
            for file in Path("reference", path), Path(f"reference/direct/tidy/{frame:02}.png"):
                file.parent.mkdir(parents=True, exist_ok=True)
                imageio.imwrite(file, image, format="png")
        frames = self.chance.choice([None, list(range(8, 30))])
        args, exports = self.options(), [one for one in self.exports() if one != "nwb"]
        self.predict(self.track("direct/tidy", "out/predictions.slp", args, exports), video, frames)
        self.outputs[-1]["pictures"] = paths
        self.differences.add("Picture order")
        self.remote = ["track", "trial", "--output", "out", *dashed(args), *frame_args(frames)]
        self.remote += repeated("--export", exports)

    def batch(self) -> None:
        is_nested = self.pick(["flat folder", "nested folders"]) == "nested folders"
        stems = ["m1/top", "m2/day 1/top"] if is_nested else ["a", self.chance.choice(STEMS)]
        has_output = self.pick(["beside the videos", "output folder"]) == "output folder"
        args, exports = self.options(), self.exports()
        for stem in stems:
            video, place = self.record(f"study/{stem}"), Path("study", stem)
            result = Path("out", stem) if has_output else place.parent / "predictions" / place.name
            self.predict(
                self.track(video.path, f"{result}.predictions.slp", args, exports), video, None
            )
        if not has_output and self.pick(["first result", "earlier result"]) == "earlier result":
            edited = Path("reference", f"{result}.predictions.csv")
            edited.parent.mkdir(exist_ok=True)
            edited.write_text("corrected by hand\n")
        self.remote = ["track", "study", *dashed(args), *repeated("--export", exports)]
        self.remote += ["--recursive"] * is_nested + ["--output", "out"] * has_output

    def labels(self) -> None:
        stems = ["left", "right", "day2/right"][: self.chance.randint(2, 3)]
        videos = [self.record(stem) for stem in stems]
        labels = sio.Labels(skeletons=[SKELETON])
        with contextlib.chdir("reference"):
            for video in (sio.load_video(recording.path) for recording in videos):
                labels.videos.append(video)
                first = self.chance.randint(22, 28)
                for frame in first, first + 7:
                    instance = sio.Instance.from_numpy(pose(0, 0), SKELETON)
                    labels.append(sio.LabeledFrame(video, frame, [instance]))
                if len(labels.videos) == 1 or self.chance.random() < 0.7:
                    labels.suggestions += [
                        sio.SuggestionFrame(video, first + n) for n in (*range(1, 10), 11)
                    ]
            labels.save("labels.slp", embed=False, verbose=False)
        index = self.chance.randrange(len(videos))
        theirs, ours = {
            "suggested frames": ("--only_suggested_frames", "--only suggested"),
            "user frames": ("--only_labeled_frames", "--only user"),
            "video of labels": (f"--video_index {index}", f"--video-index {index}"),
        }[self.pick(["suggested frames"] * 2 + ["user frames", "video of labels"])]
        # Labelled and suggested frames are the pictures that SLEAP shows, as with sleap-nn alone.
        exact = videos[index] if "video of labels" in self.traits else None
        frames, args = self.selection(exact) if exact else None, self.options()
        if self.pick(["one run", "drop-in"]) == "drop-in":
            self.predict(self.drop_in("labels.slp", [*theirs.split(), *args]), exact, frames)
            self.remote += frame_args(frames)
            return
        exports = self.exports()
        shared = self.track("labels.slp", "out/predictions.slp", [*theirs.split(), *args], exports)
        self.predict(shared, exact, frames)
        self.remote = ["track", "labels.slp", "--output", "out", *ours.split(), *dashed(args)]
        self.remote += [*frame_args(frames), *repeated("--export", exports)]

    def finish(self) -> dict[str, Any]:
        """Makes the laptop's copy, and returns the project for the comparison."""
        shutil.copytree("reference", "laptop", ignore=shutil.ignore_patterns("direct"))
        for path, data in self.damaged.items():
            Path("laptop", path).write_bytes(data)
        for file in (Path("reference", path) for path in self.edited):
            shutil.copy(file, file.with_suffix(".earlier.slp"))
        for warning in (Path("reference", path) for path in self.warnings):
            warning.parent.mkdir(parents=True, exist_ok=True)
            warning.write_text("A warning")
        for index in range(len(self.direct)):
            Path("reference/direct", str(index)).mkdir(parents=True)
        Path("outputs.json").write_text(json.dumps(self.outputs))
        facts = {"traits": sorted(self.traits), "differences": sorted(self.differences)}
        return {"direct": self.direct, "remote": self.remote, **facts}


def dashed(args: list[str]) -> list[str]:
    return [arg.replace("_", "-") for arg in args]


def repeated(option: str, values: list[str]) -> list[str]:
    return [word for value in values for word in (option, value)]


def frame_args(frames: list[int] | None) -> list[str]:
    if frames is None:
        return []
    is_range = frames[-1] - frames[0] + 1 == len(frames)
    return ["--frames", f"{frames[0]}-{frames[-1]}" if is_range else ",".join(map(str, frames))]


def generate(seed: int) -> dict[str, Any]:
    # A draw of its own, on which those of the job do not depend.
    source = random.Random(f"recording {seed}").choice(SOURCES)
    has_damage = seed % DAMAGED_EVERY == 0 and source != "numbered pictures"
    job = Job(random.Random(seed), has_damage, is_lossless=source == "FFV1", traits={source})
    kinds = {"one video": job.one_video, "batch": job.batch, "labels": job.labels}
    if source == "numbered pictures":
        job.pictures()
    else:
        kinds[job.pick(["one video", "one video", "batch", *["labels"] * 2 * (not has_damage)])]()
    return job.finish()


def picture_times(labels: Any, video: Any, output: dict[str, Any]) -> Any:
    """Returns, by frame number, the time at which the picture that sleap-nn read was recorded."""
    recorded = np.array(output["times"][os.path.relpath(video.filename)])
    times = recorded.copy()
    if output["seeks"]:
        with av.open(video.filename) as file:
            pictures = np.array([one.to_ndarray(format="gray") for one in file.decode(video=0)])
        reader = sio.load_video(video.filename)
        for index in sorted(frame.frame_idx for frame in labels.find(video)):
            errors = np.abs(pictures - reader[index][..., 0].astype(float)).sum(axis=(1, 2))
            times[index] = recorded[errors.argmin()]
    return times


def add_tracks(labels: Any, video: Any) -> None:
    """Gives the poses without a track the further ones that the manual names."""
    further: list[Any] = []
    for frame in labels.find(video):
        for rank, pose in enumerate(reversed([one for one in frame if one.track is None])):
            if rank == len(further):
                further.append(sio.Track("untracked" + f"_{rank + 1}" * (rank > 0)))
            pose.track = further[rank]
    labels.tracks += further


def complete_analysis(written: Path, index: int, analysis: Path) -> None:
    """sleap-nn's analysis file lacks the poses without a track, if others have one."""
    labels = sio.load_slp(str(written), open_videos=False)
    video = labels.videos[index]
    if len({one.track is None for frame in labels.find(video) for one in frame}) == 2:
        add_tracks(labels, video)
        sio.save_analysis_h5(labels, str(analysis), video=video)


def name_pictures(written: Path, paths: list[str]) -> None:
    """Makes sleap-nn's results refer to the user's pictures instead of their tidy copies."""
    names = [os.path.abspath(path) for path in paths]
    store_paths(written, [names])
    if (analysis := written.with_suffix(".analysis.h5")).exists():
        with h5py.File(analysis, "a") as file:
            del file["video_path"]
            file["video_path"] = names


def remove_padding(analysis: Path, times: dict[str, list[float]]) -> bool:
    """Ends an analysis file with the last frame of its video. Returns whether it was longer."""
    with h5py.File(analysis, "a") as file:
        video = file["video_path"].asstr()[()]
        length = len(times[os.path.relpath(video)]) if isinstance(video, str) else None
        if length is None or len(file.get("track_occupancy", ())) <= length:
            return False
        for name in (
            "tracks",
            "point_scores",
            "instance_scores",
            "tracking_scores",
            "track_occupancy",
        ):
            old = file.pop(name)
            file[name] = old[:length] if name == "track_occupancy" else old[..., :length]
            file[name].attrs.update(old.attrs)
    return True


def save_table(labels: Any, video: Any, table: Path) -> None:
    """A table without poses has its column names if another video has tracks. sleap-io writes none."""
    sio.save_csv(labels, str(table), video=video)
    if labels.tracks and not table.read_text().strip():
        posed = next(frame.video for frame in labels if frame.instances)
        sio.save_csv(labels, str(table), video=posed)
        table.write_text(table.read_text().splitlines(keepends=True)[0])


def stem_of(video: Any) -> str:
    return Path(video.filename[0] if isinstance(video.filename, list) else video.filename).stem


def exports_of(written: Path, output: dict[str, Any]) -> Iterator[tuple[str, Path | None]]:
    """Yields how each export's name ends, and its file if there is something to export."""
    formats = output["exports"]
    labels = sio.load_slp(str(written), open_videos=False)
    shown = [video for video in labels.videos if labels.find(video)]
    stems = [stem_of(video) for video in shown]
    for index, video in enumerate(labels.videos):
        stem = stem_of(video)
        part = f".{index:03}_{stem}" if len(labels.videos) > 1 else ""
        if "h5" in formats:
            own = "" if len(shown) == 1 else f".{stem}" + f"_{index}" * (stems.count(stem) > 1)
            analysis = written.with_suffix(own + ".analysis.h5")
            complete_analysis(written, index, analysis)
            yield part + ENDINGS["h5"], analysis if video in shown else None
        if "csv" in formats:
            is_written = video in shown or len(labels.videos) == 1
            table = written.with_suffix(f".{index}.csv")
            if is_written:
                save_table(labels, video, table)
            yield part + ENDINGS["csv"], table if is_written else None
    if "nwb" in formats:
        frames = [frame for frame in labels if frame.instances]
        labels.videos = [
            one for one in labels.videos if any(frame.video is one for frame in frames)
        ]
        for video in labels.videos:
            add_tracks(labels, video)
        if frames:
            labels.skeleton.name = labels.skeleton.name or "animal"
            # Keeps sleap-io from rounding a rate below 1 down to 0.
            vars(nwb_predictions)["int"] = float
            times = {id(one): picture_times(labels, one, output) for one in labels.videos}

            # sleap-io takes one list of times for all videos.
            def build(*args: Any, **options: Any) -> Any:
                args[4]["video_timestamps"] = times[id(args[3])]
                return BUILD_TRACK(*args, **options)

            nwb_predictions.build_pose_estimation_container_for_track = build
            nwb_predictions.write_nwb(labels, str(written.with_suffix(".nwb")))
        yield ENDINGS["nwb"], written.with_suffix(".nwb") if frames else None


def arrange(outputs: list[dict[str, Any]]) -> list[str]:
    """Returns the further differences that this needed."""
    differences = set()
    for index, output in enumerate(outputs):
        target = Path(output["path"])
        if "drop_in" in output:
            labels = sio.load_slp(str(target), open_videos=False)
            is_complete = bool(labels.videos) and all(labels.find(video) for video in labels.videos)
        else:
            target.parent.mkdir(parents=True, exist_ok=True)
            written = Path("direct", str(index), "out.slp")
            if "pictures" in output:
                name_pictures(written, output["pictures"])
            files = dict(exports_of(written, output))
            is_complete = None not in files.values()
            for ending, file in {**files, ".slp": written}.items():
                place = target.with_suffix(ending)
                if file is not None and place.exists():
                    differences.add("Existing files")
                    place = place.with_suffix(f".JOB{place.suffix}")
                if file is not None:
                    file.rename(place)
        if not is_complete:
            differences.add("Missing exports")
            Path(output["warnings"]).write_text("A warning")
    shutil.rmtree("direct")
    for analysis in Path().rglob("*.analysis*.h5"):
        if remove_padding(analysis, outputs[0]["times"]):
            differences.add("Video length")
    return sorted(differences)


if __name__ == "__main__":
    if sys.argv[1] == "model":
        write_model_inputs(sys.argv[2])
    elif sys.argv[1] == "generate":
        print(json.dumps(generate(int(sys.argv[2]))))
    else:
        print(json.dumps(arrange(json.loads(Path("../outputs.json").read_text()))))
