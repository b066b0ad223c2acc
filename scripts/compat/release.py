"""The versions that are compared: this checkout, and a release from the git history."""

from __future__ import annotations

import os
import subprocess
import sys
import threading
from collections.abc import Iterable
from pathlib import Path

from machines import ROOT, TEMP, build_program
from recording import Recording


class Version:
    def __init__(self, name: str, tree: Path, program: list[str] | None = None) -> None:
        self.name, self.tree, self._program = name, tree, program
        self._building = threading.Lock()

    @property
    def program(self) -> list[str]:
        """The command that runs it. It is built on first use."""
        with self._building:
            self._program = self._program or build_program(self.tree, TEMP / f"{self.name}-bundle")
            return self._program


class Checkout(Version):
    """Runs the installed build that SLEAP_RTC_E2E_BIN names, or else builds one."""

    def __init__(self) -> None:
        program = None
        if installed := os.environ.get("SLEAP_RTC_E2E_BIN"):
            # The Python programs put a source tree on PYTHONPATH, whose launcher has no bundle.
            program = ["/usr/bin/env", "-u", "PYTHONPATH", os.path.abspath(installed)]
        super().__init__("new", ROOT, program)


class Release(Version):
    def __init__(self, commit: str, is_cached: bool = True) -> None:
        super().__init__(commit, TEMP / f"{commit}-source")
        self._is_cached = is_cached
        self.tree.mkdir()
        git = ["git", "archive", commit]
        archive = subprocess.run(git, cwd=ROOT, stdout=subprocess.PIPE, check=False)
        if archive.returncode != 0:
            sys.exit(f"Cannot read {commit}. In a shallow clone, run `git fetch --unshallow`.")
        subprocess.run(["tar", "-xC", self.tree], input=archive.stdout, check=True)

    def recording(self, name: str, sources: Iterable[Path]) -> Recording:
        return Recording(self.name, name, sources, self._is_cached)
