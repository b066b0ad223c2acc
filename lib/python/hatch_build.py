"""Builds the sleap-rtc program and adds it to the wheel or source archive."""

import base64
import hashlib
import os
import subprocess
import tempfile
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

BUNDLE = "sleap_rtc_client/bundle"


class BundleHook(BuildHookInterface[Any]):
    """Runs the repository's bundle script with the Deno from PyPI."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        root = Path(self.root)
        self._bundle = root / BUNDLE
        if (root / "PKG-INFO").exists():
            return  # A source archive already contains the bundle.
        if version == "editable":
            build_bundle(root.parents[1], root / BUNDLE)
            return
        # Removed when the build process exits.
        self._scratch = tempfile.TemporaryDirectory(prefix="sleap-rtc-")
        bundle = Path(self._scratch.name, "bundle")
        build_bundle(root.parents[1], bundle)
        build_data["force_include"][str(bundle)] = BUNDLE
        self._bundle = bundle

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        # Hatchling reads the metadata before the bundle exists, and only from the source folder.
        if self.target_name != "wheel":
            return
        notices = self._bundle / "NOTICES.txt"
        files = [self._bundle / "LICENSE", notices]
        headers = notices.read_text(encoding="utf-8").splitlines()[:1]
        # Set by the release workflow. A clone does not know where it is published.
        if repository := os.environ.get("SLEAP_RTC_REPOSITORY"):
            headers.append(f"Project-URL: Source, {repository}")
        extend_metadata(artifact_path, headers, files)


def extend_metadata(wheel: str, headers: list[str], licenses: list[Path]) -> None:
    """Adds metadata fields and licence files to a finished wheel."""
    with ZipFile(wheel) as archive:
        entries = {entry.filename: entry for entry in archive.infolist()}
        files = {name: archive.read(name) for name in entries}
    (record,) = (name for name in files if name.endswith(".dist-info/RECORD"))
    folder = record.removesuffix("/RECORD")
    del files[record]

    fields, readme = files[f"{folder}/METADATA"].decode().split("\n\n", 1)
    lines = [fields, *headers, *(f"License-File: {path.name}" for path in licenses), "", readme]
    files[f"{folder}/METADATA"] = "\n".join(lines).encode()
    files.update({f"{folder}/licenses/{path.name}": path.read_bytes() for path in licenses})
    rows = [record_row(name, content) for name, content in files.items()]
    files[record] = "".join([*rows, f"{record},,\n"]).encode()

    with ZipFile(wheel, "w") as archive:
        for name, content in files.items():
            entry = ZipInfo(name, entries[record].date_time)
            entry.external_attr = entries.get(name, entries[record]).external_attr
            archive.writestr(entry, content, ZIP_DEFLATED)


def record_row(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
    return f"{name},sha256={digest},{len(content)}\n"


def build_bundle(repository: Path, output: Path) -> None:
    """Writes the bundle of the sources in ``repository`` to ``output``."""
    # Build tools put the scripts of build requirements first on PATH.
    subprocess.run(["deno", "run", "-A", "scripts/bundle.ts", output], cwd=repository, check=True)
