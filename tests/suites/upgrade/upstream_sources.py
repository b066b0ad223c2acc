"""Prints JSON about the installed packages: their versions, and each name of the inventory.

A name has a digest of its source without comments and docstrings, or null if it is missing.
"""

from __future__ import annotations

import ast
import gc
import hashlib
import inspect
import json
from importlib import metadata

from sleap_rtc_worker.upstream.availability import has_version
from sleap_rtc_worker.upstream.inventory import FEATURES, exists, locate


def source_of(value: object) -> str:
    """Returns nothing for a value without source, such as an attribute of instances."""
    if isinstance(value, dict):
        return "".join(map(source_of, value.values()))
    if isinstance(value, property):
        return source_of(value.fget)
    if not callable(value):
        return ""
    try:
        text = inspect.getsource(value)
    except (OSError, TypeError):
        return ""
    # A method is indented, but the lines of its strings need not be.
    tree = ast.parse(f"if True:\n{text}" if text[0].isspace() else text)
    for node in ast.walk(tree):
        if isinstance(node, (ast.FunctionDef, ast.ClassDef)) and ast.get_docstring(node):
            del node.body[0]
    return ast.dump(tree)


def digest_of(name: str) -> str | None:
    if not exists(name):
        return None
    owner, attribute = locate(name)
    return hashlib.sha256(source_of(getattr(owner, attribute, None)).encode()).hexdigest()


# The imports take seconds longer with it.
gc.disable()
features = {
    name: {one: digest_of(one) for one in feature.names}
    for name, feature in FEATURES.items()
    if isinstance(feature.versions, list) or has_version(name)
}
versions = {package: metadata.version(package) for package in ("sleap-nn", "sleap-io")}
print(json.dumps({"versions": versions, "features": features}))
