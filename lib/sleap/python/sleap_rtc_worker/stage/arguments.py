"""Reads the options on the command line of a training."""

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
