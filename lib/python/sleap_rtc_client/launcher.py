"""The ``sleap-rtc`` command: runs the packaged program with the Deno from PyPI."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

BUNDLE = Path(__file__).resolve().parent / "bundle"


def packaged_command() -> list[str] | None:
    """Returns the command line of the packaged program, or None if only the library is present."""
    if not BUNDLE.is_dir():
        return None
    deno = _find_deno()
    if deno is None:
        return None
    arguments = json.loads((BUNDLE / "launch.json").read_text(encoding="utf-8"))
    return [deno, *(argument.replace("{bundle}", str(BUNDLE)) for argument in arguments)]


def _find_deno() -> str | None:
    try:
        from deno import find_deno_bin

        return str(find_deno_bin())
    except (ImportError, FileNotFoundError):
        return None


def main() -> NoReturn:
    """Runs the program with this process's arguments."""
    command = packaged_command()
    if command is None:
        missing = "the deno package" if BUNDLE.is_dir() else BUNDLE
        sys.exit(
            f"Error: sleap-rtc cannot start because {missing} is missing. "
            "Install it again with Python 3.10 or later (with uv, add --python 3.12)."
        )
    deno, *leading = command
    # The program reads its own name to recognize a link called sleap-nn or sleap.
    arguments = [sys.argv[0], *leading, *sys.argv[1:]]
    if sys.platform == "win32":
        # Windows cannot replace a process. The console sends Ctrl-C to the child as well.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(arguments, executable=deno))
    os.execv(deno, arguments)
