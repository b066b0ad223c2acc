"""Handles the benchmark's videos and results.

repeat CLIP FRAMES VIDEO...  fills each video with the clip's packets
decode CLIP                  prints the cost of reading a frame with OpenCV, as JSON
compare EXPECTED RESULT...   fails unless the points, scores and tracks are identical
"""

import json
import os
import sys
import time

import av
import cv2
import h5py
from gpu_scene import FRAMES


def repeat(clip: str, frames: str, *videos: str) -> None:
    for video in videos:
        with av.open(video, "w") as target, av.open(clip) as source:
            # A worker would not receive the same file twice.
            target.metadata["title"] = video
            original = source.streams.video[0]
            stream = target.add_stream_from_template(original)
            for lap, first in enumerate(range(0, int(frames), FRAMES)):
                source.seek(0)
                for packet in list(source.demux(original))[: min(FRAMES, int(frames) - first)]:
                    packet.pts += lap * original.duration
                    packet.dts += lap * original.duration
                    packet.stream = stream
                    target.mux(packet)


def decode(clip: str) -> None:
    capture = cv2.VideoCapture(clip)
    start, cpu_start = time.monotonic(), time.process_time()
    frames = sum(iter(lambda: capture.read()[0], False))
    figures = {
        "rate": frames / (time.monotonic() - start),
        "cpuMs": 1000 * (time.process_time() - cpu_start) / frames,
        "bytes": os.path.getsize(clip) / frames,
    }
    print(json.dumps(figures))


def columns_of(path: str) -> dict[str, bytes]:
    with h5py.File(path) as file:
        if len(file["instances"]) == 0:
            sys.exit(f"{path} has no animals to compare")
        columns = {"tracks": b"".join(file["tracks_json"])}
        for name in "frames", "instances", "pred_points":
            table = file[name][:]
            columns.update({f"{name}.{key}": table[key].tobytes() for key in table.dtype.names})
    return columns


def compare(expected: str, *results: str) -> None:
    wanted = columns_of(expected)
    for result in results:
        if names := {name for name, _ in wanted.items() ^ columns_of(result).items()}:
            sys.exit(f"{result} differs from {expected} in {', '.join(sorted(names))}")


if __name__ == "__main__":
    verb, *args = sys.argv[1:]
    if verb == "repeat":
        repeat(*args)
    elif verb == "decode":
        decode(*args)
    else:
        compare(*args)
