"""Tracks generated poses with sleap-nn or the worker's loop. Arguments: FOLDER CASES

CASES is a JSON list of a number of body parts and a command line. Prints a JSON list with the digest
of each result, or null where sleap-nn has failed.
"""

import contextlib
import hashlib
import io
import json
import os
import sys
from typing import Any

import numpy as np
import sleap_io as sio
from loop_order import run_loop
from sleap_nn.cli import cli

FRAMES = 12


def write_poses(parts: int) -> None:
    """Each frame has two animals, a duplicate and a doubtful pose. One frame has a correction."""
    random = np.random.default_rng(1)
    skeleton = sio.Skeleton([f"part {index}" for index in range(parts)])
    shape, video = random.uniform(0, 20, (parts, 2)), sio.load_video("video.mp4")

    def pose(offset: float, score: float, hidden: int = 0) -> Any:
        points = shape + offset + random.normal(0, 0.2, shape.shape)
        points[1 : 1 + hidden] = np.nan
        return sio.PredictedInstance.from_numpy(points, skeleton, np.full(parts, score), score)

    frames = [
        [pose(at, 0.8), pose(40, 0.7), pose(at + 0.3, 0.9, hidden=at % 2), pose(70, 0.2)]
        for at in range(FRAMES)
    ]
    # Beside predictions, we track a label otherwise than sleap-nn does.
    frames[-1] = [sio.Instance.from_numpy(frames[-1][1].numpy(), skeleton)]
    labels = sio.Labels([sio.LabeledFrame(video, at, poses) for at, poses in enumerate(frames)])
    labels.save(f"{parts}.slp")


def tracked(parts: int, line: list[str]) -> "str | None":
    try:
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            words = [*line, "--data_path", f"{parts}.slp", "-o", "./result.slp"]
            run_loop(words[1:]) if line[0] == "loop" else cli.main(words, standalone_mode=False)
    except Exception:  # noqa: BLE001 - the test asks only whether it fails
        return None
    rows = [
        (
            frame.frame_idx,
            pose.track and pose.track.name,
            pose.tracking_score,
            pose.numpy().tolist(),
        )
        for frame in sio.load_slp("result.slp", open_videos=False)
        for pose in frame
    ]
    return hashlib.sha256(repr(rows).encode()).hexdigest()


os.chdir(sys.argv[1])
cases = json.loads(sys.argv[2])
sio.save_video(np.zeros((FRAMES, 96, 96, 3), np.uint8), "video.mp4")
for count in {parts for parts, _ in cases}:
    write_poses(count)
print(json.dumps([tracked(*case) for case in cases]))
