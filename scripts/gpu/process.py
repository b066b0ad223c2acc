"""Runs a program with its output in log files."""

import json
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil
from checking import require, wait_for

# The time in which a command must end. It leaves a part the time to report a hang.
COMMAND_S = 360


class Process:
    def __init__(self, command: Sequence[object], log: Path, variables: Mapping[str, str]) -> None:
        self.name = log.name
        self._output = log.with_suffix(".out")
        self._errors = log.with_suffix(".err")
        self.started_at = time.monotonic()
        with self._output.open("w") as output, self._errors.open("w") as errors:
            self._child = subprocess.Popen(
                [str(word) for word in command],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=errors,
                env=variables,
                start_new_session=True,
            )

    @property
    def is_running(self) -> bool:
        return self._child.poll() is None

    @property
    def output(self) -> str:
        return self._output.read_text(errors="replace")

    @property
    def errors(self) -> str:
        return self._errors.read_text(errors="replace")

    def events(self, name: str) -> list[Any]:
        """Returns the events of that name which a command with `--json` has printed so far."""
        lines = map(json.loads, self.output.split("\n")[:-1])
        return [line for line in lines if line.get("event") == name]

    def until(self, what: str, condition: Callable[[], object]) -> None:
        """Waits for something that must happen while the program runs."""
        wait_for(what, lambda: condition() or not self.is_running, COMMAND_S)
        require(self.is_running, f"{self.name} ended before {what}:\n{self._last_lines()}")

    def finish(self) -> float:
        """Waits for success, and returns the seconds since the start."""
        wait_for(f"the end of {self.name}", lambda: not self.is_running, COMMAND_S)
        code = self._child.returncode
        require(code == 0, f"{self.name} exited with code {code}:\n{self._last_lines()}")
        return time.monotonic() - self.started_at

    def family(self) -> list[Any]:
        """Returns the process and its descendants."""
        with suppress(psutil.NoSuchProcess):
            if self.is_running:
                root = psutil.Process(self._child.pid)
                return [root, *root.children(recursive=True)]
        return []

    def kill_alone(self) -> None:
        self._child.kill()
        self._child.wait()

    def kill(self) -> None:
        """Ends the whole family at once, as a power cut does."""
        kill_all(self.family())
        self._child.wait()

    def _last_lines(self) -> str:
        return f"{self.output[-1500:]}\n{self.errors[-1500:]}"


def kill_all(processes: Sequence[Any]) -> None:
    # Otherwise one of them could see another die, and record that.
    for action in psutil.Process.suspend, psutil.Process.kill:
        for process in processes:
            with suppress(psutil.NoSuchProcess):
                action(process)
