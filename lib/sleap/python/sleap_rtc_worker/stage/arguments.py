"""Reads and changes the options on a command line of sleap-nn."""

import re
from collections.abc import Sequence
from pathlib import Path


def value_of(args: Sequence[str], option: str) -> "str | None":
    return args[args.index(option) + 1] if option in args else None


def training_sets(args: Sequence[str], setting: str) -> bool:
    """Returns whether a training's configuration or overrides turn on a key that matches `setting`."""
    folder, name = value_of(args, "--config-dir"), value_of(args, "--config-name")
    config = Path(folder, name).read_text("utf-8") if folder and name else ""
    is_on = re.compile(rf'({setting})"?\s*[:=]\s*(?!null|false|\s)', re.IGNORECASE)
    return any(map(is_on.search, [config, *args]))


def parse_frames(text: str) -> Sequence[int]:
    first, dash, last = text.partition("-")
    return range(int(first), int(last) + 1) if dash else [int(one) for one in text.split(",")]


def with_frames(args: Sequence[str], frames: Sequence[int]) -> list[str]:
    is_range = isinstance(frames, range)
    text = f"{frames[0]}-{frames[-1]}" if is_range else ",".join(map(str, frames))
    at = args.index("--frames") if "--frames" in args else len(args)
    return [*args[:at], "--frames", text, *args[at + 2 :]]
