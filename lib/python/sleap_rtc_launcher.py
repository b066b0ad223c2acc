"""The ``sleap-rtc`` command: runs the packaged program with the Deno from PyPI.

This module is outside the library and imports little, because every command waits for it.
"""

from __future__ import annotations

import json
import os
import sys

BUNDLE = os.path.join(os.path.dirname(os.path.realpath(__file__)), "sleap_rtc_client", "bundle")


def packaged_command() -> list[str] | None:
    """Returns the command line of the packaged program, or None if only the library is present."""
    if not os.path.isdir(BUNDLE):
        return None
    deno = _find_deno()
    if deno is None:
        return None
    with open(os.path.join(BUNDLE, "launch.json"), encoding="utf-8") as file:
        arguments = json.load(file)
    return [deno, *(argument.replace("{bundle}", BUNDLE) for argument in arguments)]


def _find_deno() -> str | None:
    try:
        from deno import find_deno_bin

        return str(find_deno_bin())
    except (ImportError, FileNotFoundError):
        return None


def cache_variables() -> dict[str, str]:
    """Returns the variables that keep Deno's memory-mapped caches off a share.

    Other nodes may inherit them, so they never name a place that another user could create, such
    as one in /tmp. Deno keeps its caches in memory if it cannot create their folder.
    """
    caches = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    if sys.platform != "linux" or _is_local(os.environ.get("DENO_DIR") or f"{caches}/deno"):
        return {}
    private = f"/run/user/{os.getuid()}"
    return {"DENO_DIR": f"{private}/sleap-rtc" if os.path.isdir(private) else os.devnull}


def _is_local(path: str) -> bool:
    """Reads the table of mounts, because `os.statvfs` omits the type of a file system."""
    try:
        # This also makes an automounter mount it.
        real = os.fsencode(os.path.realpath(path)).replace(b" ", rb"\040") + b"/"
        with open("/proc/self/mounts", "rb") as table:
            mounts = [line.split(b" ") for line in table]
    except OSError:
        return False
    kinds = {at: kind for _, at, kind, *_ in mounts if real.startswith(at.rstrip(b"/") + b"/")}
    with open(os.path.join(BUNDLE, "local_file_systems.json"), encoding="utf-8") as file:
        return bool(kinds) and kinds[max(kinds, key=len)].decode() in json.load(file)


def main() -> None:
    """Runs the program with this process's arguments."""
    command = packaged_command()
    if command is None:
        missing = "the deno package" if os.path.isdir(BUNDLE) else BUNDLE
        sys.exit(f"Error: sleap-rtc cannot start because {missing} is missing. Install it again.")
    deno, *leading = command
    # The program reads its own name to recognize a link called sleap-nn or sleap.
    arguments = [sys.argv[0], *leading, *sys.argv[1:]]
    if sys.platform == "win32":
        import signal
        import subprocess

        # Windows cannot replace a process. The console sends Ctrl-C to the child as well.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(arguments, executable=deno))
    os.environ.update(cache_variables())
    os.execv(deno, arguments)
