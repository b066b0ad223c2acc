"""Writes studies with planted faults, predicts on them with sleap-nn, and measures them.

Arguments: SOURCE FIRST_SEED COUNT FOLDER [ASSETS]

SOURCE is `generated`, or `flies` or `robot`, which are clips of the recordings in ASSETS, the
folder `tests/assets` of sleap-nn. The robot is predicted with sleap-nn's test model. Its fly models
saw one frame and miscount in every clip, so one is trained here.
Each generated study shows one of SCENES, which are no faults. Videos, models and
predictions in FOLDER are reused. Writes FOLDER/studies.json.
"""

import contextlib
import itertools
import json
import os
import sys
from pathlib import Path
from typing import Any

import av
import cv2
import numpy as np
import sleap_io as sio
from sleap_nn.cli import cli
from sleap_rtc_worker.prediction.job import run_order
from sleap_rtc_worker.programs import measure_quality
from sleap_rtc_worker.stage.stage_order import PredictionOrder
from sleap_rtc_worker.upstream.patching import undo_patches

CLEAN, SPOILED = 5, 3
SIZE, FRAMES = 96, 120
# Seeds from here on are for reporting. They use the second half of a recording.
REPORTING_SEED = 300
PICTURE_FAULTS = ["truncated", "blank", "frozen", "dim", "blurred"]
ANIMAL_FAULTS = ["lost", "extra", "fragmented"]
SCENES = ["day", "night", "sleep", "sleep at night", "empty"]
# The recording, its animals, the frames of a clip, and an animal's radius.
RECORDINGS = {"flies": ("centered_pair_small", 2, 60, 62), "robot": ("small_robot", 1, 40, 0)}
CODECS = [("mp4", "libx264"), ("mp4", "libx264"), ("mkv", "libx264"), ("avi", "mpeg4")]
CONFIG = """data_config: { train_labels_path: [LABELS], preprocessing: { scale: SCALE } }
model_config:
  backbone_config: { unet: { filters: 8, max_stride: 8, output_stride: 2 } }
  head_configs:
    bottomup: { confmaps: { sigma: 2, output_stride: 2 }, pafs: { sigma: 4, output_stride: 4 } }
trainer_config:
  { max_epochs: EPOCHS, min_train_steps_per_epoch: 100, train_steps_per_epoch: 100, seed: 1,
    optimizer: { lr: 0.003 }, save_ckpt: true, ckpt_dir: FOLDER, run_name: model }
"""


def walk(rng: Any, length: int) -> Any:
    """Returns the head and tail of two animals that roam, meet, and rest with slight movements."""
    place = np.array([[28.0, 30], [68, 66]]) + rng.uniform(-8, 8, (2, 2))
    heading, poses = rng.uniform(0, 2 * np.pi, 2), []
    is_resting = rng.random(2) < 0.3
    for _ in range(length):
        is_resting ^= rng.random(2) < 0.02
        heading += rng.normal(0, np.where(is_resting, 0.015, 0.15))
        direction = np.stack([np.cos(heading), np.sin(heading)], axis=1)
        moved = place + direction * np.where(is_resting, 0, rng.uniform(0.5, 1.8, 2))[:, None]
        is_free = (np.abs(moved - SIZE / 2) < SIZE / 2 - 12).all(axis=1)
        is_free &= np.linalg.norm(moved - moved[::-1], axis=1) > 15
        place = np.where(is_free[:, None], moved, place)
        heading += np.where(is_free | is_resting, 0, 0.4)
        poses.append(np.stack([place + 5 * direction, place - 5 * direction], axis=1))
    return np.array(poses)


def act(rng: Any, scene: str, length: int) -> Any:
    """Returns poses. The animals sleep, or are away, for 30% to 70% of the frames, or for all."""
    poses, pause = walk(rng, length), int(length * rng.uniform(0.3, 0.7))
    pause = length if rng.random() < 0.15 else pause
    start = rng.choice([0, length - pause, *rng.integers(length - pause + 1, size=2)])
    if "sleep" in scene:
        moments = np.arange(length)
        return poses[moments - (moments - start).clip(0, pause)]
    if scene == "empty":
        poses[start : start + pause] = -SIZE
    return poses


