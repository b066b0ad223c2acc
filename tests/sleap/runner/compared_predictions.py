"""Makes small videos and models, and predicts with the worker's loop and with `sleap-nn predict`.

The networks are real but untrained, so they find animals anywhere, also at the picture's edge.
"""

import contextlib
import functools
import hashlib
import io
import os
import re
import threading
from pathlib import Path
from unittest import mock

import av
import cv2
import h5py
import lightning
import numpy as np
import sleap_io as sio
import torch
from loguru import logger
from loop_order import run_loop
from omegaconf import OmegaConf
from sleap_nn.cli import cli
from sleap_nn.inference.layers.backends.torch_backend import TorchBackend
from sleap_nn.training.lightning_modules import LightningModel
from sleap_nn.training.model_trainer import ModelTrainer

RANDOM = np.random.default_rng(1)
PAIR = ("centroid", "centered_instance")
WITHOUT_POSES = {
    "bbox_centernet": ("center", "size", "offset"),
    "bottomup_segmentation": ("segmentation", "center", "offsets"),
    "embedding": ("embedding",),
}


def pictures(count, height, width, channels):
    coarse = RANDOM.integers(0, 256, (count, 5, 5, channels), np.uint8)
    return np.stack([np.atleast_3d(cv2.resize(one, (width, height))) for one in coarse])


@functools.cache
def video(channels, height=45, width=59, count=27, black=0):
    path = f"{channels}-{height}-{width}-{count}-{black}.mkv"
    frames = pictures(count, height, width, channels).repeat(3 // channels, -1)
    frames[:black] = 0
    with av.open(path, "w") as file:
        stream = file.add_stream("ffv1", 30, width=width, height=height, pix_fmt="bgr0")
        for one in frames:
            file.mux(stream.encode(av.VideoFrame.from_ndarray(one, "rgb24")))
        file.mux(stream.encode())
    return path


def labels(name, *paths, animals=2):
    skeleton, tracks = sio.Skeleton(list("abc")), [sio.Track("one"), sio.Track("two")]
    skeleton.add_edges([("a", "b"), ("b", "c")])

    def poses():
        return [
            sio.Instance.from_numpy(RANDOM.uniform(5, 20, (3, 2)), skeleton, one)
            for one in tracks[:animals]
        ]

    sio.Labels(
        [
            sio.LabeledFrame(one, at, poses())
            for one in map(sio.load_video, paths)
            for at in range(18)
        ]
    ).save(name)
    return name


@functools.cache
def model(head, channels, scale):
    maps = {"sigma": 2.5, "output_stride": 4}
    others = {
        "bottomup": {"pafs": maps},
        "multi_class_bottomup": {"class_maps": maps},
        "multi_class_topdown": {"class_vectors": {"output_stride": 8}},
    }
    heads = {"confmaps": maps, **others.get(head, {})}
    if head in WITHOUT_POSES:
        heads = {name: {"output_stride": 4} for name in WITHOUT_POSES[head]}
    trained_on = labels("train.slp", video(channels), animals=1 + (head != "single_instance"))
    colour = {"ensure_rgb": channels == 3, "ensure_grayscale": channels == 1}
    config = ModelTrainer.get_model_trainer_from_config(
        OmegaConf.create(
            {
                "data_config": {
                    "train_labels_path": [trained_on],
                    "identity": {"track_names_are_global": True},
                    "preprocessing": {**colour, "scale": scale, "crop_size": 32},
                },
                "model_config": {
                    "backbone_config": {
                        "unet": {"filters": 4, "max_stride": 8, "output_stride": 4}
                    },
                    "head_configs": {head: heads},
                },
            }
        )
    ).config
    weights = LightningModel.get_lightning_model_from_config(config).state_dict()
    torch.manual_seed(1)
    for tensor in weights.values():
        tensor.copy_(
            torch.rand(tensor.shape).sub(0.3) * 5 / tensor[0].numel() if tensor.ndim > 1 else 0
        )
    (folder := Path(f"{head}-{channels}-{scale}")).mkdir()
    OmegaConf.save(config, folder / "training_config.yaml")
    torch.save(
        {"state_dict": weights, "pytorch-lightning_version": lightning.__version__},
        folder / "best.ckpt",
    )
    return str(folder)


def run_sleap_nn(args):
    with contextlib.suppress(SystemExit):
        cli(["predict", *args], standalone_mode=False)


def contents(path):
    """Returns all that a file has, except for times."""
    found = {}

    def add(name, item):
        if isinstance(item, h5py.Dataset) and name != "provenance_json":
            found[name] = repr(np.asarray(item[()]).tolist())

    with h5py.File(path) as file:
        file.visititems(add)
        found["format"] = file["metadata"].attrs["format_id"]
    saved = sio.load_slp(path)
    ignored = re.compile(r"timestamp|seconds|^(source_file|filename|shards|input_prov|network)")
    provenance = {name: x for name, x in saved.provenance.items() if not ignored.search(name)}
    # The loop names the method that sleap-nn 0.4 calls `auto`. The points show whether it is the same.
    provenance.get("inference_config", {}).pop("integral_refinement", None)
    return {**found, **provenance, "skeletons": repr(saved.skeletons)}


def predict(args, off="", fails_after=None, run=run_loop, **fields):
    inputs, plain_call = [], TorchBackend.__call__

    def call(backend, batch):
        if len(inputs) == fails_after:
            raise torch.OutOfMemoryError("CUDA out of memory")
        digest = hashlib.sha256(batch.cpu().numpy().tobytes()).hexdigest()
        inputs.append((batch.shape, batch.dtype, digest, threading.get_ident()))
        return plain_call(backend, batch)

    os.environ.update(SLEAP_RTC_SHORTCUTS_OFF=off)
    Path("out.slp").unlink(missing_ok=True)
    with (
        mock.patch.object(TorchBackend, "__call__", call),
        contextlib.redirect_stdout(log := io.StringIO()),
        contextlib.redirect_stderr(log),
    ):
        run(["-o", "./out.slp", "--device", "cpu", "--peak_threshold", "0", *args], **fields)
    return {"inputs": inputs, **contents("out.slp")}, log.getvalue()


def differences(expected, found):
    return sorted(name for name in {*expected, *found} if expected.get(name) != found.get(name))


def arguments(heads, channels, scale, path, *options):
    models = [word for head in heads for word in ("--model_paths", model(head, channels, scale))]
    return ["--data_path", path, *models, "--min_line_scores", "-9", *options]


def compare(*case):
    expected, _ = predict(arguments(*case), run=run_sleap_nn)
    assert expected["instances"] != "[]", case
    found, log = predict(arguments(*case))
    # Several decoders give their batches in any order.
    expected["inputs"].sort()
    found["inputs"].sort()
    return {
        "differences": differences(expected, found),
        "is_fed": "Preparing frames on the GPU" in log,
        "is_streamed": "the frames in blocks" in log,
        "notices": [line for line in log.splitlines() if line.startswith("[shortcut_off]")],
    }


def planted(module, name, spoil, heads, *options):
    plain = getattr(module, name)
    with mock.patch.object(
        module, name, functools.wraps(plain)(lambda *a, **k: spoil(plain(*a, **k), *a))
    ):
        return compare(heads, 3, 1.0, video(3), *options)


def start_in(folder):
    os.chdir(folder)
    logger.remove()
    torch.set_num_threads(1)
