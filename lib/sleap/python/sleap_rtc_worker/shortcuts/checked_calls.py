"""Compares a shortcut's first results in each job with sleap-nn's, and turns it off if they differ."""

import collections
from collections.abc import Callable, Hashable
from typing import Any

from ..upstream.availability import is_turned_off, turn_off
from ..upstream.patching import Function


def is_identical(one: Any, other: Any) -> bool:
    """Arrays and tensors must have the same strides too, because those may change later rounding."""
    if type(one) is not type(other):
        return False
    if isinstance(one, (tuple, list)):
        return len(one) == len(other) and all(map(is_identical, one, other))
    if hasattr(one, "cpu"):
        return one.device == other.device and is_identical(one.cpu().numpy(), other.cpu().numpy())
    if (one.shape, one.dtype) != (other.shape, other.dtype):
        return False
    return bool(
        one.size == 0 or (one.strides == other.strides and one.tobytes() == other.tobytes())
    )


def checked(
    shortcut: str,
    fast: Function,
    kind_of: Callable[..., Hashable] = lambda *_args, **_options: None,
    calls: int = 8,
) -> Callable[[Function], Function]:
    """Wraps a plain function in `fast`, which has to match it in the first `calls` of each kind.

    Both return arrays, tensors or sequences of them, and the plain one is called first.
    """
    passed: collections.Counter[Hashable] = collections.Counter()

    def call(plain: Function, *args: Any, **options: Any) -> Any:
        if is_turned_off(shortcut):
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

    return lambda plain: lambda *args, **options: call(plain, *args, **options)
