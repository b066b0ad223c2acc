"""Estimates the memory of a CPU stage, and waits until the worker has reserved it.

`memory_request.ts` describes the exchange.
"""

import contextlib
import os
import time
from typing import NamedTuple

# It is not set without a worker.
GRANTS_VARIABLE = "SLEAP_RTC_MEMORY_GRANTS"
# A smaller stage fits in the memory that the worker keeps spare.
RESERVED_BYTES_MIN = 256 * 2**20
GRANT_POLL_S = 0.05
# The request is repeated, because the worker may have restarted.
GRANT_REQUEST_S = 5
# Higher: a long job that has the memory delays the results; lower: queued stages start together.
GRANT_WAIT_S = 3_600


class Size(NamedTuple):
    """Counts in predictions, or the bytes that a stage needs for each."""

    frames: int = 0
    animals: int = 0
    points: int = 0

    def bytes_at(self, cost: "Size") -> int:
        return sum(count * each for count, each in zip(self, cost))


# Measured with sleap-io 0.9.5, and rounded up. The first is for loading all frames and saving them.
LABELS_COST = Size(frames=2_000, animals=1_200, points=500)
QUALITY_COST = Size(frames=100, animals=300, points=10)


def size_of_file(path: str) -> Size:
    """Returns no counts for an unreadable file. The stage reports that itself."""
    import h5py

    from ..poses.flat_tables import count_rows

    with contextlib.suppress(OSError, KeyError), h5py.File(path, "r") as file:
        points = count_rows(file, "points") + count_rows(file, "pred_points")
        return Size(count_rows(file, "frames"), count_rows(file, "instances"), points)
    return Size()


def spare_predictions() -> None:
    """If memory runs out, Linux kills this process before one that predicts."""
    with contextlib.suppress(OSError), open("/proc/self/oom_score_adj", "r+") as score:
        score.write("900")


def reserve_memory(needed: int) -> None:
    folder, is_alone = os.environ.get(GRANTS_VARIABLE), "SLEAP_RTC_ALONE" in os.environ
    if folder is None or (needed < RESERVED_BYTES_MIN and not is_alone):
        return
    token = os.urandom(8).hex()
    start = due = time.monotonic()
    while not os.path.exists(os.path.join(folder, f"memory-{token}")):
        if time.monotonic() > start + GRANT_WAIT_S:
            print("Starting without reserved memory, after waiting for an hour", flush=True)
            return
        if time.monotonic() >= due:
            due += GRANT_REQUEST_S
            print(f"sleap-rtc: reserve {token} {needed}{' alone' * is_alone}", flush=True)
        time.sleep(GRANT_POLL_S)


def admit_stage(path: str, cost: Size, extra_bytes: int = 0) -> None:
    """Waits until a stage may work on the predictions in `path`."""
    if GRANTS_VARIABLE in os.environ:
        spare_predictions()
        reserve_memory(size_of_file(path).bytes_at(cost) + extra_bytes)
