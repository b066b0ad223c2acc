"""Reads `inventory.json`, which declares every patch of another package and every private name.

An entry is a feature: a `fix` of a fault, a `hook`, or a `shortcut`. A name has the form
`MODULE:ATTRIBUTE` or `MODULE:CLASS.ATTRIBUTE`, and belongs to exactly one feature. `shortcut.ts`
reads the same file.
"""

from __future__ import annotations

import importlib
import inspect
import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal


@dataclass(frozen=True)
class Feature:
    kind: Literal["fix", "hook", "shortcut"]
    reason: str
    # What users lose without it, as a clause.
    without: str
    package: str
    # Of that package: `any`, `>=VERSION`, `<VERSION`, or the releases with which `test` has passed.
    versions: str | list[str]
    test: str
    # The release from which the package is as fast without this shortcut.
    needless_from: str | None = None
    # The reason for each name that it replaces, and for each that it calls or imitates.
    patches: dict[str, str] = field(default_factory=dict)
    uses: dict[str, str] = field(default_factory=dict)

    @property
    def names(self) -> list[str]:
        return [*self.patches, *self.uses]


FEATURES = {
    name: Feature(**fields)
    for name, fields in json.loads(Path(__file__).with_suffix(".json").read_bytes()).items()
}


def locate(name: str) -> tuple[object, str]:
    """Returns the module or class that has a name, and the attribute."""
    module, path = name.split(":")
    holder, _, attribute = path.rpartition(".")
    owner = importlib.import_module(module)
    return getattr(owner, holder) if holder else owner, attribute


def exists(name: str) -> bool:
    try:
        owner, attribute = locate(name)
    except (ImportError, AttributeError):
        return False
    if hasattr(owner, attribute):
        return True
    # An attribute of instances shows only in the constructor.
    constructor = inspect.unwrap(vars(owner).get("__init__", object))
    return inspect.isfunction(constructor) and attribute in constructor.__code__.co_names
