"""Replaces the network, the tracker and the training of sleap-nn, as if a GPU did the work.

`Predictor` turns each picture's brightness into points. A model's best.ckpt holds the frames per
second. `train` is better the closer its learning rate is to 0.01, and fails above 0.5. Both wait while
the file `held` exists beside the program, and run out of GPU memory if their batch is larger than the
file `batch_max` there allows. The file `held_training` pauses a training after its epoch. The tracker
obeys the files `held_tracking` and `tracking_rate`. If the file `hungry` exists, it is killed unless
the worker has reserved memory.
"""

import contextlib
import json
import math
import os
import signal
import sys
import time
from pathlib import Path

import attrs
import numpy as np
import sleap_io as sio
import torch
import yaml


def wait_while_held(name="held"):
    while Path(sys.prefix, name).exists():
        time.sleep(0.05)


def allocate(batch_size):
    limit = Path(sys.prefix, "batch_max")
    if limit.exists() and int(batch_size) > int(limit.read_text()):
        raise RuntimeError("CUDA out of memory. Tried to allocate 2.00 GiB")


@attrs.define
class Outputs:
    pred_keypoints: torch.Tensor
    pred_peak_values: torch.Tensor
    instance_scores: torch.Tensor
    frame_indices: torch.Tensor
    video_indices: torch.Tensor

    def slim(self):
        return self

    def to_instances(self, skeleton, at):
        fields = self.pred_keypoints, self.pred_peak_values, self.instance_scores
        return [
            sio.PredictedInstance.from_numpy(points, skeleton, values, float(score))
            for points, values, score in zip(*(field[at].numpy() for field in fields))
            if np.isfinite(points).any()
        ]

    def to_labels(self, skeleton, videos, tracks=None, keep_empty_frames=True):
        keys = zip(self.video_indices.tolist(), self.frame_indices.tolist())
        frames = [
            sio.LabeledFrame(videos[video], frame, self.to_instances(skeleton, at))
            for at, (video, frame) in enumerate(keys)
        ]
        return sio.Labels(frames, videos=list(videos), skeletons=[skeleton])


def poses_in(picture):
    """Returns two places, of which none, one or both have an animal."""
    level = picture.mean()
    poses = np.array([[level, 1.0], [level, 2.0]]) + np.arange(2)[:, None, None]
    poses[round(level) % 3 :] = np.nan
    return poses


class ExportedBottomUpLayer:
    """By this name, the worker knows that it predicts only poses, and prepares its own pictures."""


@attrs.define
class Predictor:
    rate: float
    device: str
    tracker_config: object = None
    skeleton: sio.Skeleton = attrs.Factory(lambda: sio.Skeleton(["head", "tail"]))
    layer = ExportedBottomUpLayer()
    emit_centroid = "instance"

    @classmethod
    def from_model_paths(cls, model_paths, device="cpu"):
        return cls(float(Path(model_paths[0], "best.ckpt").read_text()), device)

    def _needs_gt_instances(self):
        return False

    def _gt_box_fn(self, _labels):
        return None

    def predict_streaming(self, source, **_overrides):
        done, since = 0, None
        for batch in source:
            if since is None:
                wait_while_held()
                since = time.monotonic()
            allocate(len(batch.images))
            done += len(batch.images)
            crawl = 0.2 if Path(sys.prefix, "held_pace").exists() else 0
            time.sleep(max(crawl, since + done / self.rate - time.monotonic()))
            poses = np.array([*map(poses_in, batch.images)])
            scores = np.ones(poses.shape[:3]), np.full(poses.shape[:2], 0.5)
            fields = poses, *scores, batch.frame_indices, batch.video_indices
            yield Outputs(*(torch.from_numpy(np.array(field)) for field in fields))

    def to_labels(self, batches, videos=(), keep_empty_frames=True):
        frames = [x for batch in batches for x in batch.to_labels(self.skeleton, videos)]
        return sio.Labels(frames, videos=list(videos), skeletons=[self.skeleton])

    def predict(self, source, videos=(), progress_callback=None, **_overrides):
        batches, done = [], 0
        for batch in self.predict_streaming(source):
            batches.append(batch)
            done += len(batch.frame_indices)
            if progress_callback is not None:
                progress_callback(done, source.num_frames())
        labels = self.to_labels(batches, videos)
        labels.provenance = {"device": self.device, "system_info": {}}
        return labels


