"""The versions that are compared: this checkout, and releases from the git history."""

from __future__ import annotations

import os
import subprocess
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable
from pathlib import Path

from interface import Interface, Terms
from machines import ROOT, TEMP, build_program
from recording import SCRIPTS, Recording
from verdict import check


class Version(ABC):
    protocol: int

    def __init__(self, name: str, tree: Path, program: list[str] | None = None) -> None:
        self.name, self.tree, self._program = name, tree, program
        self._building = threading.Lock()

    @property
    def program(self) -> list[str]:
        """The command that runs it. It is built on first use."""
        with self._building:
            self._program = self._program or build_program(self.tree, TEMP / f"{self.name}-bundle")
            return self._program

    @abstractmethod
    def has(self, command: str, *flags: str) -> bool:
        """Whether it has that command, with those flags."""


class Checkout(Version):
    """Runs the installed build that SLEAP_RTC_E2E_BIN names, or else builds one."""

    def __init__(self) -> None:
        program = None
        if installed := os.environ.get("SLEAP_RTC_E2E_BIN"):
            # The Python programs put a source tree on PYTHONPATH, whose launcher has no bundle.
            program = ["/usr/bin/env", "-u", "PYTHONPATH", os.path.abspath(installed)]
        super().__init__("new", ROOT, program)
        self.interface = Interface(self.name, self.program)
        self.protocol = self.interface.protocol()

    def has(self, command: str, *flags: str) -> bool:
        is_known = self.interface.help(command).code == 0
        return is_known and set(flags) <= set(self.interface.terms(command))


class Release(Version):
    def __init__(self, commit: str, is_cached: bool) -> None:
        super().__init__(commit[:8], TEMP / f"{commit[:8]}-source")
        self._is_cached = is_cached
        self.tree.mkdir()
        archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
        subprocess.run(["tar", "-xC", self.tree], input=archive, check=True)
        recording = self.recording("help", [SCRIPTS / "interface.py"])
        self._help = recording.read() or recording.write(
            Interface(self.name, self.program).describe(self.tree)
        )
        self.protocol = self._help["protocol"]
        self.commands: list[str] = self._help["commands"]
        self.settings: list[str] = self._help["settings"]
        self.variables: list[str] = self._help["variables"]

    def recording(self, name: str, sources: Iterable[Path]) -> Recording:
        return Recording(self.name, name, sources, self._is_cached)

    def terms(self, command: str) -> Terms:
        return dict(self._help[f"{command} --help"]["terms"])

    def required(self, command: str) -> list[str]:
        return list(self._help[f"{command} --help"]["required"])

    def has(self, command: str, *flags: str) -> bool:
        return command in self.commands and set(flags) <= set(self.terms(command))

    def check(self, title: str, test: Callable[..., object], *args: object) -> bool:
        return check(f"{self.name} {title}", test, *args)
