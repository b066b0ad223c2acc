"""How a check fails, waits, and reports what it has measured."""

import time
from collections.abc import Callable


class CheckFailed(Exception):
    """The program has not done what a check demands."""


def require(condition: object, problem: str) -> None:
    if not condition:
        raise CheckFailed(problem)


def wait_for(what: str, condition: Callable[[], object], limit_s: float = 180) -> None:
    deadline = time.monotonic() + limit_s
    while not condition():
        require(time.monotonic() < deadline, f"Waited {limit_s:.0f} s in vain for {what}")
        time.sleep(0.1)


def report(text: str) -> None:
    print(f"  {text}", flush=True)
