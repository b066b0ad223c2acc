"""Makes labels on an H.264 video, and reads the models that were trained on them.

`draw FOLDER SIDE` writes video.mp4, with a key frame every 250 frames, and labels.slp.
`read MODEL...` prints the pipeline, the weights' digest and the epochs' seconds of each as JSON.
"""

import csv
import hashlib
import json
import sys
from pathlib import Path
from typing import Any

FRAMES, LABELLED_EVERY = 250, 12


def draw(folder: Path, side: int) -> None:
    import numpy as np
    import sleap_io as sio

    floor = np.random.default_rng(1).integers(20, 60, (side, side, 3), dtype=np.uint8)
    angles = np.linspace(0, 2 * np.pi, FRAMES)
    heads = (side * (0.5 + 0.3 * np.stack([np.cos(angles), np.sin(angles)], axis=1))).astype(int)
    poses = [np.array([head, head + side // 16]) for head in heads]
    with sio.VideoWriter(folder / "video.mp4") as writer:
        for pose in poses:
            picture = floor.copy()
            for shade, (x, y) in zip((250, 160), pose):
                picture[y - 3 : y + 3, x - 3 : x + 3] = shade
            writer(picture)
    video, skeleton = sio.load_video(str(folder / "video.mp4")), sio.Skeleton(["head", "tail"])
    frames = [
        sio.LabeledFrame(video, index, [sio.Instance.from_numpy(poses[index], skeleton)])
        for index in range(0, FRAMES, LABELLED_EVERY)
    ]
    sio.Labels(frames).save(str(folder / "labels.slp"))


def read(model: Path) -> dict[str, Any]:
    import torch
    from omegaconf import OmegaConf

    weights = torch.load(model / "best.ckpt", weights_only=False)["state_dict"].values()
    rows = csv.DictReader((model / "training_log.csv").read_text().splitlines())
    config = OmegaConf.load(model / "training_config.yaml")
    return {
        "pipeline": config.data_config.get("data_pipeline_fw"),
        "weights": hashlib.sha256(b"".join(one.numpy().tobytes() for one in weights)).hexdigest(),
        "epoch_seconds": [float(row["train/time"]) for row in rows if row["train/time"]],
    }


if __name__ == "__main__":
    if sys.argv[1] == "draw":
        draw(Path(sys.argv[2]), int(sys.argv[3]))
    else:
        print(json.dumps([read(Path(model)) for model in sys.argv[2:]]))
