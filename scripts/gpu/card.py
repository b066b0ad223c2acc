"""Reads the GPU with `nvidia-smi`, independently of the program's own readings."""

import os
import subprocess
import threading
from statistics import mean
from typing import Self

from checking import wait_for

# A card with this much more memory in use than at the start counts as free.
FREE_MARGIN_MB = 100
SAMPLE_EVERY_S = 0.25


def nvidia_smi(*args: str) -> str:
    command = ["nvidia-smi", *args, "--format=csv,noheader,nounits"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


class Card:
    """The first visible GPU."""

    def __init__(self) -> None:
        self._id = os.environ.get("CUDA_VISIBLE_DEVICES", "0").split(",")[0]
        self.uuid = self.text("uuid")
        self.total_mb = self.number("memory.total")
        self._idle_mb = self.number("memory.used")

    def text(self, field: str) -> str:
        return nvidia_smi(f"--id={self._id}", f"--query-gpu={field}").strip()

    def number(self, field: str) -> int:
        return int(self.text(field))

    @property
    def is_free(self) -> bool:
        return self.number("memory.used") <= self._idle_mb + FREE_MARGIN_MB

    def await_free(self) -> None:
        wait_for("the GPU's memory to be free", lambda: self.is_free, 30)


class BusyMeter:
    """Samples the share of the time in which the GPU runs a kernel."""

    def __init__(self, card: Card) -> None:
        self._card = card
        self._samples: list[int] = []
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._sample)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._ended.set()
        self._thread.join()

    def __str__(self) -> str:
        busy = [at for at, percent in enumerate(self._samples) if percent > 0]
        if not busy:
            return "GPU never seen busy"
        span = self._samples[busy[0] : busy[-1] + 1]
        return f"GPU {mean(span):.0f}% busy from its first work to its last"

    def _sample(self) -> None:
        while not self._ended.wait(SAMPLE_EVERY_S):
            self._samples.append(self._card.number("utilization.gpu"))
