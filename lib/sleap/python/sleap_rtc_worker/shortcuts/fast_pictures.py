"""Stacks, resizes and crops pictures with fewer copies than sleap-nn, and with the same pixels.

sleap-nn's own functions still compute every new pixel. They only get their input with interleaved
channels, which PyTorch resizes several times as fast.
"""

from collections.abc import Callable, Sequence
from typing import Any

import cv2
import numpy as np
import torch

# PyTorch takes as long to resize one channel as so many.
LANES = 4


def stack_into(batch: Any, pictures: Sequence[Any]) -> None:
    """Copies RGB pictures, or only their red channel. NumPy is slow on OpenCV's reversed views."""
    for target, picture in zip(batch, pictures):
        is_reversed = picture.strides[-1] < 0
        stored = picture[..., ::-1] if is_reversed else picture
        if target.shape[-1] == 1:
            cv2.extractChannel(stored, 2 if is_reversed else 0, target[..., 0])
        elif is_reversed:
            cv2.cvtColor(stored, cv2.COLOR_BGR2RGB, target)
        else:
            target[:] = stored


def planes_of(frame: Any) -> Sequence[Any]:
    pixels = frame.numpy()
    planes: Sequence[Any] = (
        pixels if pixels.strides[-1] == 1 else cv2.split(pixels.transpose(1, 2, 0))
    )
    return planes


def resized_planes(frames: Any, resize: "Callable[[Any], Any] | None") -> list[Sequence[Any]]:
    """Returns the channels of each frame. Grey frames are resized as the channels of one picture."""
    if resize is None:
        return [planes_of(frame) for frame in frames]
    if frames.shape[1] > 1:
        return [planes_of(resize(frame)[0]) for frame in frames.split(1)]
    planes: list[Any] = []
    for group in frames.split(LANES):
        merged = np.atleast_3d(cv2.merge(list(group.numpy()[:, 0])))
        planes.extend(planes_of(resize(torch.from_numpy(merged)[None].permute(0, 3, 1, 2))[0]))
    return [[plane] for plane in planes]


def padded_like(layout: Any, frames: list[Sequence[Any]]) -> Any:
    """Returns the frames' channels in a tensor with that shape and strides. One channel may fill three."""
    batch = torch.empty_strided(*layout, dtype=torch.uint8)
    pixels, (height, width) = batch.numpy(), frames[0][0].shape
    pixels[..., height:, :] = pixels[..., width:] = 0
    for target, planes in zip(pixels, frames):
        for channel in range(target.shape[-3]):
            target[..., channel, :height, :width] = planes[channel % len(planes)]
    return batch


def cut_crops(frames: Any, boxes: Any, owners: Any, crop_size: tuple[int, int]) -> Any:
    """Returns what `crop_bboxes` does, without padding the whole frames first."""
    (height, width), (channels, rows, columns) = crop_size, frames.shape[1:]
    pixels, corners = frames.numpy(), boxes.cpu().numpy()[:, 0]
    half = np.array([width // 2, height // 2])
    # sleap-nn truncates the centre, which differs from the corner where that is negative.
    corners = (corners + half.astype(corners.dtype)).astype(np.int64) - half
    crops = np.zeros((len(corners), channels, height, width), pixels.dtype)
    for crop, owner, (x, y) in zip(crops, owners.tolist(), corners.tolist()):
        left, top, right, bottom = (
            max(x, 0),
            max(y, 0),
            min(x + width, columns),
            min(y + height, rows),
        )
        if left < right and top < bottom:
            crop[:, top - y : bottom - y, left - x : right - x] = pixels[
                owner, :, top:bottom, left:right
            ]
    # sleap-nn's crops are channels-last if that needs no copy.
    strides = (channels * height * width, 1 if channels == 1 else height * width, width, 1)
    return torch.from_numpy(crops).as_strided(crops.shape, strides)
