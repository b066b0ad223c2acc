"""Writes recordings of every kind that SLEAP reads, and labels for them.

Each picture is noise of its own, and is not square. So exchanged channels, a flip, a transposition
or a neighbouring frame all change it.
"""

from __future__ import annotations

import json
import struct
import zlib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import av
import cv2
import h5py
import numpy as np
import sleap_io as sio
import tifffile

FRAMES, HEIGHT, WIDTH = 8, 48, 64
SKELETON = sio.Skeleton(["head", "tail"], edges=[("head", "tail")])
# More than sleap-rtc uploads without trying to extract frames.
LARGE_BYTES = 21_000_000
ALL_TYPES = ["uint8", "uint16", "int16", "float32"]
# The pixel types of each kind of source.
KINDS = {
    "mp4": ["uint8"],
    "avi": ["uint8"],
    "png": ["uint8", "uint16"],
    "jpg": ["uint8"],
    "bmp": ["uint8"],
    "tif": ALL_TYPES,
    "stack.tif": ALL_TYPES,
    "h5": ALL_TYPES,
    "channels_first.h5": ["uint8"],
    "seq": ["uint8"],
}
SEQUENCES = ("png", "jpg", "bmp", "tif")
COLOURS = ["grey", "colour", "colour shown as grey"]


@dataclass(frozen=True)
class Source:
    kind: str
    pixel_type: str
    colour: str

    def pictures(self, name: str) -> Any:
        chance = np.random.default_rng(zlib.crc32(name.encode()))
        channels = 1 if self.colour == "grey" else 3
        noise = chance.random((FRAMES, HEIGHT // 8, WIDTH // 8, channels)).repeat(8, 1).repeat(8, 2)
        if self.pixel_type == "float32":
            return noise.astype(np.float32)
        return (noise * np.iinfo(self.pixel_type).max).astype(self.pixel_type)

    def write(
        self, folder: Path, name: str, is_large: bool = False, may_transpose: bool = True
    ) -> Any:
        """Writes the recording, and returns it as a video of sleap-io."""
        is_transposed = may_transpose and self.kind == "channels_first.h5"
        pictures = self.pictures(name)
        paths = [folder / f"{name}.{self.kind}"]
        if self.kind in SEQUENCES:
            paths = [folder / name / f"{frame}.{self.kind}" for frame in range(FRAMES)]
        paths[0].parent.mkdir(parents=True, exist_ok=True)
        write_files(paths, pictures.transpose(0, 3, 2, 1) if is_transposed else pictures)
        if is_large:
            enlarge(paths[0])
        options = {"input_format": "channels_first"} if is_transposed else {}
        files = [str(path) for path in paths] if len(paths) > 1 else str(paths[0])
        return sio.Video.from_filename(files, grayscale=self.colour != "colour", **options)


def write_files(paths: list[Path], pictures: Any) -> None:
    path = paths[0]
    # OpenCV and Norpix store blue first.
    reversed_channels = np.ascontiguousarray(pictures[..., ::-1])
    if len(paths) > 1:
        for one, picture in zip(paths, reversed_channels, strict=True):
            cv2.imwrite(str(one), picture)
    elif path.suffix == ".tif":
        with tifffile.TiffWriter(path) as stack:
            for picture in pictures:
                stack.write(picture.squeeze())
    elif path.suffix == ".h5":
        with h5py.File(path, "w") as file:
            file["frames"] = pictures
    elif path.suffix == ".seq":
        write_norpix(path, reversed_channels)
    else:
        with av.open(str(path), "w") as video:
            codec = "libx264" if path.suffix == ".mp4" else "mpeg4"
            stream: Any = video.add_stream(codec, rate=30, width=WIDTH, height=HEIGHT)
            for picture in np.broadcast_to(pictures, (FRAMES, HEIGHT, WIDTH, 3)):
                frame = av.VideoFrame.from_ndarray(np.ascontiguousarray(picture), format="rgb24")
                video.mux(stream.encode(frame))
            video.mux(stream.encode())


def write_norpix(path: Path, pictures: Any) -> None:
    """Each uncompressed picture is followed by a time stamp of eight bytes."""
    size, channels = pictures[0].nbytes, pictures.shape[-1]
    header = bytearray(1024)
    struct.pack_into("<I", header, 0, 0xFEED)
    struct.pack_into("<iI", header, 28, 5, len(header))
    layout = (WIDTH, HEIGHT, 8 * channels, 8, size, 100 if channels == 1 else 200, FRAMES, 0)
    struct.pack_into("<9Id", header, 548, *layout, size + 8, 30.0)
    stamped = (
        one.tobytes() + struct.pack("<IHH", 1, 33 * at, 0) for at, one in enumerate(pictures)
    )
    path.write_bytes(header + b"".join(stamped))


def enlarge(path: Path) -> None:
    """Appends bytes that no reader takes for a picture. For an MP4 file, they are an empty box."""
    with path.open("ab") as file:
        file.write(LARGE_BYTES.to_bytes(4, "big") + b"free")
        file.truncate(file.tell() + LARGE_BYTES - 8)


def label(videos: list[Any], frames: list[int], animals: int = 1) -> Any:
    """Returns labels in which no two poses of a video are alike."""
    labels = sio.Labels(videos=videos, skeletons=[SKELETON])
    for number, video in enumerate(videos):
        for frame in frames:
            head = np.array([12.0 + 3 * frame, 10 + 2 * number])
            poses = [np.array([head, head + (14, 5)]) + (0, 22 * one) for one in range(animals)]
            instances = [sio.Instance.from_numpy(pose, SKELETON) for pose in poses]
            labels.append(sio.LabeledFrame(video, frame, instances))
    return labels


def save(labels: Any, path: Path) -> None:
    """Saves labels with external videos. sleap-io omits the `backend` of a .seq video."""
    labels.save(str(path), embed=False, verbose=False)
    with h5py.File(path, "a") as file:
        entries = [json.loads(text) for text in file.pop("videos_json")]
        for entry, video in zip(entries, labels.videos, strict=True):
            facts = {"shape": video.shape, "grayscale": video.grayscale}
            entry.setdefault("backend", {"filename": entry["filename"], **facts})
        file["videos_json"] = np.array([json.dumps(entry).encode() for entry in entries])
