"""Multiplies predictions into a lab's earlier work, with its videos. Arguments: FILE FOLDER COUNT

Each copy has other poses, and names its video by the path that it had on another computer.
"""

import io
import json
import shutil
import struct
import sys
from pathlib import Path

import av
import h5py
import numpy as np

SIDE = 16


def blank_video(frames: int) -> bytes:
    buffer = io.BytesIO()
    with av.open(buffer, "w", format="mp4") as file:
        stream = file.add_stream("mpeg4", rate=30, width=SIDE, height=SIDE)
        picture = np.zeros((SIDE, SIDE), np.uint8)
        for _ in range(frames):
            file.mux(stream.encode(av.VideoFrame.from_ndarray(picture, format="gray")))
        file.mux(stream.encode())
    return buffer.getvalue()


source, folder, count = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
with h5py.File(source) as model:
    frames, points = len(model["frames"]), model["pred_points"][:]
video = blank_video(frames)
for name in "videos", "poses":
    (folder / name).mkdir(parents=True)
for number in range(count):
    # Readers skip this last box, which tells the videos apart.
    (folder / f"videos/cage{number}.mp4").write_bytes(
        video + struct.pack(">I4sI", 12, b"free", number)
    )
    stored = f"D:/rig/cage{number}.mp4"
    entry = {"filename": stored, "backend": {"filename": stored, "shape": [frames, SIDE, SIDE, 1]}}
    points["x"] = (points["x"] + 1).astype(np.float32)
    with h5py.File(shutil.copy(source, folder / f"poses/cage{number}.slp"), "r+") as file:
        file["pred_points"][:] = points
        del file["videos_json"]
        file["videos_json"] = [np.bytes_(json.dumps(entry))]
