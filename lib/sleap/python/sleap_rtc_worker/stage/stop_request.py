"""Lets a prediction end early and still save its frames.

The supervisor sends SIGINT for a stop, but only after a program has reported work that it can keep.
A program must therefore call `accept_stop` before it reports any count.
"""

import os
import signal
import sys
from collections.abc import Callable

from ..upstream.patching import once_per_program
from .progress import Phase, report_phase

# Set if the job keeps its frames after a stop. `python_entry.ts` has the same name.
KEEPS_FRAMES_VARIABLE = "SLEAP_RTC_KEEPS_FRAMES"


def keeps_frames() -> bool:
    return KEEPS_FRAMES_VARIABLE in os.environ


def is_requested() -> bool:
    return os.path.exists(os.environ.get("SLEAP_RTC_STOP_REQUEST", ""))


class NothingPredicted(SystemExit):
    def __init__(self) -> None:
        super().__init__("The job was stopped before its first frame")


class StopRequest:
    def __init__(self) -> None:
        # A job that runs again after its stop gets no signal before its first batch.
        self._is_signalled = keeps_frames() and is_requested()
        self._forward: Callable[[int], object] | None = None

    def forward_with(self, forward: Callable[[int], object]) -> None:
        """Passes the signal to a process outside this one's group."""
        self._forward = forward

    @property
    def is_made(self) -> bool:
        # Windows has no signal that a program can catch.
        if sys.platform == "win32" and keeps_frames():
            return is_requested()
        return self._is_signalled

    def receive(self, number: int, _frame: object) -> None:
        self._is_signalled = True
        if self._forward is not None:
            self._forward(number)


@once_per_program
def accept_stop() -> StopRequest:
    """The handler outlasts the program. A late signal must not end a fork whose results are saved."""
    request = StopRequest()
    if keeps_frames():
        signal.signal(signal.SIGINT, request.receive)
    return request


def report_uncounted(phase: Phase) -> None:
    """Says that this program gives no counts, and so cannot end early. The worker then refuses a stop.

    One that was requested before is ignored, because it would discard the frames.
    """
    accept_stop()
    report_phase(phase)
