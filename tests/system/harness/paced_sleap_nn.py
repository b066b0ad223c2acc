"""A stand-in for `sleap_nn.cli` that uses almost no CPU, as if a GPU did the work.

`predict` decodes the video with sleap-io, as sleap-nn does, and turns each picture's brightness into
points. A model's best.ckpt holds the frames per second. `train` is better the closer its learning
rate is to 0.01, and fails above 0.5. Both wait while the file `held` exists beside the program,
and run out of GPU memory if their batch is larger than the file `batch_max` there allows. Tracking
obeys the files `held_tracking` and `tracking_rate`. It is called by the same names as in sleap-nn.
"""

import argparse
import json
import math
import sys
import time
import types
from pathlib import Path

import numpy as np
import sleap_io as sio
import yaml


def wait_while_held(name="held"):
    while Path(sys.prefix, name).exists():
        time.sleep(0.05)


def allocate(batch_size):
    limit = Path(sys.prefix, "batch_max")
    if limit.exists() and int(batch_size) > int(limit.read_text()):
        raise RuntimeError("CUDA out of memory. Tried to allocate 2.00 GiB")


def detect(args):
    allocate(args.batch_size)
    rate = float(Path(args.model_paths[0], "best.ckpt").read_text())
    video = sio.load_video(args.data_path)
    skeleton = sio.Skeleton(["head", "tail"])
    first, last = map(int, (args.frames or f"0-{len(video) - 1}").split("-"))
    frames, since = [], time.monotonic()
    for index in range(first, min(last + 1, len(video))):
        level = float(video[index].mean())
        points = np.array([[level, 1.0], [level, 2.0]])
        instances = [
            sio.PredictedInstance.from_numpy(points + animal, skeleton, np.ones(2), score=0.5)
            for animal in range(round(level) % 3)
        ]
        frames.append(sio.LabeledFrame(video, index, instances))
    time.sleep(max(0, since + len(frames) / rate - time.monotonic()))
    provenance = {"model_paths": args.model_paths}
    return sio.Labels(frames, videos=[video], skeletons=[skeleton], provenance=provenance)


def apply_tracking(labels, _config, _progress):
    print(f"Tracking {len(labels)} frames", flush=True)
    wait_while_held("held_tracking")
    rate = Path(sys.prefix, "tracking_rate")
    if rate.exists():
        time.sleep(len(labels) / float(rate.read_text()))
    # A track ends at each empty frame, so tracking the shards one by one gives other names.
    tracks = []
    for frame in labels:
        tracks = tracks[: len(frame)]
        for order, instance in enumerate(frame):
            if order == len(tracks):
                tracks.append(sio.Track(f"track_{len(labels.tracks)}"))
                labels.tracks.append(tracks[-1])
            instance.track = tracks[order]
    return labels


def save_predictions(labels, path):
    labels.save(path, embed=False)


def _run_guarded(work, gui):
    return work()


def _make_rich_progress():
    return types.SimpleNamespace(stop=lambda: None)


def _rich_task_callback(_bar, _title):
    return None


def predict(args):
    from sleap_nn.inference import predictor, run

    is_labels = args.data_path.endswith(".slp")
    if is_labels and args.model_paths:
        allocate(args.batch_size)
    labels = sio.load_slp(args.data_path) if is_labels else detect(args)
    if is_labels:
        labels.provenance = {"model_paths": args.model_paths}
    if args.tracking:
        labels.provenance["tracking_config"] = "by order"
        labels = predictor.apply_tracking(labels, None, None)
    if args.no_empty_frames:
        labels.clean(frames=True, skeletons=False)
    run.save_predictions(labels, args.o)


def train(args, words):
    config = yaml.safe_load(Path(args.config_dir, args.config_name).read_text())
    given = dict(word.removeprefix("++trainer_config.").split("=", 1) for word in words)
    configured = config["trainer_config"].get("optimizer", {}).get("lr", 0.01)
    rate = float(given.get("optimizer.lr", configured))
    if rate > 0.5:
        sys.exit("The learning rate is too high")
    folder = Path(given["ckpt_dir"].strip("'\""), given["run_name"].strip("'\""))
    folder.mkdir(exist_ok=True)
    loader = config["trainer_config"].get("train_data_loader", {})
    allocate(given.get("train_data_loader.batch_size", loader.get("batch_size", 4)))
    error = 1 + abs(math.log10(rate) + 2)
    (folder / "training_config.yaml").write_text(yaml.safe_dump(config))
    (folder / "training_log.csv").write_text(f"epoch,train_loss,val_loss\n0,{error},{error}\n")
    (folder / "best.ckpt").write_text("1e9")
    metrics = {"distance_metrics": {"p50": error}, "voc_metrics": {"oks_voc.mAP": 1 / error}}
    (folder / "metrics.val.0.json").write_text(json.dumps(metrics))


def cli(words=None, prog_name=None):
    parser = argparse.ArgumentParser(prog_name)
    parser.add_argument("command")
    for name in ("--data_path", "-o", "--frames", "--config-name", "--config-dir"):
        parser.add_argument(name)
    parser.add_argument("--batch_size", default=4)
    parser.add_argument("--model_paths", action="append")
    for name in ("--tracking", "--no_empty_frames"):
        parser.add_argument(name, action="store_true")
    args, rest = parser.parse_known_args(words)
    wait_while_held()
    train(args, rest) if args.command == "train" else predict(args)
    sys.exit(0)
