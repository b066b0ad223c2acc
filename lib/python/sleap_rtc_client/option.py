"""Options of the program, written as arguments of Python."""

from __future__ import annotations

import os
from numbers import Integral
from typing import Any, Iterable, List

from .result import Result
from .trained_model import TrainedModel


def options_of(named: "dict[str, Any]") -> List[str]:
    """``{"epochs": 5, "no_cache": True}`` as ``["--epochs", "5", "--no-cache"]``.

    A list repeats its option, as does a result with several models;
    ``None``, ``False`` and ``[]`` leave it out. ``sweep`` also takes a dictionary of lists,
    and ``frames`` a list or range of frame indices.
    """
    words: List[str] = []
    for name, value in named.items():
        option = "--" + name.replace("_", "-")
        if value is True:
            words.append(option)
        elif value is None or value is False or (isinstance(value, (list, tuple)) and not value):
            continue
        elif name == "sweep" and isinstance(value, dict):
            for key, values in value.items():
                listed = values if isinstance(values, (list, tuple, range)) else [values]
                words += [option, f"{key}={','.join(text_of(one) for one in listed)}"]
        elif name == "frames" and isinstance(value, Iterable) and not isinstance(value, str):
            words += [option, _frames_text(value)]
        else:
            for word in values_of(value):
                words += [option, word]
    return words


def _frames_text(frames: Iterable[Any]) -> str:
    """Returns ``"0-2,9"`` for ``[0, 1, 2, 9]``, which keeps a long range within a command line."""
    spans: list[list[Any]] = []
    for frame in frames:
        last = spans[-1][-1] if spans else None
        if isinstance(frame, Integral) and isinstance(last, Integral) and frame == last + 1:
            spans[-1][1:] = [frame]
        else:
            spans.append([frame])
    if not spans:
        raise ValueError("frames is empty. Pass at least one frame index, or None for all frames.")
    return ",".join("-".join(map(str, span)) for span in spans)


def values_of(value: Any) -> list[str]:
    """Returns one word for each item of a list, and for each model of a result or pair."""
    if isinstance(value, (list, tuple)):
        return [word for one in value for word in values_of(one)]
    if isinstance(value, TrainedModel):
        return value.arguments
    return [text_of(part) for part in (isinstance(value, Result) and value.models) or [value]]


def text_of(value: Any) -> str:
    """A path, a result's folder or a number as one word of a command line."""
    return str(os.fspath(value) if isinstance(value, os.PathLike) else value)
