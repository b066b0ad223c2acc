"""Predicts on the strict device with and without the shortcuts, and prints JSON. Argument: FOLDER"""

import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import torch
from sleap_rtc_worker.shortcuts import fast_grouping

sys.path.append(str(Path(__file__).parents[1] / "runner"))
from compared_predictions import PAIR, compare, planted, start_in, video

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


strict_cuda = sys.modules["strict_cuda"]
start_in(sys.argv[1])
check_device()
strict_cuda.users.clear()
CUDA = ("--device", "cuda")
results = {
    "fed": {heads[-1]: compare(heads, 3, 0.5, video(3, 83, 70), *CUDA) for heads in MODEL_TYPES},
    "tracked": compare(PAIR, 1, 0.7, video(1), "--tracking", *CUDA),
    "streamed": compare(
        ["single_instance"], 1, 1.0, video(1, count=1_001), "--batch_size", "40", *CUDA
    ),
    # This fault changes nothing on a CPU.
    "planted": planted(
        fast_grouping,
        "list_candidates",
        lambda found, *_: tuple(torch.from_numpy(one.numpy()) for one in found),
        ["bottomup"],
        *CUDA,
    ),
    "threads": sorted(strict_cuda.users),
}
print(json.dumps(results))