class Tracker:
    """A track ends at each empty frame, so tracking the shards one by one gives other names."""

    # The worker looks for these names. This tracker has no scores.
    get_scores = _scoring_functions = None

    def __init__(self):
        pace = Path(sys.prefix, "tracking_rate")
        self._rate = float(pace.read_text()) if pace.exists() else math.inf
        self._since, self._done = time.monotonic(), 0
        self._open, self._track_objects = [], {}

    @classmethod
    def from_config(cls, **_options):
        print("Started the tracker in process", os.getpid(), flush=True)
        wait_while_held("held_tracking")
        grants = Path(os.environ.get("SLEAP_RTC_MEMORY_GRANTS", "."))
        if Path(sys.prefix, "hungry").exists() and not any(grants.glob("memory-*")):
            signal.raise_signal(signal.SIGKILL)
        return cls()

    def track(self, untracked_instances, frame_idx, image=None):
        self._done += 1
        time.sleep(max(0, self._since + self._done / self._rate - time.monotonic()))
        del self._open[len(untracked_instances) :]
        for order, instance in enumerate(untracked_instances):
            if order == len(self._open):
                count = len(self._track_objects)
                self._track_objects[count] = sio.Track(f"track_{count}")
                self._open.append(self._track_objects[count])
            instance.track = self._open[order]
        return untracked_instances


@contextlib.contextmanager
def _progress_bar():
    """Into a pipe, sleap-nn draws its bar only once, however the prediction ends."""
    counts = {}
    try:
        yield lambda done, total: counts.update(done=done, total=total)
    finally:
        if counts:
            print("Predicting... {done}/{total}".format(**counts), flush=True)


def predict(data_path, model_paths, output_path, frames, batch_size, **options):
    """The plain command, with which tests compare a job. It takes only a video."""
    from sleap_nn import cli
    from sleap_nn.inference import providers, run, tracking

    first, _, last = frames.partition("-")
    wanted = list(range(int(first), int(last) + 1)) if frames else None
    provider = providers.VideoProvider(data_path, batch_size, wanted)
    predictor = Predictor.from_model_paths(model_paths)
    print("Starting inference", file=sys.stderr if options["gui"] else sys.stdout, flush=True)
    with _progress_bar() as bar:
        report = cli._gui_progress_callback() if options["gui"] else bar
        labels = predictor.predict(provider, provider.videos, report)
    if options["tracking"]:
        labels = tracking.apply_tracking(labels, cli._build_tracker_config(options))
    if options["no_empty_frames"]:
        labels.clean(frames=True, skeletons=False)
    run.save_predictions(labels, output_path)


def _end_as_lightning(number, _frame):
    print(f"[rank: 0] Received SIGTERM: {number}", file=sys.stderr)
    sys.exit(0)


def train(config_dir, config_name, overrides, **_others):
    wait_while_held()
    config = yaml.safe_load(Path(config_dir, config_name).read_text())
    given = dict(word.removeprefix("++trainer_config.").split("=", 1) for word in overrides)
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
    plain_handler = signal.signal(signal.SIGTERM, _end_as_lightning)
    print("Epoch 0", flush=True)
    wait_while_held("held_training")
    signal.signal(signal.SIGTERM, plain_handler)
    metrics = {"distance_metrics": {"p50": error}, "voc_metrics": {"oks_voc.mAP": 1 / error}}
    (folder / "metrics.val.0.json").write_text(json.dumps(metrics))
