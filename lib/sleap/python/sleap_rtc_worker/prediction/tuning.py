"""Sets the precision and the memory layout in which a model's networks run on CUDA."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

import torch

from ..shortcuts.pose_layers import is_pose_layer
from ..upstream.availability import is_on

# The first generation of NVIDIA's cards whose tensor cores take that precision, as TF32 for fp32.
# They need channels-last tensors, so cuDNN otherwise converts those of every layer.
TENSOR_CORES_FROM = {"fp32": 8, "fp16": 7}


class Network(NamedTuple):
    memory_format: str
    precision: str
    # Whether it takes the frames as bytes on the device, and resizes and crops them there.
    prepares_frames: bool


def backends_of(layer: Any) -> Iterator[Any]:
    """Yields those of sleap-nn's layer, and of the layers within it. An exported model has none."""
    if type(backend := getattr(layer, "backend", None)).__name__ == "TorchBackend":
        yield backend
    for name in ("inner", "centroid_layer", "centered_instance_layer"):
        if (part := getattr(layer, name, None)) is not None:
            yield from backends_of(part)


def tune_network(predictor: Any, precision: str) -> Network | None:
    """Returns None for one that does not run in PyTorch on CUDA, and leaves it unchanged."""
    device, backends = predictor.device, list(backends_of(predictor.layer))
    if not device.startswith("cuda") or not backends:
        return None
    is_fed = is_pose_layer(predictor.layer) and is_on("fast_feeding")
    generation = 0 if torch.version.hip else torch.cuda.get_device_properties(device).major
    is_interleaved = is_fed and generation >= TENSOR_CORES_FROM[precision]
    for backend in backends:
        backend.use_fp16 = precision == "fp16"
        if is_interleaved:
            backend.model.to(memory_format=torch.channels_last)
    return Network("channels_last" if is_interleaved else "contiguous", precision, is_fed)
