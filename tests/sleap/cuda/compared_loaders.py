"""Trains with the real sleap-nn under several conditions, and prints what each training was fed.

Arguments: FOLDER CONDITION...

Each training is a fork, which saves the imports.
"""

import gc
import hashlib
import json
import multiprocessing
import os
import signal
import socket
import sys
from pathlib import Path
from unittest import mock

gc.disable()
os.environ.update(PYTORCH_NVML_BASED_CUDA_CHECK="1", OMP_NUM_THREADS="1")

import av
import numpy as np
import psutil
import sleap_io as sio
import sleap_nn.train  # noqa: F401
import torch
import torch._dynamo
from lightning.pytorch import Callback, Trainer
from sleap_rtc_worker.programs import sleap_nn_entry, sleap_rtc_rank
from sleap_rtc_worker.shortcuts import loader_processes, numbered_batches

FORK = multiprocessing.get_context("fork")
FRAMES = 14
CONFIG = """
data_config:
  train_labels_path: [labels.slp]
  validation_fraction: 0.3
  preprocessing: { scale: 0.25 }
  use_augmentations_train: true
  augmentation_config: { geometric: { rotation_min: -180, rotation_max: 180, affine_p: 1 } }
model_config:
  backbone_config: { unet: { filters: 2, max_stride: 4, output_stride: 2 } }
  head_configs: { bottomup: { confmaps: { output_stride: 2 }, pafs: { output_stride: 2 } } }
trainer_config:
  seed: 1
  max_epochs: 2
  min_train_steps_per_epoch: 6
  train_steps_per_epoch: 6
  train_data_loader: { batch_size: 2, shuffle: true }
  val_data_loader: { batch_size: 2 }
  save_ckpt: true
  run_name: model
  enable_progress_bar: false
"""


def write_labels():
    """All frames have one pose, so two samples have the same points only if augmented alike."""
    with av.open("video.mp4", "w") as file:
        stream = file.add_stream("libx264", 30, width=256, height=256, options={"g": "2"})
        for picture in np.random.default_rng(0).integers(0, 255, (FRAMES, 256, 256, 3), np.uint8):
            file.mux(stream.encode(av.VideoFrame.from_ndarray(picture)))
        file.mux(stream.encode())
    video = sio.load_video("video.mp4")
    skeleton = sio.Skeleton(["head", "tail"], [("head", "tail")])
    points = np.array([[110.0, 120], [140, 150]])
    frames = [
        sio.LabeledFrame(video, number, [sio.Instance.from_numpy(points, skeleton)])
        for number in range(FRAMES)
    ]
    sio.Labels(frames).save("labels.slp")
    video.close()


def digest(*tensors):
    return hashlib.sha256(b"".join(one.cpu().numpy().tobytes() for one in tensors)).hexdigest()[:12]


def whole(batch):
    return digest(*filter(torch.is_tensor, batch.values()))


class Recorder(Callback):
    def __init__(self, at_step):
        self.at_step = at_step
        self.found = {"batches": [], "frames": [], "poses": [], "validation": []}

    def on_train_batch_start(self, trainer, _module, batch, _index):
        self.found["batches"].append(whole(batch))
        self.found["frames"] += batch["frame_idx"].tolist()
        self.found["poses"] += map(digest, batch["instances"])
        self.found.setdefault("loaders", [one.pid for one in psutil.Process().children()])
        self.at_step(trainer.global_step, self.found["loaders"])

    def on_validation_batch_start(self, _trainer, _module, batch, _index):
        self.found["validation"] = sorted({*self.found["validation"], whole(batch)})


def run(name, limits, overrides, variables, at_step):
    """Ends with the fit, because the evaluation does not depend on the loaders."""
    folder = Path(name)
    for part in "live", "checkpoints":
        (folder / part).mkdir(parents=True)
    log = os.open(folder / "log", os.O_WRONLY | os.O_CREAT)
    for stream in 1, 2:
        os.dup2(log, stream)
    os.environ.update(
        SLEAP_RTC_LOADERS=limits,
        SLEAP_RTC_STOP_REQUEST=f"{name}/stop",
        SLEAP_RTC_LIVE=f"{name}/live",
        **variables,
    )
    recorder = Recorder(at_step)
    plain_fit = Trainer.fit

    def fit(trainer, model, *args, **options):
        trainer.callbacks.append(recorder)
        try:
            plain_fit(trainer, model, *args, **options)
        finally:
            recorder.found["weights"] = digest(*model.state_dict().values())
            (folder / "found").write_text(json.dumps(recorder.found))

    args = ["train", "--config", "config.yaml", f"++trainer_config.ckpt_dir={name}", *overrides]
    with (
        mock.patch.object(Trainer, "fit", fit),
        mock.patch("sleap_rtc_worker.hooks.live_progress.count_evaluation", sys.exit),
    ):
        (sleap_rtc_rank if "LOCAL_RANK" in variables else sleap_nn_entry).main(*args)


