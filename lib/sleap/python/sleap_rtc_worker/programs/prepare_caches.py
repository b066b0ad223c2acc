"""Writes the caches that sandboxed jobs cannot write. Arguments: FOLDER MODULE...

Importing a module stores its bytecode in the installation, or in FOLDER if that is read-only. FOLDER
has bytecode only if jobs need it. Matplotlib stores its font list in its usual place.
"""

import contextlib
import importlib
import os
import struct
import sys
from importlib.util import cache_from_source, find_spec
from pathlib import Path


def uncompiled(modules: list[str]) -> dict[str, Path]:
    """Finds the sources of those that lack bytecode, without importing any."""
    found = {}
    for module in modules:
        package, *parts = module.split(".")
        spec = find_spec(package)
        for folder in (spec and spec.submodule_search_locations) or []:
            path = Path(folder, *parts)
            source = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
            if source.is_file() and not is_fresh(Path(cache_from_source(str(source))), source):
                found[module] = source
    return found


def is_fresh(bytecode: Path, source: Path) -> bool:
    """Reads the header of PEP 552, which has a hash or the source's time."""
    if not bytecode.exists():
        return False
    flags, time = struct.unpack_from("<4xII", bytecode.read_bytes().ljust(12, b"\0"))
    return bool(flags or time == int(source.stat().st_mtime))


def remove_bytecode(folder: str) -> None:
    """Leaves other files, because people may use the worker's folder too."""
    for parent, _, names in os.walk(folder, topdown=False):
        with contextlib.suppress(OSError):
            for name in names:
                if ".pyc" in Path(name).suffixes:
                    os.remove(os.path.join(parent, name))
            os.rmdir(parent)


def main(folder: str, *modules: str) -> None:
    missing = uncompiled(list(modules))
    if sys.pycache_prefix != folder:
        if not all(os.access(source.parent, os.W_OK) for source in missing.values()):
            os.makedirs(folder, exist_ok=True)
            os.environ["PYTHONPYCACHEPREFIX"] = folder
            os.execv(sys.executable, sys.orig_argv)
        remove_bytecode(folder)
    for module in [*missing, "matplotlib.font_manager"]:
        with contextlib.suppress(ModuleNotFoundError):
            importlib.import_module(module)
