"""Generates seeded histories of trainings, of which some fail or are cancelled part-way.

Each ends with `track --model latest`, which must predict as sleap-nn does with the folders of the
last whole training. Run in an empty folder:

    generate SEED    writes the project and prints its commands as JSON
    models SEED      prints the arguments that give sleap-nn those folders, as JSON
"""

from __future__ import annotations

import json
import random
import sys
from pathlib import Path
from typing import Any

import sleap_io as sio
from projects import Project, write_config, write_video

PAIR = ["centroid", "centered_instance"]
# The models of each kind of training, and how its command ends. `warm_python.py` makes the last
# model of a run crash if the run's name says so.
TRAININGS = {
    "whole model": (["single_instance"], "succeeds"),
    "whole pair": (PAIR, "succeeds"),
    "crashed model": (["single_instance"], "fails"),
    "crashed half of a pair": (PAIR, "fails"),
    "cancelled model": (["single_instance"], "is cancelled"),
    "cancelled half of a pair": (PAIR, "is cancelled"),
}
WHOLE, UNFINISHED = list(TRAININGS)[:2], list(TRAININGS)[2:]


def history(seed: int) -> list[tuple[str, str]]:
    """Returns the kind and run name of each training, oldest first."""
    chance = random.Random(seed)
    order = chance.choice(["wu", "wu", "wu", "wuu", "wwu", "uw", "u"])
    kinds = [chance.choice(WHOLE if letter == "w" else UNFINISHED) for letter in order]
    return [(kind, f"{kind.split()[0]}-{at}") for at, kind in enumerate(kinds)]


def study_of(seed: int) -> Path:
    """The client remembers earlier projects, so each has a folder of its own."""
    return Path("laptop", f"study{seed}").resolve()


def generate(seed: int) -> dict[str, Any]:
    study, runs = study_of(seed), history(seed)
    write_video([study / "video.mp4"], 1)
    labels = sio.Labels()
    Project(random.Random(seed), "video").annotate(
        labels, sio.load_video(str(study / "video.mp4")), has_everything=True
    )
    labels.save(str(study / "labels.slp"))
    earlier = []
    for at, (kind, name) in enumerate(runs):
        heads, ending = TRAININGS[kind]
        args = ["train", "labels.slp", "--run-name", name]
        for head in heads:
            folder = study.parent / f"{name}.{head}"
            folder.mkdir()
            is_endless = ending != "succeeds" and head == heads[-1]
            # With another seed, each model predicts other points.
            write_config(folder, {}, 2.5, head, seed=at, max_epochs=10_000 if is_endless else 1)
            args += ["--config", str(folder / "config.yaml")]
        earlier.append({"args": args, "ending": ending})
    Path("remote.json").write_text("{}")
    # Without a threshold even an untrained model gives points and scores that depend on the frame.
    options = ["--peak_threshold", "0", "--max_instances", "1"]
    direct = ["predict", "-i", str(study / "video.mp4"), *options, "-o", "results/predictions.slp"]
    has_model = any(kind in WHOLE for kind, _ in runs)
    return {
        "folder": f"laptop/{study.name}",
        "direct": [{"args": direct, "reading": "plain"}] if has_model else [],
        "earlier": earlier,
        "remote": ["track", "video.mp4", "--model", "latest"]
        + [option.replace("_", "-") for option in options],
        "said": [runs[-1][1]] if runs[-1][0] in UNFINISHED else [],
        "traits": ["unfinished training", *(kind for kind, _ in runs)],
        "differences": ["Result names"],
    }


def models(seed: int) -> list[str]:
    kind, name = [run for run in history(seed) if run[0] in WHOLE][-1]
    folders = sorted(study_of(seed).glob(f"models/{name}.*"))
    if len(folders) != len(TRAININGS[kind][0]):
        sys.exit(f"The training {name} has left the folders {folders}")
    return [word for folder in folders for word in ("-m", str(folder))]


if __name__ == "__main__":
    print(json.dumps({"generate": generate, "models": models}[sys.argv[1]](int(sys.argv[2]))))
