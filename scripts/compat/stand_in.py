"""Installs the stand-in sleap-nn and GPU driver, and holds or releases the jobs that run on them."""

from __future__ import annotations

import shutil
import venv
from pathlib import Path

from machines import ROOT, wait_for

PROGRAMS = Path(__file__).parent / "programs"
FIXTURES = ROOT / "tests/fixtures"
STAND_IN = ROOT / "tests/suites/system/harness/stand_in_sleap_nn.sh"
PROBE = ROOT / "tests/worker/trainer/probed_prediction.py"
INPUTS = LABELS, VIDEO, PREDICTIONS = "flies.pkg.slp", "flies.mp4", "predictions.slp"
# A job fails unless it can patch these.
PATCHED_NAMES = "class Video:\n    open = None\nclass Labels:\n    save = None\n"


def write_program(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)


def write_stand_in(path: Path, settings: str) -> None:
    write_program(path, f"#!/bin/sh\n{STAND_IN.read_text()}\n{settings}\nrun_command\n")


class Trainer:
    """A Python environment whose sleap-nn 0.3.5 runs the stand-in."""

    def __init__(self, folder: Path) -> None:
        self._folder, self.program = folder, folder / "bin/sleap-nn"
        self.script = folder / "trainer.sh"
        self.held = folder / "held"
        venv.create(folder, symlinks=True)
        (packages,) = folder.glob("lib/python*/site-packages")
        for name in "sleap_nn", "sleap_nn-0.3.5.dist-info", "sleap_io/io":
            (packages / name).mkdir(parents=True)
        for name in "sleap_nn/__init__.py", "h5py.py", "numpy.py":
            (packages / name).touch()
        shutil.copy(PROGRAMS / "cli.py", packages / "sleap_nn")
        shutil.copy(PROBE, packages)
        (packages / "probe.pth").write_text(f"import {PROBE.stem}")
        shutil.copy(PROGRAMS / "opencv.py", packages / "cv2.py")
        shutil.copy(PROGRAMS / "video_reading.py", packages / "sleap_io/io")
        (packages / "sleap_io/__init__.py").write_text(PATCHED_NAMES)
        shutil.copy(FIXTURES / PREDICTIONS, folder)
        (folder / "waiting").mkdir()
        write_program(self.program, f"#!{folder}/bin/python\nfrom sleap_nn.cli import cli\ncli()\n")
        self.configure("")

    def configure(self, more_settings: str) -> None:
        write_stand_in(self.script, (PROGRAMS / "trainer_settings.sh").read_text() + more_settings)

    def hold(self) -> None:
        self.held.touch()

    def release(self) -> None:
        self.held.unlink()

    def _is_running(self, mark: Path) -> bool:
        """A run leaves its mark behind, and another program may get its process ID."""
        try:
            return bytes(self.script) in Path("/proc", mark.name, "cmdline").read_bytes()
        except (FileNotFoundError, ProcessLookupError):
            return False

    def await_waiting(self, count: int) -> None:
        marks = (self._folder / "waiting").iterdir
        wait_for(f"{count} running tasks", lambda: sum(map(self._is_running, marks())) == count)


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
