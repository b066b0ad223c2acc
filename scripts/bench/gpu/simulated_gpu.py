"""Answers in place of the network and the peak finding, on the device of `strict_cuda.py`.

The rest of sleap-nn runs unchanged. The answers are the poses of the frame whose number the picture
shows. That device computes on the CPU, so the time of its operations is counted, to be left out.

Each batch is reported to the local UDP port in the file `gpu_port`, since a job in its sandbox
cannot write to the benchmark's files.
"""

import json
import socket
import threading
import time
from pathlib import Path
from typing import Any

import numpy as np
import strict_cuda
import torch
from gpu_scene import BITS, EDGES, MISSES, MODELS, PAF_STRIDE, SIZE, mask_of, true_poses

JITTER_PIXELS = 0.3


def number_of(image: Any) -> int:
    step = image.shape[-1] // BITS
    return int((image.numpy()[0, 2, step // 2 :: step] > 127) @ (1 << np.arange(BITS)))


def affinity_fields(poses: Any) -> Any:
    """Paints each limb's direction along it."""
    side = SIZE // PAF_STRIDE
    fields = np.zeros((len(poses), len(EDGES), 2, side, side), np.float32)
    start, end = poses[:, :, EDGES[:, 0]], poses[:, :, EDGES[:, 1]]
    frame, _, edge = found = np.nonzero(np.isfinite(start + end).all(-1))
    start, limb = start[found], (end - start)[found]
    line = start[:, None] + limb[:, None] * np.linspace(0, 1, 10)[:, None]
    x, y = (line / PAF_STRIDE).round().astype(int).transpose(2, 0, 1)
    direction = limb / np.linalg.norm(limb, axis=-1, keepdims=True)
    fields[frame[:, None], edge[:, None], :, y, x] = direction[:, None]
    return torch.from_numpy(fields).flatten(1, 2)


def global_peaks(answer: Any, **_options: Any) -> tuple[Any, ...]:
    return answer[:, :, 0, :2].clone(), answer[:, :, 0, 2].clone()


def local_peaks(answer: Any, **_options: Any) -> tuple[Any, ...]:
    frame, part, animal = torch.where(answer[..., 0].isfinite())
    found = answer[frame, part, animal]
    return found[:, :2], found[:, 2], frame.int(), part.int()


class Gpu:
    def __init__(self) -> None:
        self.poses = true_poses()
        self.poses += np.random.default_rng(1).normal(0, JITTER_PIXELS, self.poses.shape)
        self.poses[mask_of(MISSES)] = np.nan
        self.port = int(Path(__file__).with_name("gpu_port").read_text())
        # Since the last report: the device's operations and their CPU time, and the driving thread's clock.
        self.operations, self.device_s, self.reported_s = 0, 0.0, 0.0

    def answer(self, head: str, images: Any, numbers: list[int]) -> dict[str, Any]:
        """In place of confidence maps, returns x, y and score by image, part and animal."""
        points = self.poses[numbers]
        if head == "centroid":
            points = points[:, :, :1]
        elif head == "centered_instance":
            # A crop shows no number, so its animal always faces the same way.
            pose = self.poses[0, 0] - self.poses[0, 0, 0] + images.shape[-1] / 2
            points = np.tile(pose, (len(images), 1, 1, 1))
        scores = 0.9 * np.isfinite(points[..., :1])
        peaks = np.concatenate(
            [points * MODELS[head].scale / MODELS[head].output_stride, scores], -1
        )
        maps = torch.from_numpy(peaks.swapaxes(1, 2).astype(np.float32))
        if head != "bottomup":
            return {"output": maps}
        return {
            "MultiInstanceConfmapsHead": maps,
            "PartAffinityFieldsHead": affinity_fields(points),
        }

    def run(self, head: str, batch: Any) -> Any:
        start_s = time.thread_time()
        with torch._C.DisableTorchFunction():
            images = batch[:, 0] if batch.ndim == 5 else batch
            numbers = [] if head == "centered_instance" else [number_of(one) for one in images]
            answer = strict_cuda.placed(self.answer(head, images, numbers))
        now_s = time.thread_time()
        self.device_s += now_s - start_s
        report = {
            "atMs": 1000 * time.time(),
            "deviceMs": 1000 * self.device_s,
            "drivingMs": 1000 * (now_s - self.reported_s - self.device_s),
            "operations": self.operations,
            "numbers": numbers,
        }
        with socket.socket(type=socket.SOCK_DGRAM) as link:
            link.sendto(json.dumps(report).encode(), ("127.0.0.1", self.port))
        self.operations, self.device_s, self.reported_s = 0, 0.0, time.thread_time()
        return answer

    def count_operations(self) -> None:
        """Also counts the imitation's checks of the driving thread's other calls as the device's time."""
        strict = strict_cuda.StrictMode.__torch_function__

        def counted(
            mode: Any, function: Any, types: Any, args: Any = (), options: Any = None
        ) -> Any:
            name, options = getattr(function, "__name__", ""), options or {}
            may_move = name in ("to", "cuda", "type_as") or bool(
                {"device", "pin_memory"} & {*options}
            )
            is_driving = threading.current_thread() is threading.main_thread()
            if not may_move and not (is_driving and strict_cuda.state.context):
                return function(*args, **options)
            if not is_driving:
                return strict(mode, function, types, args, options)
            start_s = time.thread_time()
            if not may_move and not any(
                map(strict_cuda.is_on_device, strict_cuda.tensors_in(args))
            ):
                self.device_s += time.thread_time() - start_s
                return function(*args, **options)
            result = strict(mode, function, types, args, options)
            self.operations += name != "__get__"
            self.device_s += time.thread_time() - start_s
            return result

        strict_cuda.StrictMode.__torch_function__ = counted


def resize_coarsely(image: Any, scale: float) -> Any:
    """Interpolating on the imitated device would take longer than all the rest."""
    step = round(1 / scale)
    return image[..., ::step, ::step]


def install() -> None:
    from sleap_nn.data import resizing
    from sleap_nn.inference.layers import bottomup, centered_instance, centroid, single_instance
    from sleap_nn.inference.layers.backends.torch_backend import TorchBackend

    gpu = Gpu()
    gpu.count_operations()
    plain_resize = resizing.resize_image
    resizing.resize_image = lambda image, scale: (
        resize_coarsely if image.is_cuda else plain_resize
    )(image, scale)
    TorchBackend.__call__ = lambda backend, batch: gpu.run(backend.model.model_type, batch)
    centroid.find_local_peaks = bottomup.find_local_peaks = local_peaks
    centered_instance.find_global_peaks = single_instance.find_global_peaks = global_peaks
