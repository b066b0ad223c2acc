"""Writes clip.mp4, and an untrained model for each head. Arguments: FOLDER grey|colour"""

import sys
from pathlib import Path
from typing import Any

import av
import cv2
import lightning
import numpy as np
import sleap_io as sio
import sleap_nn
import torch
from gpu_scene import (
    BITS,
    BODY,
    EDGES,
    ENCODING,
    MODELS,
    NOISE_LEVELS,
    PAF_STRIDE,
    RATE,
    SIZE,
    true_poses,
)
from omegaconf import OmegaConf
from sleap_nn.training.lightning_modules import LightningModel
from sleap_nn.training.model_trainer import ModelTrainer


def record(path: Path, is_grey: bool) -> None:
    """Draws in YUV. Converting grey from RGB leaves a tint, which sleap-io would read as colour."""
    random = np.random.default_rng(0)
    noise = random.normal(0, NOISE_LEVELS, (2 * SIZE, 2 * SIZE)).round().astype(np.int8)
    floor = cv2.resize(random.integers(60, 90, (24, 24), np.uint8), (SIZE, SIZE))
    with av.open(str(path), "w") as file:
        stream = file.add_stream("libx264", RATE, options=ENCODING, width=SIZE, height=SIZE)
        for number, poses in enumerate(true_poses().round().astype(np.int32)):
            luma = floor.copy()
            for pose in poses:
                cv2.polylines(luma, list(pose[EDGES]), False, 150, 4, cv2.LINE_AA)
                cv2.polylines(luma, [pose[1:3]], False, 200, 24, cv2.LINE_AA)
            tint = luma[::2, ::2].reshape(-1, SIZE) // 8 * (not is_grey)
            y, x = random.integers(SIZE, size=2)
            luma = (luma + noise[y : y + SIZE, x : x + SIZE]).astype(np.uint8)
            luma[:16] = np.repeat(number >> np.arange(BITS) & 1, SIZE // BITS) * 219 + 16
            planes = np.vstack([luma, 128 - tint, 128 + tint])
            file.mux(stream.encode(av.VideoFrame.from_ndarray(planes, "yuv420p")))
        file.mux(stream.encode())


def config_of(head: str, labels: Path) -> Any:
    unet = MODELS[head]._asdict()
    scale = unet.pop("scale")
    outputs = {"confmaps": {"sigma": 2.5, "output_stride": unet["output_stride"]}}
    if head == "bottomup":
        outputs["pafs"] = {"sigma": 75.0, "output_stride": PAF_STRIDE}
    # The augmentation decides the size of the crops.
    turns = {"rotation_min": -180.0, "rotation_max": 180.0, "affine_p": 1.0}
    data = {
        "train_labels_path": [str(labels)],
        "preprocessing": {"scale": scale},
        "use_augmentations_train": True,
        "augmentation_config": {"geometric": {**turns, "scale_min": 0.9, "scale_max": 1.1}},
    }
    backbone = {"unet": {**unet, "filters_rate": 2.0}}
    model = {"backbone_config": backbone, "head_configs": {head: outputs}}
    return OmegaConf.create({"data_config": data, "model_config": model, "trainer_config": {}})


def write_model(clip: Path, head: str) -> None:
    video, labels, folder = (
        sio.load_video(str(clip)),
        clip.with_suffix(".slp"),
        clip.with_name(head),
    )
    names = np.array([f"part{part}" for part in range(len(BODY))])
    skeleton = sio.Skeleton(names.tolist(), [tuple(edge) for edge in names[EDGES].tolist()])
    frames = [
        sio.LabeledFrame(video, number, [sio.Instance.from_numpy(pose, skeleton) for pose in poses])
        for number, poses in enumerate(true_poses()[:10, : 1 if head == "single_instance" else 2])
    ]
    sio.Labels(frames).save(str(labels))
    config = ModelTrainer.get_model_trainer_from_config(config_of(head, labels)).config
    config.sleap_nn_version = sleap_nn.__version__
    labels.unlink()
    folder.mkdir(exist_ok=True)
    OmegaConf.save(config, folder / "training_config.yaml")
    weights = LightningModel.get_lightning_model_from_config(config).state_dict()
    saved = {"state_dict": weights, "pytorch-lightning_version": lightning.__version__}
    torch.save(saved, folder / "best.ckpt")


def main(folder: str, colour: str) -> None:
    # The folder gets its name last, so that an interrupted run leaves nothing to reuse.
    clip = Path(f"{folder}.partial", "clip.mp4")
    clip.parent.mkdir(parents=True, exist_ok=True)
    record(clip, colour == "grey")
    for head in MODELS:
        write_model(clip, head)
    clip.parent.rename(folder)


if __name__ == "__main__":
    main(*sys.argv[1:])
