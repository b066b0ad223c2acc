"""Predicts on the strict device with and without the shortcuts, and prints JSON. Argument: FOLDER"""

import contextlib
import io
import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import av
import numpy as np
import sleap_io as sio
import torch
from sleap_rtc_worker.prediction import network
from sleap_rtc_worker.shortcuts import grouping_thread, parallel_reading

sys.path.append(str(Path(__file__).parents[1] / "runner"))
from compared_predictions import (
    PAIR,
    arguments,
    compare,
    differences,
    pictures,
    planted,
    predict,
    run_sleap_nn,
    start_in,
    video,
)
from loop_order import run_loop

CUDA, SINGLE, LENGTH = ("--device", "cuda"), ["single_instance"], 700
MODEL_TYPES = (
    ["single_instance"],
    PAIR,
    ["bottomup"],
    ["multi_class_bottomup"],
    ["centroid", "multi_class_topdown"],
)


def refuses(work):
    try:
        work()
    except (RuntimeError, TypeError):
        return True
    return False


def check_device():
    """The comparisons prove nothing unless the device refuses what CUDA does."""
    host = torch.arange(3)
    device = torch.arange(3, device="cuda")
    assert device[host].is_cuda and device.cpu().numpy().sum() == 3
    assert refuses(device[1:].numpy)
    assert refuses(lambda: host + device) and refuses(lambda: host[device])
    assert refuses(lambda: torch.nn.Linear(3, 1).cuda()(host.float()))
    with ThreadPoolExecutor() as pool:
        assert pool.submit(refuses, device.numpy).result()
    if (pid := os.fork()) == 0:
        os._exit(not refuses(host.cuda))
    assert os.waitpid(pid, 0)[1] == 0
    command = [sys.executable, "-c", "import torch; torch.ones(1).cuda()"]
    assert (
        b"busy or unavailable" in subprocess.run(command, capture_output=True, check=False).stderr
    )


def long_video():
    """Has B-frames, dropped frames and a grey start, and its last batch is short."""
    frames = pictures(LENGTH, 48, 64, 3)
    frames[:100] = frames[:100, ..., :1]
    with av.open(path := "long.mkv", "w") as file:
        stream = file.add_stream("libx264", 30, {"g": "60", "bf": "2"}, width=64, height=48)
        for at, picture in enumerate(frames):
            frame = av.VideoFrame.from_ndarray(picture, "rgb24")
            frame.pts = at + 40 * (at >= 150)
            file.mux(stream.encode(frame))
        file.mux(stream.encode())
    return path


def run(args, **fields):
    """The inputs may reach the network in any order."""
    found, log = predict(args, **fields)
    found["inputs"].sort()
    return found, log


def network_of():
    return sio.load_slp("out.slp").provenance.get("network")


def in_shards(args):
    folders = [f"shard{index}" for index in range(3)]
    for index, folder in enumerate(folders):
        os.mkdir(folder)
        given = ["-o", f"{folder}/out.slp", "--peak_threshold", "0", *args]
        with contextlib.redirect_stdout(io.StringIO()):
            run_loop(given, shard={"index": index, "count": 3, "batch_size": None})
    found, _ = predict(args, merged=folders)
    assert found["inputs"] == [], "The merge has predicted"
    return found


def independence():
    """Returns what differs from a run with the plain reader, and the sizes that the runs record."""
    args = arguments(PAIR, 3, 0.5, long_video(), "--max_instances", "2", *CUDA)
    with mock.patch.object(network, "plan_reading", return_value=None):
        expected, _ = run(args)
    networks = {"default": network_of()}
    runs = {}
    for cores in (1, 16):
        runs[f"cores: {cores}"], log = run(args, cores=cores)
        assert "decoders" in log and "one decoder" not in log, log
    with mock.patch.object(parallel_reading, "digest_of", id):
        runs["doubted seek"], log = run(args)
        assert "because a seek gives another picture" in log, log
    with contextlib.suppress(torch.OutOfMemoryError):
        predict([*args, "--batch_size", "64"], fails_after=12, records="kept.bin")
    runs["interrupted"], log = run(args, records="kept.bin")
    assert "Continuing after" in log, log
    runs["shards"] = in_shards(args)
    networks["shards"] = network_of()
    for name in ("doubted seek", "interrupted", "shards"):
        runs[name]["inputs"] = expected["inputs"]
    with mock.patch.object(strict_cuda, "BATCH_MAX", 40):
        frames = run(args)[0]["frame_selection"]["frames_processed"]
    networks["little memory"] = network_of() | {"frames": frames}
    run([*args, "--batch_size", "5"], precision="fp16")
    networks["chosen"] = network_of()
    run(args, off="fast_feeding")
    networks["no shortcut"] = network_of()
    return {name: differences(expected, found) for name, found in runs.items()}, networks


def usual_move(heads):
    """Resizing on the device changes a pixel by one level at most, and channels-last the rounding."""
    args = arguments(heads, 3, 0.5, video(3, 83, 70), "--max_instances", "1", *CUDA)
    predict(args, run=run_sleap_nn)
    expected = sio.load_slp("out.slp").numpy(untracked=True)
    predict(args)
    assert network_of()["memory_format"] == "channels_last"
    return float(np.nanmedian(np.abs(sio.load_slp("out.slp").numpy(untracked=True) - expected)))


strict_cuda = sys.modules["strict_cuda"]
start_in(sys.argv[1])
check_device()
strict_cuda.users.clear()
moves = {heads[-1]: usual_move(heads) for heads in MODEL_TYPES}
independent, networks = independence()
# Without TF32 the layout stays, so frames that need no resizing give the same bits.
strict_cuda.card.major = 7
results = {
    "moves": moves,
    "independent": independent,
    "networks": networks,
    "fed": {heads[-1]: compare(heads, 3, 1.0, video(3), *CUDA) for heads in MODEL_TYPES},
    "tracked": compare(PAIR, 1, 1.0, video(1), "--tracking", *CUDA),
    "streamed": compare(SINGLE, 1, 1.0, video(1, count=1_001), "--batch_size", "40", *CUDA),
    # This fault changes nothing on a CPU.
    "planted": planted(
        grouping_thread,
        "score_candidates",
        lambda found, _scorer, fields, *_: found if len(fields.numpy()) else None,
        ["bottomup"],
        *CUDA,
    ),
    "threads": sorted(strict_cuda.users),
}
print(json.dumps(results))
