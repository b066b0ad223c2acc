"""Builds the sleap-rtc program and adds it to the wheel or source archive."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

BUNDLE = "sleap_rtc_client/bundle"


class BundleHook(BuildHookInterface[Any]):
    """Runs the repository's bundle script with the Deno from PyPI."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        root = Path(self.root)
        if (root / "PKG-INFO").exists():
            return  # A source archive already contains the bundle.
        if sys.version_info < (3, 10):
            self.app.display_warning("Building the library only: the command needs Python 3.10.")
            build_data["tag"] = "cp39-none-any"
            return
        if version == "editable":
            build_bundle(root.parents[1], root / BUNDLE)
            return
        # Removed when the build process exits.
        self._scratch = tempfile.TemporaryDirectory(prefix="sleap-rtc-")
        bundle = Path(self._scratch.name, "bundle")
        build_bundle(root.parents[1], bundle)
        build_data["force_include"][str(bundle)] = BUNDLE


def build_bundle(repository: Path, output: Path) -> None:
    """Writes the bundle of the sources in ``repository`` to ``output``."""
    # Build tools put the scripts of build requirements first on PATH.
    subprocess.run(["deno", "run", "-A", "scripts/bundle.ts", output], cwd=repository, check=True)
