"""Replaces the work of a GPU, which is the network and the peak finding, with a timed wait.

The rest of sleap-nn runs unchanged. The answers are the poses of the frame whose number the picture
shows. Their scores hold a checksum of the input's pixels and strides, so a changed input changes
the results. The CPU time of launching kernels is not simulated.

Each batch is reported to the local UDP port in the file `gpu_port`, since a job in its sandbox
cannot write to the benchmark's files.
"""

import json
import socket
import threading
import time
import zlib
from pathlib import Path
from typing import Any

import numpy as np
import torch
from gpu_scene import BITS, EDGES, MISSES, MODELS, PAF_STRIDE, SIZE, mask_of, true_poses

# A frame takes 8 ms. A top-down pair divides that between the frame and its two crops.
IMAGE_MS = {"centroid": 2, "centered_instance": 3, "bottomup": 8, "single_instance": 8}
JITTER_PIXELS = 0.3


def checksum_of(image: Any, strides: tuple[int, ...]) -> int:
    """Sums the rows and the columns first, which is several times faster than hashing them."""
    pixels = image.numpy()
    in_memory_order = pixels.transpose(np.argsort(pixels.strides)[::-1])
    rows = np.ascontiguousarray(in_memory_order).reshape(-1, image.shape[-1]).view(np.uint64)
    layout = repr((image.shape, strides, image.dtype)).encode()
    return zlib.crc32(rows.sum(0).tobytes() + rows.sum(1).tobytes() + layout)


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
    """Runs one batch at a time."""

    def __init__(self) -> None:
        self.poses = true_poses()
        self.jitter = np.random.default_rng(1).normal(0, JITTER_PIXELS, self.poses.shape)
        self.poses += self.jitter
        self.poses[mask_of(MISSES)] = np.nan
        self.port = int(Path(__file__).with_name("gpu_port").read_text())
        self.free_at = 0.0
        self.lock = threading.Lock()

    def answer(self, head: str, images: Any, numbers: list[int]) -> dict[str, Any]:
        """In place of confidence maps, returns x, y and score by image, part and animal."""
        checksums = np.array([checksum_of(image, images.stride()) for image in images])
        points = self.poses[numbers]
        if head == "centroid":
            points = points[:, :, :1]
        elif head == "centered_instance":
            # A crop shows no number, so its animal always faces the same way.
            pose = self.poses[0, 0] - self.poses[0, 0, 0] + images.shape[-1] / 2
            points = pose + self.jitter[checksums % len(self.jitter), :1]
        scores = (0.75 + checksums % 2**22 / 2**24)[:, None, None, None] * np.isfinite(
            points[..., :1]
        )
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

    def run(self, head: str, batch: Any) -> dict[str, Any]:
        cpu_start = time.thread_time()
        with self.lock:
            start = max(time.time(), self.free_at)
            end = self.free_at = start + len(batch) * IMAGE_MS[head] / 1000
        images = batch[:, 0] if batch.ndim == 5 else batch
        numbers = [] if head == "centered_instance" else [number_of(image) for image in images]
        answer = self.answer(head, images, numbers)
        cpu_ms = 1000 * (time.thread_time() - cpu_start)
        report = {"startMs": 1000 * start, "endMs": 1000 * end, "cpuMs": cpu_ms, "numbers": numbers}
        with socket.socket(type=socket.SOCK_DGRAM) as link:
            link.sendto(json.dumps(report).encode(), ("127.0.0.1", self.port))
        time.sleep(max(0, end - time.time()))
        return answer


def install() -> None:
    from sleap_nn.inference.layers import bottomup, centered_instance, centroid, single_instance
    from sleap_nn.inference.layers.backends.torch_backend import TorchBackend

    gpu = Gpu()
    TorchBackend.__call__ = lambda backend, batch: gpu.run(backend.model.model_type, batch)
    centroid.find_local_peaks = bottomup.find_local_peaks = local_peaks
    centered_instance.find_global_peaks = single_instance.find_global_peaks = global_peaks