def film(rng: Any, poses: Any, scene: str) -> Any:
    """Draws the poses with a camera's gain and noise. An empty arena has a featureless floor."""
    y, x = np.mgrid[:SIZE, :SIZE]
    relief = (scene != "empty") * 8 * np.sin(x / 17 + rng.uniform(0, 6)) * np.cos(y / 23)
    images = np.tile(30 + relief, (len(poses), 1, 1))
    for image, animals in zip(images, poses):
        for head, tail in animals:
            for (column, row), level in ((head, 170), ((head + tail) / 2, 60), (tail, 80)):
                image += level * np.exp(-((x - column) ** 2 + (y - row) ** 2) / 12)
    # The codec removes weak noise, so that the frames of a sleeping animal are identical.
    noise = rng.normal(
        0, rng.uniform(0, 1.5) if "sleep" in scene else rng.uniform(0.5, 4), images.shape
    )
    return (images * rng.uniform(0.88, 1.12) + noise).clip(0, 255).astype(np.uint8)[..., None]


def switch_lights(rng: Any, images: Any) -> Any:
    """Gives the day bright walls, and dims the first or last 30% to 70% of the frames."""
    is_night = np.arange(len(images)) < len(images) * rng.uniform(0.3, 0.7)
    is_night = is_night[:: rng.choice([1, -1])]
    is_wall = np.pad(np.zeros((SIZE - 8, SIZE - 8), bool), 4, constant_values=True)
    night = (images * rng.uniform(0.3, 0.6)).round().astype(np.uint8)
    day = np.where(is_wall[..., None], 230, images).astype(np.uint8)
    return np.where(is_night[:, None, None, None], night, day)


def encode(rng: Any, images: Any, stem: Path) -> Path:
    extension, codec = CODECS[rng.integers(len(CODECS))]
    path = stem.with_suffix(f".{extension}")
    options = {"crf": str(rng.integers(16, 27)), "g": str(rng.choice([30, 250])), "qmax": "30"}
    # Without this, a truncated MP4 cannot be opened, and the prediction fails.
    with av.open(str(path), "w", options={"movflags": "faststart"}) as container:
        stream = container.add_stream(codec, 30, options if codec == "libx264" else {"qmax": "3"})
        stream.height, stream.width = images.shape[1:3]
        for image in np.broadcast_to(images, (*images.shape[:3], 3)):
            frame = av.VideoFrame.from_ndarray(np.ascontiguousarray(image), format="rgb24")
            container.mux(stream.encode(frame))
        container.mux(stream.encode())
    return path


def drawn_examples(rng: Any) -> tuple[Any, Any]:
    poses = walk(rng, 4_000)[::20]
    scenes = list(itertools.islice(itertools.cycle(SCENES), 20))
    clips = [film(rng, part, scene) for part, scene in zip(np.split(poses, 20), scenes)]
    lit = [
        switch_lights(rng, clip) if "night" in scene else clip for clip, scene in zip(clips, scenes)
    ]
    return np.concatenate(lit), poses


def fly_poses(image: Any) -> Any:
    """Returns the ends of each bright body's long axis. The brighter end is the head."""
    gray = cv2.GaussianBlur(image[..., 0], (0, 0), 4)
    _, parts, stats, _ = cv2.connectedComponentsWithStats((gray > 100).astype(np.uint8))
    poses = []
    for part in np.flatnonzero(stats[1:, cv2.CC_STAT_AREA] > 300) + 1:
        pixels = np.argwhere(parts == part)[:, ::-1]
        center, axis = pixels.mean(axis=0), np.linalg.eigh(np.cov(pixels.T))[1][:, -1]
        axis *= np.sign(((pixels - center) @ axis) @ gray[parts == part])
        poses.append([center + 22 * axis, center - 22 * axis])
    return np.array(poses)


