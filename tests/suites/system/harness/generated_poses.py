"""Replaces the network of the real sleap-nn with generated poses. A `.pth` file imports this.

A model's best.ckpt holds the JSON that `generated_poses.ts` describes. Everything after the network
is sleap-nn's own. The poses depend only on the frame's index, so all runs and shards get the same.
"""

import importlib.abc
import importlib.util
import json
import sys
import time
from pathlib import Path

PREDICTOR = "sleap_nn.inference.predictor"
LAST_FRAME_LINE = "The last frame was predicted at"


def poses_of(frame, model):
    """Animals circle, and cross. Points are lost, and at times an animal, or one more appears."""
    import numpy as np

    random, parts = np.random.default_rng(frame), model["parts"]
    animals = model.get("animals", 2)
    periods = [(90, -140)[at % 2] * (1 + at // 2 / 4) for at in range(animals)] + [900]
    count = len(periods)
    angles = (frame / np.array(periods) + np.arange(count))[:, None]
    centers = 500 + 300 * np.stack([np.cos(angles), np.sin(angles)], axis=-1)
    body = np.stack([np.linspace(-40, 40, parts), 25 * np.cos(np.arange(parts))], axis=-1)
    points = centers + body + random.normal(0, 0.5, (count, parts, 2))
    points[random.random((count, parts)) < 0.03] = np.nan
    if model["is_patchy"]:
        is_shown = [frame % 50 < 42, frame % 37 < 35, frame % 45 == 0]
        points[~(np.array(is_shown) & (frame % 450 > 330))] = np.nan
    else:
        points[-1] = np.nan
    return points, random.uniform(0.3, 1, (count, parts))


class ExportedBottomUpLayer:
    """Like that layer, it gives only poses, and prepares its pictures itself."""

    def __init__(self, model):
        self.model, self.frames, self.since = model, 0, None
        self.class_names = list("abc") if model.get("has_classes") else None

    def predict(self, images):
        from sleap_nn.inference.outputs import Outputs

        self.since = self.since or time.monotonic()
        self.frames += len(images)
        time.sleep(max(0, self.since + self.frames / self.model["rate"] - time.monotonic()))
        return Outputs()


def replace_network(module):
    import numpy as np
    import sleap_io as sio
    import torch

    predictor, plain_batches = module.Predictor, module.Predictor._batch_iter

    def load(model_paths, batch_size, device, tracker_config=None, **_options):
        model = json.loads(Path(model_paths[0], "best.ckpt").read_text())
        skeleton = sio.Skeleton([f"part{index}" for index in range(model["parts"])])
        options = {"batch_size": batch_size, "device": device, "tracker_config": tracker_config}
        return predictor(ExportedBottomUpLayer(model), skeleton, model_paths=model_paths, **options)

    def batches(self, *args, **options):
        model = self.layer.model
        for batch in plain_batches(self, *args, **options):
            frames = batch.frame_indices
            poses = zip(*(poses_of(frame, model) for frame in frames.tolist()))
            points, scores = (torch.from_numpy(np.array(each, np.float32)) for each in poses)
            yield module.Outputs(
                pred_keypoints=points,
                pred_peak_values=scores,
                frame_indices=frames,
                video_indices=batch.video_indices,
            )
        if self.layer.since is None:
            return
        rate = round(self.layer.frames / (time.monotonic() - self.layer.since))
        print(LAST_FRAME_LINE, round(time.time() * 1000), "at a rate of", rate, flush=True)

    predictor.from_model_paths, predictor._batch_iter = staticmethod(load), batches


class AfterImport(importlib.abc.MetaPathFinder):
    def find_spec(self, name, _path, _target=None):
        if name != PREDICTOR:
            return None
        sys.meta_path.remove(self)
        spec = importlib.util.find_spec(name)
        plain_run = spec.loader.exec_module
        spec.loader.exec_module = lambda module: (plain_run(module), replace_network(module))
        return spec


sys.meta_path.insert(0, AfterImport())
