"""Gives a CUDA device its frames as bytes. sleap-nn's layers then resize and crop them there."""

from typing import Any

import attrs
import cv2
import torch


def stack_pinned(pictures: list[Any], is_grey: bool) -> Any:
    """Does the work of `stack_plainly` for RGB pictures, in memory that the GPU can read directly.

    NumPy is several times slower on OpenCV's pictures, which are reversed views.
    """
    shape = (len(pictures), *pictures[0].shape[:2], 1 if is_grey else 3)
    batch = torch.empty(shape, dtype=torch.uint8, pin_memory=True)
    for target, picture in zip(batch.numpy(), pictures):
        is_reversed = picture.strides[-1] < 0
        stored = picture[..., ::-1] if is_reversed else picture
        if is_grey:
            cv2.extractChannel(stored, 2 if is_reversed else 0, target[..., 0])
        elif is_reversed:
            cv2.cvtColor(stored, cv2.COLOR_BGR2RGB, target)
        else:
            target[:] = stored
    return batch


def upload(batch: Any, device: str) -> Any:
    """Pictures with other types than bytes are rare, and CUDA cannot resize all of them."""
    images = torch.as_tensor(batch.images)
    if images.dtype != torch.uint8:
        return batch
    return attrs.evolve(batch, images=images.to(device, non_blocking=True))
