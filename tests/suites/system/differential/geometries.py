"""Generates seeded predictions that vary how frames are resized, converted, cropped and batched.

Run it in an empty folder. Arguments: SEED FOLDER, where FOLDER has the model of `recordings.py` for
each head. The project is one of `recordings.py` with its own variants of those models, which need
no training because the animals are drawn to reach the network at the size that it knows.
"""

from __future__ import annotations

import json
import random
import sys
from pathlib import Path
from typing import Any

import av
import numpy as np
import torch
from omegaconf import OmegaConf
from recordings import B_FRAMES, TRACKERS, Job, dashed, draw

PIPELINES = {
    "top-down": ["centroid", "centered_instance"],
    "bottom-up": ["bottomup"],
    "single-instance": ["single_instance"],
}
# The channels of the video, and of the model.
CHANNELS = {"grey": (1, 1), "colour": (3, 3), "grey to colour": (1, 3), "colour to grey": (3, 1)}
# The channels differ in both, so that a wrong order changes the results.
TINT, CHANNEL_WEIGHTS = (1.0, 0.9, 0.6), (0.55, 0.35, 0.2)
# Fast feeding leaves short videos, and the first batches of others, to sleap-nn.
BATCHES_MIN = 6


def write_variant(source: Path, target: Path, channels: int, preprocessing: dict[str, Any]) -> None:
    config = OmegaConf.load(source / "training_config.yaml")
    config.data_config.preprocessing.update(preprocessing)
    config.model_config.backbone_config.unet.in_channels = channels
    checkpoint = torch.load(source / "best.ckpt", weights_only=False)
    if channels == 3:
        name, first_layer = next(iter(checkpoint["state_dict"].items()))
        checkpoint["state_dict"][name] = first_layer * torch.tensor(CHANNEL_WEIGHTS)[:, None, None]
    target.mkdir(parents=True)
    OmegaConf.save(config, target / "training_config.yaml")
    torch.save(checkpoint, target / "best.ckpt")


def draw_frames(job: Job, length: int, size: Any, zoom: float) -> list[Any]:
    """The animals walk one lap, which at the edge passes every side and corner."""
    radius = {"at the edge": 0.75, "inside": 0.22}[
        job.pick(["at the edge", "at the edge", "inside"])
    ]
    animals = 1 if "single-instance" in job.traits else 2
    has_gap = job.pick(["always present", "empty stretch"]) == "empty stretch"
    phase, images = job.chance.random(), []
    for lap in np.arange(length) / length:
        count = 0 if has_gap and 0.5 < lap < 0.8 else animals
        angles = 2 * np.pi * (phase + lap + np.arange(count) / 2)
        places = (0.5 + radius * np.stack([np.cos(angles), np.sin(angles)], axis=-1)).clip(0, 1)
        centres = (6, 2) + places * (size * zoom - (12, 4))
        images.append(draw([centre + [(6.5, -2), (-6.5, 2)] for centre in centres], size, zoom))
    return images


def write_video(path: Path, images: list[Any], channels: int) -> None:
    height, width = images[0].shape
    noise = np.random.default_rng(0)
    with av.open(str(path), "w") as file:
        stream: Any = file.add_stream("libx264", 30, options=B_FRAMES, width=width, height=height)
        # H.264 subsamples colours only at even sizes.
        stream.pix_fmt = "yuv444p" if width % 2 or height % 2 else "yuv420p"
        for image in images:
            # On a flat background, a crop's padding or offset could be wrong unnoticed.
            pixels = image - noise.integers(6, size=image.shape)
            pixels, layout = (
                (pixels, "gray") if channels == 1 else (pixels[..., None] * TINT, "rgb24")
            )
            file.mux(stream.encode(av.VideoFrame.from_ndarray(pixels.astype(np.uint8), layout)))
        file.mux(stream.encode())


def generate(seed: int, trained: Path) -> dict[str, Any]:
    chance = random.Random(seed)
    job = Job(chance)
    pipeline = list(PIPELINES)[seed % len(PIPELINES)]
    channels, model_channels = CHANNELS[job.pick([*CHANNELS, "grey", "colour"])]
    size = np.array([16 * chance.randint(8, 14) for _ in "xy"])
    if job.pick(["round size", "odd size", "odd size"]) == "odd size":
        size += chance.sample([chance.randrange(1, 16, 2), chance.randrange(16)], 2)
    factors = {"model's size": (1, 1), "smaller video": (1.1, 1.5), "larger video": (0.7, 0.95)}
    least, most = factors[job.pick([*factors, "model's size"])]
    width, height = (int(side * chance.uniform(least, most)) for side in size)
    scale = chance.choice([1.0, 1.0, 0.5, 0.5, 0.75, 0.6])
    models = [Path("models", head).resolve() for head in PIPELINES[pipeline]]
    for model in models:
        settings: dict[str, Any] = {"max_width": width, "max_height": height, "scale": scale}
        settings.update(
            ensure_rgb=channels < model_channels, ensure_grayscale=channels > model_channels
        )
        if model.name == "centered_instance":
            settings.update(
                scale=chance.choice([1.0, scale]), crop_size=chance.choice([48, 64, 51])
            )
        write_variant(trained / model.name, model, model_channels, settings)

    batch = chance.choice([4, 4, 4, 4, 1, 3, 5, 8])
    length = batch * chance.randint(BATCHES_MIN, 2 * BATCHES_MIN) + chance.randrange(batch)
    ending = "partial last batch" if length % batch else "full last batch"
    job.traits.update([pipeline, f"scale {scale}", f"batches of {batch}", ending])
    zoom = scale * min((width, height) / size)
    Path("reference").mkdir()
    write_video(Path("reference/arena.mp4"), draw_frames(job, length, size, zoom), channels)
    tracker = TRACKERS[job.pick(["no tracking", "two tracks"])]
    args = f"--batch_size {batch} --peak_threshold 0.1 {tracker}".split()
    job.predict(job.track("arena.mp4", "out/predictions.slp", args, []), None, None)
    job.remote = ["track", "arena.mp4", "--output", "out", "--shards", "off", *dashed(args)]
    return {**job.finish(), "models": [str(model) for model in models]}


if __name__ == "__main__":
    print(json.dumps(generate(int(sys.argv[1]), Path(sys.argv[2]))))