def fly_examples(rng: Any, recording: Any) -> tuple[Any, Any]:
    """Returns turned frames in which both flies can be told apart, and their poses."""
    size, examples = recording.shape[1], []
    for image in recording[::2]:
        turn = cv2.getRotationMatrix2D((size / 2, size / 2), rng.uniform(0, 360), 1)
        turned = cv2.warpAffine(image, turn, (size, size))
        examples += [(turned, poses)] if len(poses := fly_poses(turned)) == 2 else []
    images, all_poses = zip(*examples)
    return np.array(images), all_poses


def train(folder: Path, recording: Any = None) -> Path:
    """Trains a bottom-up model on drawn animals, or on the flies of `recording`."""
    if not (folder / "model/best.ckpt").exists():
        rng = np.random.default_rng(0)
        images, poses = drawn_examples(rng) if recording is None else fly_examples(rng, recording)
        video = sio.load_video(str(encode(rng, images, folder / "training")))
        skeleton = sio.Skeleton(["head", "tail"], edges=[("head", "tail")])
        frames = [
            sio.LabeledFrame(video, at, [sio.Instance.from_numpy(one, skeleton) for one in animals])
            for at, animals in enumerate(poses)
        ]
        labels = folder / "training.pkg.slp"
        sio.Labels(frames).save(str(labels), embed="user")
        config = CONFIG.replace("SCALE", str(SIZE / images.shape[1]))
        config = config.replace("EPOCHS", "14" if recording is None else "8")
        config = config.replace("LABELS", str(labels)).replace("FOLDER", str(folder))
        (folder / "model.yaml").write_text(config)
        words = ["train", "--config-name", "model.yaml", "--config-dir", str(folder)]
        cli(words, standalone_mode=False)
    return folder / "model"


def predict(video: Path, model: Path, predictions: Path, options: list[str]) -> None:
    records = predictions.with_suffix(".bin")
    order = PredictionOrder(str(video), [str(model)], str(predictions), str(records))
    try:
        run_order(order, options)
    finally:
        undo_patches()
        records.unlink(missing_ok=True)


def animal_mask(image: Any, radius: int, near: Any) -> tuple[Any, Any]:
    """Returns a soft disc around a bright animal, preferring one at `near`, and its center."""
    y, x = np.mgrid[: image.shape[0], : image.shape[1]]
    glow = cv2.GaussianBlur(image[..., 0].astype(np.float32), (0, 0), radius / 4)
    if near is not None:
        glow *= np.hypot(y - near[0], x - near[1]) < radius / 2
    center = np.array(np.unravel_index(glow.argmax(), glow.shape))
    return ((radius - np.hypot(y - center[0], x - center[1])) / 3).clip(0, 1)[..., None], center


def choose_stretch(rng: Any, frames: int) -> slice:
    """Returns 15% to 60% of the frames, and at least 12."""
    length = max(12, int(frames * rng.uniform(0.15, 0.6)))
    start = rng.integers(frames - length + 1)
    return slice(start, start + length)


def hides_nothing(fault: "str | None", poses: Any, part: slice) -> bool:
    """Returns whether no animal moves by a pixel during a freeze, or none is there to be blurred."""
    if fault == "frozen":
        return bool(np.abs(poses[part] - poses[part.start]).max() < 1)
    return fault == "blurred" and bool((poses < 0).all())


