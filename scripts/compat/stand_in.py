"""Installs the stand-in sleap-nn and GPU driver, and holds or releases the jobs that run on them."""

from __future__ import annotations

import shutil
import venv
from pathlib import Path

from machines import ROOT, wait_for

PROGRAMS = Path(__file__).parent / "programs"
FIXTURES = ROOT / "tests/fixtures"
INPUTS = LABELS, VIDEO, PREDICTIONS = "flies.pkg.slp", "flies.mp4", "predictions.slp"
# A job fails unless it can patch these.
PATCHED_NAMES = "class Video:\n    open = None\nclass Labels:\n    save = None\n"


def write_program(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)


class Trainer:
    """A Python environment with programs/trainer.py as its sleap-nn 0.3.5."""

    def __init__(self, folder: Path) -> None:
        self._folder, self.program = folder, folder / "bin/sleap-nn"
        self.held = folder / "held"
        venv.create(folder, symlinks=True)
        (packages,) = folder.glob("lib/python*/site-packages")
        for name in "sleap_nn", "sleap_nn-0.3.5.dist-info", "sleap_io/io":
            (packages / name).mkdir(parents=True)
        for name in "sleap_nn/__init__.py", "h5py.py", "numpy.py":
            (packages / name).touch()
        shutil.copy(PROGRAMS / "trainer.py", packages / "sleap_nn/cli.py")
        shutil.copy(PROGRAMS / "opencv.py", packages / "cv2.py")
        shutil.copy(PROGRAMS / "video_reading.py", packages / "sleap_io/io")
        (packages / "sleap_io/__init__.py").write_text(PATCHED_NAMES)
        shutil.copy(FIXTURES / PREDICTIONS, folder)
        (folder / "waiting").mkdir()
        write_program(self.program, f"#!{folder}/bin/python\nfrom sleap_nn.cli import cli\ncli()\n")

    def hold(self) -> None:
        self.held.touch()

    def release(self) -> None:
        self.held.unlink()

    def waiting(self) -> list[int]:
        """The ids of the processes that are held. One that was killed leaves its mark behind."""
        marks = (self._folder / "waiting").iterdir()
        return [int(mark.name) for mark in marks if Path("/proc", mark.name, "cwd").exists()]

    def await_waiting(self, count: int) -> None:
        wait_for(f"{count} running tasks", lambda: len(self.waiting()) == count)


def install_driver(folder: Path, gpus: int) -> dict[str, str]:
    """Writes an nvidia-smi with that many GPUs. Returns the variables that hide any real driver."""
    rows = "".join(
        f"{index}, GPU-{folder.name}-{index}, 550.1, 8000, 0, 8000, 0, Test GPU\n"
        for index in range(gpus)
    )
    (folder / "gpus.csv").write_text(rows)
    (folder / "libnvidia-ml.so.1").write_text("not a library")
    write_program(
        folder / "nvidia-smi",
        f'#!/bin/sh\ncase "$*" in *query-gpu*) cat {folder}/gpus.csv;; esac\n',
    )
    return {"PATH": f"{folder}:/usr/bin:/bin", "LD_LIBRARY_PATH": str(folder)}
