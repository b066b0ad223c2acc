"""Stands in for `python -c PROGRAM ARG...`, which runs in a fork of `warm_server.py`.

Arguments: FOLDER OUTPUT EXTRAS PROGRAM ARG...

Output, signals and the exit status are the fork's. A server in another sandbox cannot see the
task's OUTPUT folder, and writes to FOLDER/output-TASK instead. OUTPUT is empty without a sandbox.

EXTRAS is a JSON list of further programs, which need no GPU and whose failure is only logged.

The GPU is idle while this program starts, so it imports slow modules only when it needs them.
"""

import marshal
import os
import signal
import socket
import sys

from .gpu_unneeded import give_up_gpu

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

SIGNALS = (signal.SIGINT, signal.SIGTERM)


def connect(folder: str) -> "socket.socket | None":
    """Waits until the server has finished its imports. Returns None if it has ended."""
    link = socket.socket(socket.AF_UNIX)
    own = os.getcwd()
    try:
        # A socket's path may have only about 100 bytes.
        os.chdir(folder)
        link.connect("socket")
        return link if link.recv(1) else None
    except (ConnectionError, FileNotFoundError):
        return None
    finally:
        os.chdir(own)


def run_in_fork(link: socket.socket, args: list[str]) -> int:
    request = {"args": args, "folder": os.getcwd(), "environment": dict(os.environ)}
    try:
        socket.send_fds(link, [b"."], [1, 2])
        link.sendall(marshal.dumps(request))
        # The server takes signals only after it has read the request.
        link.recv(1)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        answer = link.makefile("rb").readline()
    except ConnectionError:
        answer = b""
    # The kernel kills the fork when its server dies.
    return int(answer) if answer else -signal.SIGKILL


def run_in_new_python(args: list[str]) -> int:
    """Signals reach it through this process's group."""
    print("The job's shared Python process has ended; starting a new one", flush=True)
    pid = os.posix_spawn(sys.executable, [sys.executable, "-c", *args], os.environ, setsigmask=())
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def mirror(source: str, target: str) -> None:
    os.makedirs(target, exist_ok=True)
    if not os.listdir(source) and not os.listdir(target):
        return
    import shutil

    for entry in os.scandir(target):
        if entry.is_dir(follow_symlinks=False):
            shutil.rmtree(entry)
        else:
            os.unlink(entry)
    shutil.copytree(source, target, symlinks=True, dirs_exist_ok=True)


def is_asked_to_stop() -> bool:
    return os.path.exists(os.environ.get("SLEAP_RTC_STOP_REQUEST", ""))


class Task:
    """Runs the programs of one task in turn."""

    def __init__(self, folder: str, output: str) -> None:
        self._folder, self._output = folder, output
        self._transit = f"{folder}/output-{os.path.basename(os.path.dirname(output))}"
        self._link: socket.socket | None = None
        self._has_result = False
        self.is_signalled = False

    def run(self, args: list[str], succeeded: "Callable[[], None] | None" = None) -> int:
        """Returns the exit code, which is negative after a signal."""
        link = self._link = connect(self._folder)
        is_mirrored = link is not None and self._output != ""
        if is_mirrored:
            mirror(self._output, self._transit)
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        for number in SIGNALS:
            signal.signal(number, self._forward)
        code = run_in_new_python(args) if link is None else run_in_fork(link, args)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        self._has_result |= code == 0
        if code == 0 and succeeded is not None and not self.is_signalled:
            succeeded()
        # A signal does not interrupt this, so that the results are copied in full.
        if is_mirrored:
            mirror(self._transit, self._output)
        for number in SIGNALS:
            signal.signal(number, self._end)
        return code

    def _end(self, number: int, _frame: object) -> None:
        exit_with(0 if self._has_result and is_asked_to_stop() else -number)

    def _forward(self, number: int, _frame: object) -> None:
        self.is_signalled = True
        if self._link is not None:
            try:
                self._link.send(bytes([number]))
            except OSError:
                self._link = None


def exit_with(code: int) -> None:
    if code < 0:
        if code != -signal.SIGKILL:
            signal.signal(-code, signal.SIG_DFL)
        signal.raise_signal(-code)
    sys.exit(code)


def run_extras(task: Task, extras: str) -> None:
    import json

    for extra in json.loads(extras):
        if task.is_signalled:
            return
        print(extra["title"], flush=True)
        code = task.run(extra["args"])
        if code == -signal.SIGKILL and not task.is_signalled and not is_asked_to_stop():
            print(extra["rerun"], flush=True)
            os.environ["SLEAP_RTC_ALONE"] = "1"
            code = task.run(extra["args"])
            del os.environ["SLEAP_RTC_ALONE"]
        if code != 0 and os.path.lexists(extra["scratch"]):
            os.unlink(extra["scratch"])
        if code != 0 and is_asked_to_stop():
            print(extra["stopped"], flush=True)
            return
        # A signal to the whole job, as at a time limit, still ends it, so that it can run again.
        if -code in SIGNALS:
            exit_with(code)
        if code != 0:
            print(extra["killed" if code == -signal.SIGKILL else "failed"], flush=True)


def main(folder: str, output: str, extras: str, *args: str) -> None:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    task = Task(folder, output)
    has_extras = extras != "[]"
    code = task.run(list(args), give_up_gpu if has_extras else None)
    if code == 0 and has_extras:
        run_extras(task, extras)
    exit_with(code)
