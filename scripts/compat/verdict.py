"""Runs one check, and prints and counts its outcome."""

from __future__ import annotations

from collections.abc import Callable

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
        faults = result if isinstance(result, list) else []
    except FAULTS as error:
        faults = [fault_text(error)]
    lines = [f"BROKEN {title}" if faults else f"ok     {title}"]
    lines += [f"         {fault}".replace(f"{TEMP}/", "") for fault in faults]
    print("\n".join(lines) + "\n", end="", flush=True)
    verdicts.append(not faults)
    if faults:
        broken.append("\n".join(lines))
    return not faults
