"""Compares a shortcut's first results in each job with sleap-nn's, and turns it off if they differ."""

import collections
import os
import sys
from collections.abc import Callable, Hashable
from typing import Any

from ..upstream.availability import OFF_VARIABLE, is_on


def turn_off(shortcut: str, reason: str) -> None:
    """It stays off until the program ends."""
    print(f"[shortcut_off] {shortcut}: {reason}", file=sys.stderr, flush=True)
    os.environ[OFF_VARIABLE] = f"{os.environ.get(OFF_VARIABLE, '')},{shortcut}"


def is_identical(one: Any, other: Any) -> bool:
    """Arrays and tensors must have the same strides too, because those select a GPU's algorithm."""
    if type(one) is not type(other):
        return False
    if isinstance(one, (tuple, list)):
        return len(one) == len(other) and all(map(is_identical, one, other))
    if hasattr(one, "cpu"):
        return one.device == other.device and is_identical(one.cpu().numpy(), other.cpu().numpy())
    if (one.shape, one.dtype) != (other.shape, other.dtype):
        return False
    return bool(one.size == 0 or (one.strides == other.strides and one.tobytes() == other.tobytes()))


def checked(
    shortcut: str,
    plain: Callable[..., Any],
    fast: Callable[..., Any],
    kind_of: Callable[..., Hashable] = lambda *_args, **_options: None,
    calls: int = 8,
) -> Callable[..., Any]:
    """Returns `fast`, which has to match `plain` in the first `calls` of each kind of arguments.

    Both return arrays, tensors or sequences of them, and `plain` is called first.
    """
    passed: collections.Counter[Hashable] = collections.Counter()

    def call(*args: Any, **options: Any) -> Any:
        if not is_on(shortcut):
            return plain(*args, **options)
        kind = kind_of(*args, **options)
        if passed[kind] >= calls:
            return fast(*args, **options)
        expected = plain(*args, **options)
        try:
            if is_identical(expected, fast(*args, **options)):
                passed[kind] += 1
            else:
                turn_off(shortcut, f"{fast.__name__} differs from sleap-nn")
        except Exception as error:  # noqa: BLE001 - sleap-nn has succeeded, so the job can continue
            turn_off(shortcut, f"{fast.__name__} has failed with {error!r}")
        return expected

    return call
