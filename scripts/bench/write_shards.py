"""Writes a long video, and shards whose batches are all alike. Arguments: FOLDER COUNT FRAMES_EACH"""

import json
import subprocess
import sys
from pathlib import Path

import imageio_ffmpeg
import torch
from sleap_nn.inference.outputs import Outputs
from sleap_rtc_worker.prediction.record_format import pack_batch

ANIMALS, POINTS, BATCH_SIZE = 2, 13, 4


def write_shard(folder: Path, start: int, stop: int) -> None:
    folder.mkdir(parents=True)
    places = torch.rand(BATCH_SIZE, ANIMALS, POINTS, 2)
    with (folder / "sleap-rtc-checkpoint.bin").open("wb") as file:
        for frames in torch.arange(start, stop).split(BATCH_SIZE):
            own = places[: len(frames)]
            numbers = {"frame_indices": frames, "video_indices": 0 * frames}
            pack_batch(Outputs(pred_keypoints=own, pred_peak_values=own[..., 0], **numbers)).write(
                file
            )
    record = {"length": 0, "start": start, "stop": stop, "first": [start], "next": [stop]}
    (folder / "shard.json").write_text(json.dumps(record))


output, count, each = Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
options = f"-v error -f lavfi -i color=s=16x16 -preset ultrafast -frames:v {count * each}".split()
subprocess.run([imageio_ffmpeg.get_ffmpeg_exe(), *options, output / "video.mp4"], check=True)
for number in range(count):
    write_shard(output / "shards" / str(number + 1), number * each, (number + 1) * each)
