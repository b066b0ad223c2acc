"""One computer that runs `up` on its GPU and submits the jobs, in the current folder."""

import json
import os
import shutil
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import scene
from card import Card
from checking import require
from process import Process, kill_all
from size import Size

HOLDER = """import sys, time, torch
held = torch.empty(int(sys.argv[1]) << 20, dtype=torch.uint8, device="cuda")
print("holding", flush=True)
time.sleep(3600)"""


class Lab:
    def __init__(
        self, program: Path, sleap_nn: Path, peer: Path | None, logs: Path, size: Size
    ) -> None:
        self.program = program
        self.sleap_nn = sleap_nn
        self.peer = peer
        self.logs = logs
        self.size = size
        self.card = Card()
        self.home = Path("home").resolve()
        self.home.mkdir(exist_ok=True)
        # The account's own rooms and settings must neither count nor change.
        own = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("SLEAP_RTC_", "XDG_"))
        }
        self.variables = {**own, "HOME": str(self.home), "CUDA_VISIBLE_DEVICES": self.card.uuid}
        self.command_count = len(list(logs.glob("*.out")))
        self._commands: list[Process] = []
        self._worker: Process | None = None
        # The processes that have outlived their worker.
        self._orphans: list[Any] = []

    def start(self, name: str, *command: object, **variables: str) -> Process:
        self.command_count += 1
        log = self.logs / f"{self.command_count:03}-{name}"
        self._commands.append(Process(command, log, {**self.variables, **variables}))
        return self._commands[-1]

    def submit(self, *args: object) -> Process:
        """Starts a command of sleap-rtc."""
        return self.start(str(args[0]), self.program, *args, "--json")

    def ask(self, *args: object) -> Any:
        """Runs a command of sleap-rtc, and returns its last line."""
        command = self.submit(*args)
        command.finish()
        return json.loads(command.output.splitlines()[-1])

    def direct(self, *args: object) -> Process:
        """Starts plain sleap-nn."""
        return self.start(f"sleap-nn-{args[0]}", self.sleap_nn, *args)

    def start_worker(self, *flags: str, variables: Mapping[str, str] = {}) -> Process:
        """Starts `up`, at the port that it had last time, and waits until it takes jobs."""
        port = [] if any(self.home.iterdir()) else ["--port", "0"]
        options = ["--host", "127.0.0.1", *port, "--no-invite", "--json", "--verbose", *flags]
        command = [self.program, "up", "--sleap-nn", self.sleap_nn, *options]
        self._worker = worker = self.start("up", *command, **variables)
        worker.until("its worker was ready", lambda: worker.events("ready"))
        return worker

    @property
    def has_worker(self) -> bool:
        return self._worker is not None and self._worker.is_running

    def worker(self) -> Process:
        """Returns the running worker, or starts one with the default settings."""
        if self._worker is not None and self.has_worker:
            return self._worker
        return self.start_worker()

    def kill_worker(self, *, with_trainers: bool) -> None:
        if self._worker is None:
            return
        self._orphans += self._worker.family()
        if with_trainers:
            kill_all(self._orphans)
            self._orphans.clear()
        self._worker.kill_alone()

    def end_commands(self) -> None:
        """Ends whatever a check has left running, apart from the worker."""
        for command in self._commands:
            if command is not self._worker:
                command.kill()

    def job_log(self, job: Process) -> str:
        """Returns what a finished job has logged, and fails if it has turned a shortcut off."""
        logs = self.submit("logs", job_id(job))
        logs.finish()
        text = "\n".join(line["text"] for line in logs.events("output"))
        require("[shortcut_off]" not in text, f"A shortcut failed. See {logs.name}.")
        # A worker that ends takes the job's shared Python with it.
        if self.worker().started_at < job.started_at:
            require("[shortcut_crash]" not in text, f"A shortcut crashed. See {logs.name}.")
        return text

    @contextmanager
    def holding(self, megabytes: int) -> Iterator[None]:
        """Runs a program beside the worker that holds that much of the GPU's memory."""
        holder = self.start("holder", sys.executable, "-c", HOLDER, megabytes)
        try:
            holder.until("it held the memory", lambda: "holding" in holder.output)
            yield
        finally:
            holder.kill()

    def labels(self, animals: int = 2, is_grey: bool = True) -> Path:
        clip = self._clip(is_grey)
        path = clip.with_name(f"{clip.stem}{animals}.pkg.slp")
        if not path.exists():
            scene.write_labels(path, clip, self.size.pixels, animals)
        return path

    def video(self, name: str, frames: int, is_grey: bool = True) -> Path:
        path = Path(f"{name}.mp4").resolve()
        scene.write_video(path, self._clip(is_grey), frames)
        return path

    def _clip(self, is_grey: bool) -> Path:
        path = Path("grey.mp4" if is_grey else "colour.mp4").resolve()
        if not path.exists():
            scene.write_clip(path, self.size.pixels, is_grey)
        return path


def job_id(job: Process) -> str:
    return str((job.events("submitted") or job.events("started"))[0]["job_id"])


def emptied(name: str) -> Path:
    """Returns a folder for results, without those of an earlier run of the same part."""
    folder = Path(name).resolve()
    if folder.exists():
        shutil.rmtree(folder)
    return folder
