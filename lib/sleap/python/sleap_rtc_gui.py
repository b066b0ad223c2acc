"""Connects SLEAP's GUI to sleap-rtc, for one start or permanently.

    sleap_rtc_gui.py start COMMAND [PROJECT]
    sleap_rtc_gui.py install COMMAND
    sleap_rtc_gui.py uninstall

COMMAND is a JSON list that runs sleap-rtc. Once installed, this module is imported by every Python
process of the environment, so it imports almost nothing until SLEAP's GUI starts.
"""

from __future__ import annotations

import os
import sys
from importlib.machinery import PathFinder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence
    from importlib.machinery import ModuleSpec
    from typing import Any

APP_MODULE = "sleap.gui.app"
MODULES = ("sleap_rtc_gui", "sleap_rtc_gui_jobs", "sleap_rtc_gui_window")
STARTUP_FILE = "sleap_rtc_gui.pth"
UNSUPPORTED = "This version of SLEAP cannot use the room. Upgrade sleap-rtc."
EXIT_USAGE = 2


def attach(app: Any, command: list[str]) -> bool:
    """Makes SLEAP's `app` module connect to sleap-rtc when it starts. Returns whether it can."""
    if not hasattr(app, "create_app"):
        return False
    # `sleap-rtc gui` takes over from an installed copy, which may be older.
    create_app = getattr(app.create_app, "without_sleap_rtc", app.create_app)

    def create_connected_app(*args: Any, **kwargs: Any) -> Any:
        application = create_app(*args, **kwargs)
        from sleap_rtc_gui_window import connect

        connect(command)
        return application

    create_connected_app.without_sleap_rtc = create_app  # type: ignore[attr-defined]
    app.create_app = create_connected_app
    return True


class AppFinder:
    """An import hook that calls `attach` when SLEAP's GUI is imported."""

    def __init__(self, command: list[str]) -> None:
        self.command = command

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: Any = None
    ) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target) if name == APP_MODULE else None
        if spec is None or spec.loader is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_attach(module: Any) -> None:
            execute(module)
            if not attach(module, self.command):
                print(f"sleap-rtc: {UNSUPPORTED} Jobs run on this computer.", file=sys.stderr)

        spec.loader.exec_module = execute_and_attach  # type: ignore[method-assign]
        return spec


def activate(command: list[str]) -> None:
    """Called by the installed startup file."""
    sys.meta_path.insert(0, AppFinder(command))


def start(command: list[str], project: list[str]) -> None:
    from importlib import import_module

    if not has_sleap():
        fail(f"SLEAP is not installed in {sys.prefix}. Choose its Python with --python.")
    app = import_module(APP_MODULE)
    if not attach(app, command):
        fail(f"{UNSUPPORTED} To run jobs on this computer, start SLEAP with `sleap-label`.")
    app.main(project)


def replace_file(path: str, content: bytes) -> None:
    """Keeps the old file if the write fails. Half a module would fail at each start of Python."""
    unfinished = f"{path}.{os.getpid()}.incomplete"
    try:
        with open(unfinished, "wb") as file:
            file.write(content)
        os.replace(unfinished, path)
    finally:
        if os.path.exists(unfinished):
            os.remove(unfinished)


def install(command: list[str]) -> None:
    if not has_sleap():
        fail(f"SLEAP is not installed in {sys.prefix}. Choose its Python with --python.")
    folder = site_packages()
    for name in MODULES:
        source = os.path.join(os.path.dirname(__file__), f"{name}.py")
        with open(source, "rb") as file:
            replace_file(os.path.join(folder, f"{name}.py"), file.read())
    startup = f"import sleap_rtc_gui; sleap_rtc_gui.activate({command!a})\n"
    replace_file(os.path.join(folder, STARTUP_FILE), startup.encode("ascii"))
    print(f"Installed in {folder}. SLEAP uses the room from its next start.")


def uninstall() -> None:
    from glob import escape, glob

    folder = site_packages()
    patterns = [STARTUP_FILE]
    for name in MODULES:
        patterns += [f"{name}.py", os.path.join("__pycache__", f"{name}.*.pyc")]
    files = [file for pattern in patterns for file in glob(os.path.join(escape(folder), pattern))]
    for file in files:
        os.remove(file)
    if files:
        print(f"Removed from {folder}. SLEAP runs jobs on this computer from its next start.")
    else:
        print(f"Nothing to remove: sleap-rtc is not installed in {folder}.")


def has_sleap() -> bool:
    from importlib.util import find_spec

    return find_spec("sleap") is not None


def site_packages() -> str:
    import sysconfig

    return sysconfig.get_path("purelib")


def fail(message: str) -> None:
    print(f"Error: {message}", file=sys.stderr)
    sys.exit(EXIT_USAGE)


def main(action: str, *args: str) -> None:
    import json

    if action == "start":
        start(json.loads(args[0]), list(args[1:]))
        return
    try:
        if action == "install":
            install(json.loads(args[0]))
        else:
            uninstall()
    except OSError as error:
        fail(
            f"Cannot change {error.filename or site_packages()}: {error.strerror}. "
            "Run this as the owner of SLEAP's environment."
        )


if __name__ == "__main__":
    main(*sys.argv[1:])
