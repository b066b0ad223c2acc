"""Records what a program changes in its process, so that a reused fork can undo it.

A program whose stage has `reuse` must change other modules only with `patch`.
"""

from typing import Any

ABSENT = object()


class ProcessState:
    def __init__(self) -> None:
        # Whether further programs may run in this process after the current one.
        self.is_reused = False
        # Why none may, if the program has found a reason.
        self.retirement: str | None = None
        # The folder of a server that predicts for this process, and the current request's files.
        self.model_server: str | None = None
        self.descriptors: list[int] = []
        self.patched: list[tuple[Any, str, Any]] = []


PROCESS = ProcessState()


class NeedsOwnFork(Exception):
    """Starts a program again in a new fork. One that has used CUDA or threads cannot fork safely."""


def patch(owner: Any, **attributes: Any) -> None:
    """Sets attributes of a module or class until the program ends."""
    for name, value in attributes.items():
        PROCESS.patched.append((owner, name, vars(owner).get(name, ABSENT)))
        setattr(owner, name, value)


def undo_patches() -> None:
    while PROCESS.patched:
        owner, name, original = PROCESS.patched.pop()
        if original is ABSENT:
            delattr(owner, name)
        else:
            setattr(owner, name, original)


def retire_process(reason: str) -> None:
    """Makes the current program the last one of this process."""
    PROCESS.retirement = reason
