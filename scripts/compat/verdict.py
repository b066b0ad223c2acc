"""Runs one check, and prints and counts its outcome."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from typing import NoReturn

from accepted import is_accepted
from machines import TEMP

# What a missing or changed answer raises in the code that reads it.
FAULTS = (AssertionError, AttributeError, LookupError, OSError, TypeError, ValueError)
verdicts: list[bool] = []
# The report of each failed check, which is repeated at the end.
broken: list[str] = []


def fault_text(error: Exception) -> str:
    return str(error) if isinstance(error, AssertionError) else repr(error)


def check(title: str, test: Callable[..., object], *args: object) -> bool:
    """The test fails by raising, or by returning a list of faults that is not empty."""
    try:
        result = test(*args)
        found = result if isinstance(result, list) else []
        faults = [fault for fault in found if not is_accepted(title, fault)]
    except FAULTS as error:
        faults = [fault_text(error)]
    lines = [f"BROKEN {title}" if faults else f"ok     {title}"]
    lines += [f"         {fault}".replace(f"{TEMP}/", "") for fault in faults]
    print("\n".join(lines) + "\n", end="", flush=True)
    verdicts.append(not faults)
    if faults:
        broken.append("\n".join(lines))
    return not faults


def finish() -> NoReturn:
    """Repeats the failures, keeps their logs, and exits."""
    if broken:
        os.environ["KEEP"] = "1"
        print("Failed tests:", *broken, sep="\n")
    print(f"{sum(verdicts)} of {len(verdicts)} hold")
    sys.exit(0 if all(verdicts) else 1)
