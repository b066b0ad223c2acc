"""Detects that the programs of a reused fork have left too much behind."""

import os
import sys
import threading

from ..fixes.heap_trimming import trim_heap

MB = 2**20
# The growth that is allowed after the first program. Lower: videos of mixed sizes cause more loads.
GROWTH_MAX = {
    "memory": 512 * MB,
    "GPU memory": 256 * MB,
    "number of open files": 32,
    "number of threads": 8,
}


def used_memory() -> int:
    """Leaves out mapped files, such as the libraries of CUDA."""
    with open("/proc/self/statm", encoding="ascii") as file:
        _, resident, shared, *_ = map(int, file.read().split())
    return (resident - shared) * os.sysconf("SC_PAGE_SIZE")


def trim_gpu_memory() -> int:
    """Returns PyTorch's unused blocks to the driver, and the size of the others to the caller."""
    cuda = sys.modules.get("torch.cuda")
    if cuda is None or not cuda.is_initialized():
        return 0
    cuda.empty_cache()
    return int(cuda.memory_allocated())


def has_running_work() -> bool:
    if sum(not thread.daemon for thread in threading.enumerate()) > 1:
        return True
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True


class GrowthWatch:
    def __init__(self, setup_bytes: int) -> None:
        """Up to `setup_bytes` that the first program keeps do not count as growth."""
        self._baseline_max = used_memory() + setup_bytes
        self._baseline: dict[str, int] = {}

    def check(self) -> "str | None":
        """Call it after each program. Returns why the process must end, if it must."""
        if has_running_work():
            return "a thread or process is still running"
        used = {
            "memory": used_memory(),
            "GPU memory": trim_gpu_memory(),
            "number of open files": len(os.listdir("/proc/self/fd")),
            "number of threads": threading.active_count(),
        }
        if not self._baseline:
            self._baseline = {**used, "memory": min(used["memory"], self._baseline_max)}
        if used["memory"] > self._baseline["memory"] + GROWTH_MAX["memory"]:
            # glibc keeps freed memory, which is no reason to load the model again.
            trim_heap()
            used["memory"] = used_memory()
        for name, growth in GROWTH_MAX.items():
            if used[name] > self._baseline[name] + growth:
                return f"its {name} has grown"
        return None