def start(name, *overrides, limits="4,1000000000", at_step=lambda *_: None, **variables):
    process = FORK.Process(target=run, args=(name, limits, overrides, variables, at_step))
    process.start()
    return name, process


def finish(name, process):
    process.join()
    log = Path(name, "log").read_text()
    if not Path(name, "found").exists():
        sys.exit(log)
    found = json.loads(Path(name, "found").read_text())
    return name, {
        **found,
        "status": process.exitcode,
        "loaders": len(found["loaders"]),
        "survivors": sum(map(psutil.pid_exists, found["loaders"])),
        "live": sorted(os.listdir(f"{name}/live")),
        "saved": [path.read_text() for path in Path(name).glob("*/training_config.yaml")],
        "log": log,
    }


def result(*args, **options):
    return [finish(*start(*args, **options))]


def kill_one_by_one(step, loaders):
    if step in (0, 3, 6):
        os.kill(loaders[step // 3], signal.SIGKILL)


def shut_down(step, loaders):
    """Signals all processes, as a stop and then a shutdown do."""
    if number := {2: signal.SIGINT, 7: signal.SIGTERM}.get(step):
        for pid in (*loaders, os.getpid()):
            os.kill(pid, number)


def with_checkpoints(name, source):
    return {
        "SLEAP_RTC_CHECKPOINTS": f"{name}/checkpoints",
        "SLEAP_RTC_RESUME": f"{source}/checkpoints",
    }


def on_two_ranks():
    """The imitated device is only one, so these train on the CPU."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = str(server.getsockname()[1])
    devices = ["++trainer_config.trainer_devices=2", ON_CPU]
    group = {"MASTER_ADDR": "127.0.0.1", "MASTER_PORT": port, "GLOO_SOCKET_IFNAME": "lo"}
    with mock.patch.object(loader_processes, "is_on_gpu", lambda _trainer: True):
        ranks = [
            start(f"rank{rank}", *devices, LOCAL_RANK=rank, CUDA_VISIBLE_DEVICES="", **group)
            for rank in "01"
        ]
    return [finish(*rank) for rank in ranks]


def with_unseeded_loaders():
    with mock.patch.object(numbered_batches, "derive_seeds", lambda *_: list(os.urandom(4))):
        return result("planted")


PREVIEWS = "++trainer_config.visualize_preds_during_training=true"
OWN_LOADER = "++trainer_config.train_data_loader.num_workers=1"
ON_CPU = "++trainer_config.trainer_accelerator=cpu"
CACHED = {"SLEAP_RTC_FRAME_CACHE": "1000000000"}
CONDITIONS = {
    "plain": lambda: result("plain", SLEAP_RTC_SHORTCUTS_OFF="loader_processes", **CACHED),
    "pooled": lambda: result("pooled", PREVIEWS),
    "killed": lambda: result("killed", at_step=kill_one_by_one, **CACHED),
    "lost": lambda: result("lost", at_step=shut_down, **with_checkpoints("lost", "lost")),
    "moved": lambda: result("moved", limits="1,1000000000", **with_checkpoints("moved", "lost")),
    "cramped": lambda: result("cramped", limits="4,0"),
    "own": lambda: result("own", OWN_LOADER, **CACHED),
    "cpu": lambda: result("cpu", ON_CPU, **CACHED),
    "planted": with_unseeded_loaders,
    "ranks": on_two_ranks,
}

os.chdir(sys.argv[1])
Path("config.yaml").write_text(CONFIG)
write_labels()
print(json.dumps(dict(one for name in sys.argv[2:] for one in CONDITIONS[name]())))
