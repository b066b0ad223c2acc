"""Starts the real sleap-nn as a worker does, and reports what it has derived or learnt.

Run in an empty folder:

    labels        writes the labels files
    derive JSON   sets up a trainer for each command line, and prints the values that it has derived
    train JSON    runs each command line, and prints what the models have saved
"""

import contextlib
import io
import json
import os
import re
import sys
import zipfile
from pathlib import Path

import numpy as np
import sleap_io as sio
from imageio.v3 import imwrite

NAMES = ["red", "green", "blue", "no", "010", "a, b"]
SKELETON = sio.Skeleton(["head", "tail"], edges=[("head", "tail")])


def write_labels(name, animals, size=32, length=4, negative=(), frames=range(12)):
    pictures = np.random.default_rng(size).integers(0, 255, (16, size, size, 1), np.uint8)
    Path(name).mkdir()
    paths = [f"{name}/{at:02}.png" for at in range(16)]
    for path, picture in zip(paths, pictures):
        imwrite(path, picture[..., 0])
    video = sio.load_video(paths)
    tracks = [sio.Track(one) for one in NAMES]
    labels = sio.Labels(videos=[video], skeletons=[SKELETON])
    for frame in frames:
        poses = [
            sio.Instance.from_numpy(
                np.array([[6.0 + 12 * at, 8], [6 + 12 * at, 8 + length]]),
                SKELETON,
                track=tracks[(frame + at) % 6],
            )
            for at in range(animals)
        ]
        labels.append(sio.LabeledFrame(video, frame, poses))
    for frame in negative:
        labels.append(sio.LabeledFrame(video, frame, is_negative=True))
    labels.save(f"{name}.pkg.slp", embed="user", verbose=False)


def write_all():
    write_labels("one", 1)
    write_labels("two", 2)
    write_labels("one_larger", 1, size=160, length=130)
    write_labels("two_larger", 2, size=160, length=130)
    write_labels("mixed", 2, negative=range(12, 16))
    write_labels("empty", 0, size=32, negative=range(12, 16), frames=())


def derive(args):
    from hydra import compose, initialize_config_dir
    from omegaconf import OmegaConf
    from sleap_nn.training.model_trainer import ModelTrainer

    with initialize_config_dir(args[4], version_base=None):
        trainer = ModelTrainer.get_model_trainer_from_config(compose(args[2], args[5:]))
    config = trainer.config
    return {
        "text": OmegaConf.to_yaml(config),
        "values": {
            "preprocessing": OmegaConf.to_container(config.data_config.preprocessing),
            "backbone": OmegaConf.to_container(config.model_config.backbone_config),
            "heads": OmegaConf.to_container(config.model_config.head_configs),
            "validation": [[int(one.frame_idx) for one in file] for file in trainer.val_labels],
        },
    }


def evaluate_names(output):
    """Evaluates as after a training. The predictions are exact, but call every animal red."""
    from sleap_nn.evaluation import run_evaluation

    labels = sio.load_slp("two.pkg.slp")
    for frame in labels:
        frame.instances = [
            sio.PredictedInstance.from_numpy(pose.numpy(), pose.skeleton, track=labels.tracks[0])
            for pose in frame
        ]
    labels.save(f"{output}.slp", restore_original_videos=False)
    run_evaluation("two.pkg.slp", f"{output}.slp", save_metrics=f"{output}.npz")
    return json.loads(Path(f"{output}.json").read_text()).get("identity_metrics")


def train(args, resumes=None):
    """`resumes` names an earlier run, whose checkpoints this one gets as after a move."""
    from sleap_rtc_worker.programs.sleap_nn_entry import train as run
    from sleap_rtc_worker.upstream.patching import undo_patches

    settings = dict(one[2:].replace("'", "").replace('"', "").split("=", 1) for one in args[5:])
    output = Path(settings["trainer_config.ckpt_dir"])
    checkpoints = Path(f"{output}.checkpoints")
    checkpoints.mkdir()
    os.environ["SLEAP_RTC_STOP_REQUEST"] = "never"
    os.environ["SLEAP_RTC_CHECKPOINTS"] = str(checkpoints)
    os.environ["SLEAP_RTC_RESUME"] = f"{resumes}.checkpoints"
    log = io.StringIO()
    with contextlib.suppress(SystemExit), contextlib.redirect_stdout(log):
        run(args)
    names = evaluate_names(output)
    undo_patches()
    (checkpoint,) = checkpoints.glob("*.done.ckpt")
    with zipfile.ZipFile(checkpoint) as archive:
        weights = archive.getinfo("best.ckpt").CRC
    negative = re.findall(r"Added (\d+) negative samples", log.getvalue())
    return {"weights": weights, "names": names, "negative": max(map(int, negative), default=0)}


if __name__ == "__main__":
    verb, *given = sys.argv[1:]
    if verb == "labels":
        write_all()
    elif verb == "derive":
        print(json.dumps([derive(args) for args in json.loads(given[0])]))
    else:
        print(json.dumps([train(*run) for run in json.loads(given[0])]))
