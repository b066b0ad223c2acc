"""Runs sleap-rtc as several machines on loopback, each with its own home folder. Linux only."""

from __future__ import annotations

import atexit
import ctypes
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
DENO = (
    os.environ.get("DENO") or shutil.which("deno") or sys.exit("Run this with `deno task compat`.")
)
DENO_DIR = json.loads(subprocess.check_output([DENO, "info", "--json"]))["denoDir"]
# A script that runs in the namespaces of frozen_lab.py gets its folder from the one outside.
GIVEN_FOLDER = os.environ.get("TEST_LAB_FOLDER")
TEMP = Path(GIVEN_FOLDER or tempfile.mkdtemp(prefix="rtc-"))
(TEMP / "logs").mkdir(exist_ok=True)
PATIENCE = 300  # Seconds for one step. It only guards against a hang, also on a busy machine.
_numbers = itertools.count()


def build_program(tree: Path, bundle: Path) -> list[str]:
    """Returns the command that runs a source tree's bundle, which it builds at `bundle`.

    That is what users install, and it starts in less than half the time.
    """
    subprocess.run(
        [DENO, "run", "-A", "--quiet", "scripts/bundle.ts", bundle], cwd=tree, check=True
    )
    arguments: list[str] = json.loads((bundle / "launch.json").read_text())
    return [DENO, *(word.replace("{bundle}", str(bundle)) for word in arguments)]


def until(condition: Callable[[], object], seconds: float) -> bool:
    end = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() < end:
        time.sleep(0.1)
    return bool(value)


def wait_for(what: str, condition: Callable[[], object]) -> None:
    assert until(condition, PATIENCE), f"timed out waiting for {what}"


def descendants() -> list[int]:
    """The ids of all living processes that this one has started, directly or not."""
    children: dict[int, list[int]] = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            state, parent = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[:2]
        except (OSError, IndexError):
            continue
        if state != "Z":
            children.setdefault(int(parent), []).append(int(pid))
    found = [os.getpid()]
    for ancestor in found:
        found += children.get(ancestor, [])
    return found[1:]


def kill(find: Callable[[], list[int]]) -> None:
    """Freezes, then kills the processes that find() lists, so that none can react to another's end."""
    while pids := find():
        for number, pid in itertools.product((signal.SIGSTOP, signal.SIGKILL), pids):
            try:
                os.kill(pid, number)
            except ProcessLookupError:
                pass
        time.sleep(0.1)


class Process:
    def __init__(self, words: Sequence[object], folder: Path, env: dict[str, str]) -> None:
        stem = TEMP / "logs" / f"{next(_numbers):03}-{folder.name}"
        self._out, self._err = Path(f"{stem}.out"), Path(f"{stem}.err")
        with self._out.open("w") as out, self._err.open("w") as err:
            self.child = subprocess.Popen(
                [str(word) for word in words],
                cwd=folder,
                env=env,
                stdout=out,
                stderr=err,
                stdin=subprocess.DEVNULL,
                start_new_session=True,
            )

    @property
    def code(self) -> int | None:
        return self.child.poll()

    @property
    def out(self) -> str:
        return self._out.read_text(errors="replace")

    @property
    def err(self) -> str:
        return self._err.read_text(errors="replace")

    @property
    def objects(self) -> list[Json]:
        return [json.loads(line) for line in self.out.split("\n")[:-1] if line[:1] == "{"]

    @property
    def last(self) -> Json:
        return (self.objects or [{}])[-1]

    def wait(self, seconds: float = PATIENCE) -> Process:
        if not until(lambda: self.code is not None, seconds):
            self.child.kill()
            self.child.wait()
        return self

    def stop(self, seconds: float = 15) -> Process:
        """Sends SIGTERM, and kills it after `seconds`. Give PATIENCE if its exit code counts."""
        self.child.terminate()
        return self.wait(seconds)

    def complaint(self) -> str:
        return f"exit code {self.code}: {self.last.get('message') or (self.err.strip().splitlines() or [''])[-1]}"

    def ok(self) -> Json:
        """The last JSON object of a command that must succeed."""
        assert self.code == 0, self.complaint()
        return self.last

    def event(self, name: str | None = None, seconds: float = PATIENCE) -> Json:
        """Waits for the first JSON object of that event, or for any."""

        def find() -> Json | None:
            return next((each for each in self.objects if name in (None, each.get("event"))), None)

        until(lambda: find() or self.code is not None, seconds)
        found = find()
        assert found, (f"no {name} event; " if name else "") + self.complaint()
        return found

    def events(self, name: str, count: int) -> None:
        """Waits until it has printed that many objects of that event."""
        wait_for(
            f"{count} {name} events",
            lambda: sum(each.get("event") == name for each in self.objects) >= count,
        )


class Machine:
    def __init__(self, name: str, program: list[str], invite: str = "", **env: str) -> None:
        self.home, self.program = TEMP / name, program
        self.home.mkdir(exist_ok=True)
        self.env = {
            "HOME": str(self.home),
            "PATH": "/usr/bin:/bin",
            "DENO_DIR": DENO_DIR,
            "NO_COLOR": "1",
            "TMPDIR": str(self.home),
            "DENO_NO_UPDATE_CHECK": "1",
            "SLEAP_RTC_INVITE": invite,
            "SLEAP_RTC_PLAIN_TRAINER": "1",
            **env,
        }

    def processes(self) -> list[int]:
        """The ids of the processes that we have started on this machine, directly or not."""

        def is_here(pid: int) -> bool:
            try:
                variables = Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
            except OSError:
                return False
            return f"HOME={self.home}".encode() in variables

        return list(filter(is_here, descendants()))

    def start(self, *args: str) -> Process:
        return Process([*self.program, *args], self.home, self.env)

    def run(self, *args: str, seconds: float = PATIENCE) -> Process:
        return self.start(*args).wait(seconds)

    def ask(self, *args: str) -> Json:
        return self.run(*args, "--json").ok()

    def serve(self, *args: str) -> Process:
        """Starts a server or a worker and waits until it is ready."""
        process = self.start(*args, "--json")
        assert "error" not in process.event(), process.wait().complaint()
        return process


@atexit.register
def _clean_up() -> None:
    kill(descendants)
    if GIVEN_FOLDER:
        return
    if os.environ.get("KEEP"):
        print(f"Kept {TEMP}", file=sys.stderr)
    else:
        shutil.rmtree(TEMP, ignore_errors=True)


def _abort(number: int, _frame: object) -> None:
    """A normal exit would first wait for the threads that run the labs."""
    _clean_up()
    os._exit(128 + number)


ctypes.CDLL(None).prctl(
    36, 1, 0, 0, 0
)  # PR_SET_CHILD_SUBREAPER: detached processes stay our descendants.
signal.signal(signal.SIGTERM, _abort)
signal.signal(signal.SIGINT, _abort)
