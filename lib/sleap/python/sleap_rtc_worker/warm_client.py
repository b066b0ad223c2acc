"""Runs a task's stages in forks of `warm_server.py`. Arguments: FOLDER OUTPUT LATER... -- FIRST

Output, signals and the exit status are those of the first stage. The others need no GPU, and their
failure only causes a notice. FIRST is the arguments for `Stage`. In LATER, their count comes first.

A server in another sandbox cannot see the task's OUTPUT folder, and writes to FOLDER/output-TASK
instead. OUTPUT is empty without a sandbox.

This program starts for each video, while the GPU is idle. Importing `json`, `shutil`, `signal` and
`socket` would more than double its cost.
"""

import _signal
import _socket
import os
import sys

from .gpu_unneeded import give_up_gpu
from .output_transit import collect_results, discard_changes, remove, show_results
from .warm_link import SIGNALS, connect, run_in_fork


class Stage:
    """`warm_command.ts` lists the same fields. `args` are those of `python -c`."""

    def __init__(self, fields: "tuple[str, ...]") -> None:
        self.title, self.scratch, self.warnings = fields[:3]
        self.rerun, self.killed, self.failed, self.stopped = fields[3:7]
        self.args = list(fields[7:])


def run_in_new_python(args: list[str]) -> int:
    """Signals reach it through this process's group."""
    print("The job's shared Python process has ended; starting a new one", flush=True)
    pid = os.posix_spawn(sys.executable, [sys.executable, "-c", *args], os.environ, setsigmask=())
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def is_asked_to_stop() -> bool:
    return os.path.exists(os.environ.get("SLEAP_RTC_STOP_REQUEST", ""))


class Task:
    """Runs the programs of one task in turn."""

    def __init__(self, folder: str, output: str) -> None:
        self._folder, self._output = folder, output
        self._transit = f"{folder}/output-{os.path.basename(os.path.dirname(output))}"
        self._is_transit_current = False
        self._link: _socket.socket | None = None
        self.last_signal = 0

    def run(self, stage: Stage, gives_up_gpu: bool = False) -> int:
        """Returns the exit code, which is negative after a signal."""
        try:
            return self._run(stage, gives_up_gpu)
        except OSError as error:
            self._is_transit_current = False
            print(f"OSError: {error}", file=sys.stderr, flush=True)
            return 1

    def _run(self, stage: Stage, gives_up_gpu: bool) -> int:
        link = connect(self._folder)
        is_mirrored = link is not None and self._output != ""
        if is_mirrored and not self._is_transit_current:
            show_results(self._transit, self._output)
        # From here on, no signal ends this process, so that the results are copied in full.
        _signal.pthread_sigmask(_signal.SIG_BLOCK, SIGNALS)
        for number in SIGNALS:
            _signal.signal(number, self._forward)
        self._link = link
        if self.last_signal:
            code = -self.last_signal
        else:
            code = run_in_new_python(stage.args) if link is None else run_in_fork(link, stage.args)
        self._link = None
        _signal.pthread_sigmask(_signal.SIG_UNBLOCK, SIGNALS)
        if code == 0 and gives_up_gpu and not self.last_signal:
            give_up_gpu()
        if is_mirrored:
            self._collect(stage, code)
        # A failure is followed by changes to the output.
        self._is_transit_current = is_mirrored and code == 0
        return code

    def _collect(self, stage: Stage, code: int) -> None:
        is_lost = code != 0 and stage.scratch != ""
        try:
            if is_lost:
                remove(self._transit + stage.scratch.removeprefix(self._output))
            collect_results(self._transit, self._output, may_replace=not is_lost)
        except OSError:
            # The warning and the later stages need the space.
            discard_changes(self._transit, self._output)
            raise

    def _forward(self, number: int, _frame: object) -> None:
        self.last_signal = number
        if self._link is not None:
            try:
                self._link.send(bytes([number]))
            except OSError:
                self._link = None


def exit_with(code: int) -> None:
    if code < 0:
        if code != -_signal.SIGKILL:
            _signal.signal(-code, _signal.SIG_DFL)
        _signal.raise_signal(-code)
    sys.exit(code)


def warn(stage: Stage, line: str) -> None:
    print(line, flush=True)
    if not stage.warnings:
        return
    try:
        with open(stage.warnings, "a", encoding="utf-8") as file:
            print(line, file=file)
    except OSError as error:
        # A full disk must not cost the results either.
        print(f"Cannot save this warning: {error}", flush=True)


def failure_notice(stage: Stage, code: int) -> str:
    import signal

    if code == -signal.SIGKILL:
        return stage.killed
    names = {-number: number.name for number in signal.Signals}
    return stage.failed.replace("{end}", names.get(code, f"exit code {code}"))


def run_optional(task: Task, stage: Stage) -> None:
    if is_asked_to_stop():
        if stage.warnings:
            warn(stage, stage.stopped)
        return
    print(stage.title, flush=True)
    code = task.run(stage)
    if code == -_signal.SIGKILL and not task.last_signal and not is_asked_to_stop():
        print(stage.rerun, flush=True)
        os.environ["SLEAP_RTC_ALONE"] = "1"
        code = task.run(stage)
        del os.environ["SLEAP_RTC_ALONE"]
    if code == 0:
        return
    remove(stage.scratch)
    if is_asked_to_stop():
        warn(stage, stage.stopped)
    elif -code in SIGNALS:
        # A signal to the whole job, as at a time limit, still ends it, so that it can run again.
        exit_with(code)
    else:
        warn(stage, failure_notice(stage, code))


def main(folder: str, output: str, *fields: str) -> None:
    _signal.signal(_signal.SIGINT, _signal.SIG_DFL)
    others = []
    while fields[0] != "--":
        end = 1 + int(fields[0])
        others.append(Stage(fields[1:end]))
        fields = fields[end:]
    first = Stage(fields[1:])
    # A job of one step does not announce it. A stage whose loss is only logged is no further step.
    if any(stage.warnings for stage in others):
        print(first.title, flush=True)
    task = Task(folder, output)
    code = task.run(first, gives_up_gpu=bool(others))
    if code == 0:
        for stage in others:
            run_optional(task, stage)
    exit_with(code)
