"""Generates seeded identity models whose training is interrupted, and then continued.

The later labels list their tracks in another order. The continued training must still get the samples
that sleap-nn alone makes with the first order. Run in an empty folder: generate SEED
"""

from __future__ import annotations

import json
import random
import sys
from pathlib import Path
from typing import Any

import numpy as np
import sleap_io as sio
from projects import FRAMES, SKELETON, write_config, write_video
from trainings import RECORDS_SAMPLES

NAMES = ["male", "female", "no", "010", "a, b", "果蝇"]
LAYERS = {"multi_class_topdown": "class_vectors", "multi_class_bottomup": "class_maps"}
# The training ends at its second epoch, however many its checkpoint has had.
SOON = {"stop_training_on_plateau": True, "patience": 1, "min_delta": 1e9}


def write_labels(
    path: Path, video: Path, names: list[str], order: list[str], frames: range
) -> None:
    """Each animal stands at its place in `names`. `order` is that of the file's list of tracks."""
    tracks = {name: sio.Track(name) for name in order}
    opened = sio.load_video(str(video))
    labels = sio.Labels(videos=[opened], skeletons=[SKELETON], tracks=list(tracks.values()))
    for frame in frames:
        poses = [
            sio.Instance.from_numpy(
                np.array([[6.0 + 10 * at, 20 + frame], [6 + 10 * at, 30 + frame]]),
                SKELETON,
                track=tracks[name],
            )
            for at, name in enumerate(names)
        ]
        labels.append(sio.LabeledFrame(opened, frame, poses))
    labels.save(str(path))


def write_model(path: Path, head: str, classes: list[str] | None, **sections: Any) -> None:
    write_config(path.parent, {"preprocessing": {"crop_size": 32}}, 2.5, head)
    config = json.loads((path.parent / "config.yaml").read_text())
    stride = 8 if head == "multi_class_topdown" else 4
    layer = {"classes": classes, "output_stride": stride}
    config["model_config"]["head_configs"][head][LAYERS[head]] = layer
    for name, settings in sections.items():
        config[name].update(settings)
    path.write_text(json.dumps(config, ensure_ascii=False), encoding="utf-8")


def generate(seed: int) -> dict[str, Any]:
    chance = random.Random(seed)
    names = chance.sample(NAMES, chance.randint(2, len(NAMES)))
    later = names[1:] + names[:1]
    head = chance.choice(list(LAYERS))
    ending = chance.choice(["is stopped", "succeeds"])
    start = chance.choice(["resume", "pretrained weights"])
    listing = chance.choice(["no classes", "classes as SLEAP lists them"])
    laptop, reference = Path("laptop").resolve(), Path("reference").resolve()
    video = laptop / "video.mp4"
    write_video([video], 1)
    write_labels(laptop / "first.slp", video, names, names, range(FRAMES - 2))
    write_labels(laptop / "later.slp", video, names, later, range(FRAMES - 2))
    write_labels(laptop / "val.slp", video, names, later, range(FRAMES - 2, FRAMES))
    endless = {"max_epochs": 10_000, "early_stopping": {"stop_training_on_plateau": False}}
    first = endless if ending == "is stopped" else {}
    write_model(laptop / "first.yaml", head, None, trainer_config=first)
    weights = {"pretrained_head_weights": str(laptop / "first/first/best.ckpt")}
    write_model(
        laptop / "later.yaml",
        head,
        None if listing == "no classes" else later,
        model_config={} if start == "resume" else weights,
        trainer_config={"max_epochs": 10_000, "early_stopping": SOON},
    )
    files = {"train_labels_path": [str(laptop / "later.slp")]}
    files["val_labels_path"] = [str(laptop / "val.slp")]
    write_model(reference / "config.yaml", head, names, data_config=files)
    Path("remote.json").write_text("{}")
    Path(RECORDS_SAMPLES).touch()
    validation = ["--val-labels", "val.slp"]
    earlier = ["train", "first.slp", "--config", "first.yaml", *validation, "--output", "first"]
    resume = ["--resume", "first"] if start == "resume" else []
    return {
        "direct": [{"args": ["train", "config.yaml"], "reading": "plain"}],
        "earlier": [{"args": earlier, "ending": ending}],
        "remote": ["train", "later.slp", "--config", "later.yaml", *validation, *resume],
        "traits": ["interrupted identity model", head, f"first one {ending}", start, listing],
        "differences": ["Fixed values"],
    }


if __name__ == "__main__":
    print(json.dumps(generate(int(sys.argv[2]))))
