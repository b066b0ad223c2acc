"""Runs pairs of sleap-nn's command lines, and prints how their tracks compare. Arguments: FOLDER PAIRS

Everything is real but the networks, which read their answers from a picture's colours: heads are red,
tails are green, and one identity has a blue background.
"""

import json
import os
import sys
from pathlib import Path

import h5py
import lightning
import numpy as np
import sleap_io as sio
import torch
from loguru import logger
from omegaconf import OmegaConf
from sleap_nn.architectures.model import Model
from sleap_nn.cli import cli
from sleap_nn.training.lightning_modules import LightningModel
from sleap_nn.training.model_trainer import ModelTrainer

MAPS = {"sigma": 2.5, "output_stride": 2}
HEADS = {
    "single_instance": {},
    "centroid": {},
    "centered_instance": {},
    "bottomup": {"pafs": MAPS},
    "multi_class_bottomup": {"class_maps": MAPS},
    "multi_class_topdown": {"class_vectors": {"output_stride": 4}},
}
FRAMES = 24
SIZE = 96
# Each animal's row, brightness and frames. The second is away for longer than the tracker's window.
ANIMALS = [
    (16, 170, range(FRAMES)),
    (46, 250, [0, 1, 2, 3, *range(11, FRAMES)]),
    (76, 110, [20, 21]),
]


def read_colours(model: Model, pictures: torch.Tensor) -> dict[str, torch.Tensor]:
    red, green, blue = pictures[:, :, ::2, ::2].split(1, dim=1)
    classes = torch.cat([blue, 1 - blue], dim=1)
    is_blue = blue.amax((2, 3))
    maps = {
        "CentroidConfmapsHead": red,
        "PartAffinityFieldsHead": torch.cat([red + green + 0.3] * 2, dim=1),
        "ClassMapsHead": classes,
        "ClassVectorsHead": torch.cat([is_blue, 1 - is_blue], dim=1),
    }
    return {head.name: maps.get(head.name, torch.cat([red, green], dim=1)) for head in model.heads}


def draw(path: str, dark: range) -> sio.Video:
    ys, xs = np.mgrid[:SIZE, :SIZE]
    frames = np.zeros((FRAMES, SIZE, SIZE, 3))
    for row, brightness, present in ANIMALS:
        for frame in set(present) - set(dark):
            for channel, offset in enumerate([0, 8]):
                squares = (xs - 20.1 - frame / 5 - offset) ** 2 + (ys - row - offset) ** 2
                frames[frame, :, :, channel] += brightness * np.exp(-squares / 12)
    frames[:, :30, :, 2] = 230
    with h5py.File(path, "w") as file:
        file["frames"] = frames.astype(np.uint8)
    return sio.load_video(path)


def label(videos: list[sio.Video], animals: int) -> sio.Labels:
    skeleton = sio.Skeleton(["head", "tail"], edges=[("head", "tail")])
    tracks = [sio.Track("female"), sio.Track("male")][:animals]

    def poses() -> list[sio.Instance]:
        points = [np.array([[20.0, row], [28, row + 8]]) for row, _, _ in ANIMALS]
        return [
            sio.Instance.from_numpy(points[at], skeleton, track) for at, track in enumerate(tracks)
        ]

    return sio.Labels(
        [sio.LabeledFrame(video, frame, poses()) for video in videos for frame in range(4)]
    )


def save_model(head: str, video: sio.Video) -> None:
    labels = label([video], 1 if head == "single_instance" else 2)
    settings = {
        "data_config": {"preprocessing": {"ensure_rgb": True, "crop_size": 28}},
        "model_config": {
            "backbone_config": {"unet": {"filters": 2, "max_stride": 4, "output_stride": 2}},
            "head_configs": {head: {"confmaps": MAPS, **HEADS[head]}},
        },
    }
    trainer = ModelTrainer.get_model_trainer_from_config(
        OmegaConf.create(settings), [labels], [labels]
    )
    network = LightningModel.get_lightning_model_from_config(trainer.config)
    Path(head).mkdir()
    OmegaConf.save(trainer.config, f"{head}/training_config.yaml")
    checkpoint = {
        "state_dict": network.state_dict(),
        "pytorch-lightning_version": lightning.__version__,
    }
    torch.save(checkpoint, f"{head}/best.ckpt")


def tracks_of(args: list[str], output: str = "out.slp") -> dict[str, list[tuple[int, int, int]]]:
    """Returns the video, frame and row of each track's poses."""
    cli.main([*args, "--device", "cpu", "-o", output], standalone_mode=False)
    labels = sio.load_slp(output, open_videos=False)
    tracks: dict[str, list[tuple[int, int, int]]] = {}
    for frame in labels:
        for pose in frame:
            place = (labels.videos.index(frame.video), frame.frame_idx, round(pose.numpy()[0, 1]))
            tracks.setdefault(pose.track.name if pose.track else "", []).append(place)
    assert tracks, f"No animal was found by {args}"
    return {name: sorted(places) for name, places in tracks.items()}


def compare(real_args: list[str], job_args: list[str]) -> str:
    real = tracks_of(real_args)
    job = tracks_of(job_args)
    if real == job:
        return "same"
    return "renumbered" if sorted(real.values()) == sorted(job.values()) else "different"


os.chdir(sys.argv[1])
logger.remove()
torch.set_num_threads(1)
Model.forward = read_colours
lit = draw("lit.h5", range(0))
label([lit, draw("gap.h5", range(6, 14))], 2).save("two.slp")
for name in HEADS:
    save_model(name, lit)
tracks_of(["predict", "-i", "gap.h5", "-m", "bottomup"], "poses.slp")
print("\n" + json.dumps([compare(*pair) for pair in json.loads(sys.argv[2])]))