def plant(rng: Any, fault: str, images: Any, part: slice, radius: int) -> Any:
    """Spoils a stretch, or else the whole video."""
    images = images.astype(np.float32)
    if fault == "blank":
        noise = rng.normal(0, rng.choice([0, 2]), images[part].shape)
        images[part] = rng.choice([0, 16, 128, 255]) + noise
    elif fault == "frozen":
        images[part] = images[part.start]
    elif fault == "dim":
        images *= rng.uniform(0.3, 0.6)
    elif fault == "blurred":
        sigma = images.shape[1] * rng.uniform(0.015, 0.03) + 1
        images = np.array([cv2.GaussianBlur(one, (0, 0), sigma) for one in images]).reshape(
            images.shape
        )
    center, floor = None, np.median(images)
    for at, image in enumerate(images if fault in ANIMAL_FAULTS else []):
        mask, center = animal_mask(image, radius, center)
        is_inside = part.start <= at < part.stop
        # sleap-nn's tracker forgets an animal after five frames.
        if (fault == "lost" and is_inside) or (fault == "fragmented" and at % 10 >= 4):
            image += mask * (floor - image)
        elif fault == "extra" and is_inside:
            corner = np.array([radius, radius])
            image += np.roll(mask * (image - floor), corner - center, axis=(0, 1))
    return images.clip(0, 255).astype(np.uint8)


def main(source: str, first: str, count: str, path: str, assets: str = "") -> None:
    folder = Path(path).resolve()
    if source == "generated":
        model, animals, length, radius = train(folder), 2, FRAMES, 16
    else:
        name, animals, length, radius = RECORDINGS[source]
        with av.open(f"{assets}/datasets/{name}.mp4") as container:
            recording = np.array(
                [one.to_ndarray(format="rgb24") for one in container.decode(video=0)]
            )
        halves = np.array_split(recording, 2)
        test_model = Path(assets, "model_ckpts", "minimal_instance_single_instance")
        model = train(folder, halves[0]) if source == "flies" else test_model
    (folder / "names.json").write_text("[]")
    order = {"range": [0, None], "keeps_empty_frames": True}
    videos = []
    seeds = range(int(first), int(first) + int(count))
    for seed, number in itertools.product(seeds, range(CLEAN + SPOILED)):
        rng, stem = np.random.default_rng([seed, number]), folder / f"{source}-{seed}-{number}"
        scene = SCENES[seed % len(SCENES)] if source == "generated" else "day"
        # An animal that is missing is no fault in an arena that it may leave.
        faults = PICTURE_FAULTS + (ANIMAL_FAULTS if radius and scene != "empty" else [])
        turn = seed // len(SCENES) + seed
        fault = faults[(turn * SPOILED + number) % len(faults)] if number < SPOILED else None
        predictions, record = Path(f"{stem}.slp"), Path(f"{stem}.json")
        if source == "generated":
            poses = act(rng, scene, length + int(rng.integers(-5, 6)))
            images = film(rng, poses, scene)
        else:
            half = halves[seed >= REPORTING_SEED]
            images = half[(start := rng.integers(len(half) - length)) : start + length]
        if fault in ANIMAL_FAULTS:
            images = plant(rng, fault, images, choose_stretch(rng, len(images)), radius)
        images = switch_lights(rng, images) if "night" in scene else images
        is_harmless = False
        if fault in PICTURE_FAULTS:
            part = choose_stretch(rng, len(images))
            images = plant(rng, fault, images, part, radius)
            is_harmless = source == "generated" and hides_nothing(fault, poses, part)
        if not predictions.exists():
            video = encode(rng, images, stem)
            if fault == "truncated":
                os.truncate(video, int(video.stat().st_size * rng.uniform(0.6, 0.95)))
            # A video that cannot be opened has no predictions, which the table flags too.
            with contextlib.suppress(Exception, SystemExit):
                predict(video, model, predictions, ["--tracking"] if animals > 1 else [])
        if predictions.exists():
            files = {"predictions": predictions, "names": folder / "names.json", "record": record}
            measure_quality.main(json.dumps({**order, "source": "", **files}, default=str))
        planted = {"fault": fault, "is_harmless": is_harmless}
        videos.append({"seed": seed, "scene": scene, **planted, "record": record.name})
    (folder / "studies.json").write_text(json.dumps(videos))


main(*sys.argv[1:])
