"""The program ``sleap-rtc``, which does the work. Knows how to call it, not what it is asked."""

from __future__ import annotations

import atexit
import json
import os
import shutil
import subprocess
import sys
import threading
import weakref
from pathlib import Path
from typing import Any, Dict, Iterator, List, Optional, Sequence, Union

from sleap_rtc_launcher import cache_variables, packaged_command

from .error import SleapRtcError

#: One line of what the program prints with ``--json``.
Event = Dict[str, Any]

#: Of what the program writes beside its events, so much is kept for an error. Higher: more memory.
SAID_LINES_MAX = 20


class Program:
    """How the program is called: its words, and the room's invite."""

    def __init__(
        self, words: Union[str, Path, Sequence[str], None], invite: Union[str, Path, None]
    ) -> None:
        self._words = _find(words)
        self._invite = invite

    def ask(self, command: str, *arguments: str) -> Event:
        """What the program answers, in one object.

        Raises:
            SleapRtcError: Where it answers that it cannot.
        """
        answer: Event = {}
        # The program gives up by itself where nobody answers it.
        for answer in Run(self, [command, *arguments]).events():
            pass
        return answer

    def start(self, arguments: Sequence[str]) -> "subprocess.Popen[str]":
        """Starts it in a session of its own: Ctrl-C in Python is not meant for it."""
        environment = {**os.environ, "NO_COLOR": "1"}
        if self._words == packaged_command():
            environment.update(cache_variables())
        options: List[str] = []
        invite = self._invite
        if isinstance(invite, str) and invite.startswith("sleap1."):
            # Never as an argument: everybody on this machine can read those.
            environment["SLEAP_RTC_INVITE"] = invite
        elif invite is not None:
            options = ["--invite-file", os.fspath(invite)]
        return subprocess.Popen(
            [*self._words, *arguments, *options, "--json"],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            encoding="utf-8",
            env=environment,
            start_new_session=True,
        )


class Run:
    """One call of the program. Ends with Python; the jobs that it has sent go on."""

    _running: "weakref.WeakSet[Run]" = weakref.WeakSet()

    def __init__(self, program: Program, arguments: Sequence[str]) -> None:
        #: Whether a worker keeps its job, which has not started yet.
        self.is_queued = False
        self._process = program.start(arguments)
        self._said: List[str] = []
        self._listener = threading.Thread(target=self._listen, daemon=True)
        self._listener.start()
        self._running.add(self)

    def events(self) -> Iterator[Event]:
        """Every object that it prints, as it comes.

        Raises:
            SleapRtcError: Where the last one is an error, or it ends without a word.
        """
        output = self._process.stdout
        assert output is not None
        last: Event = {}
        with output:
            for line in output:
                last = json.loads(line)
                if last.get("event") != "error":
                    yield last
        exit_code = self._process.wait()
        self._listener.join()
        if last.get("event") == "error":
            raise SleapRtcError(
                last["message"],
                last["error"],
                last["exit_code"],
                last.get("job_id"),
                last.get("is_queued", False),
            )
        if exit_code != 0:
            said = "\n".join(self._said) or f"sleap-rtc exited with code {exit_code}"
            raise SleapRtcError(said, exit_code=exit_code)

    def end(self) -> None:
        """As Ctrl-C does: a job that runs goes on without the program."""
        if self._process.poll() is None:
            self._process.terminate()

    def leave(self) -> None:
        """Ends the program and leaves its job in the room. Ctrl-C would withdraw a queued one."""
        if self.is_queued:
            self._process.kill()
        else:
            self.end()

    def _listen(self) -> None:
        errors = self._process.stderr
        assert errors is not None
        with errors:
            for line in errors:
                self._said = [*self._said[1 - SAID_LINES_MAX :], line.rstrip()]


def _find(words: Union[str, Path, Sequence[str], None]) -> List[str]:
    if words is None:
        packaged = packaged_command()
        if packaged is not None:
            return packaged
        found = shutil.which("sleap-rtc", path=_search_path())
        if found is None:
            raise SleapRtcError(
                "The sleap-rtc program was not found. Install it as described in the README, "
                "or pass its path with Room(program=...).",
                "settings",
                2,
            )
        return [found]
    return [os.fspath(words)] if isinstance(words, (str, Path)) else list(words)


def _search_path() -> str:
    folders = os.environ.get("PATH", os.defpath).split(os.pathsep)
    # Where the install script puts it: notebooks that a desktop starts have no PATH of a shell.
    folders.append(os.path.join(os.path.expanduser("~"), ".local", "bin"))
    # Last: the Python original has a program of the same name, which lies beside its Python.
    beside = os.path.dirname(sys.executable)
    return os.pathsep.join(sorted(folders, key=lambda folder: folder == beside))


@atexit.register
def _end_all() -> None:
    for run in list(Run._running):
        run.leave()
