"""Runs a task's stages in forks of `warm_server.py`. Arguments: ORDER OPTION...

Output, signals and the exit status are those of the first stage, which also gets the options. The
others need no GPU, and their failure only causes a notice. One that is no Python program runs as a
child process.

A server in another sandbox cannot see the task's output folder, and writes to `output-TASK` in its
own folder instead. Its checkpoints pass through `checkpoints-TASK` in the same way.

This program starts for each video, while the GPU is idle. Importing `json`, `shutil`, `signal` and
`socket` would more than double its cost, and so would `site`.
"""

import _json
import _signal
import _socket
import os
import sys

from ..stage.gpu_unneeded import give_up_gpu
from ..warm.output_transit import (
    collect_checkpoints,
    collect_results,
    discard_changes,
    remove,
    show_results,
)
from ..warm.warm_link import SIGNALS, connect, forward_signal, run_in_fork

TYPE_CHECKING = False
if TYPE_CHECKING:
    from ..stage.stage_order import Notices, OptionalStage, StageOrder, TaskOrder

CHECKPOINTS_VARIABLE = "SLEAP_RTC_CHECKPOINTS"
STOP_VARIABLE = "SLEAP_RTC_STOP_REQUEST"
# `stop_request.py` has the same name, and imports too much.
KEEPS_FRAMES = "SLEAP_RTC_KEEPS_FRAMES" in os.environ
# The same holds for `progress.py`, which writes such lines.
LOADING_REPORT = b'sleap-rtc: progress {"phase": "loading"}\n'


class JsonDefaults:
    """The settings that `json.loads` gives its scanner."""

    strict = True
    object_hook = object_pairs_hook = array_hook = None
    parse_int, parse_float, parse_constant = int, float, float


def run_as_child(executable: str, args: list[str]) -> int:
    """Signals reach it through this process's group."""
    pid = os.posix_spawn(executable, [executable, *args], os.environ, setsigmask=())
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def is_asked_to_stop() -> bool:
    return os.path.exists(os.environ.get(STOP_VARIABLE, ""))


class Task:
    """Runs the programs of one task in turn."""

    def __init__(self, folder: str, output: str) -> None:
        self._folder, self._output = folder, output
        self._name = os.path.basename(os.path.dirname(output))
        self._transit = f"{folder}/output-{self._name}"
        self._is_transit_current = False
        self._link: _socket.socket | None = None
        self.last_signal = 0
        # Set once a stop has ended the prediction. The later stages then run as usual.
        self._is_stop_done = False

    @property
    def is_stopping(self) -> bool:
        return is_asked_to_stop() and not self._is_stop_done

    def run(self, stage: "StageOrder", gives_up_gpu: bool = False) -> int:
        """Returns the exit code, which is negative after a signal."""
        try:
            return self._run(stage, gives_up_gpu)
        except OSError as error:
            self._is_transit_current = False
            print(f"OSError: {error}", file=sys.stderr, flush=True)
            return 1

    def _run(self, stage: "StageOrder", gives_up_gpu: bool) -> int:
        is_python = stage["args"][0] == "-c"
        keeps_frames = KEEPS_FRAMES and "optional" not in stage
        if keeps_frames:
            # The server may still be importing sleap-nn.
            os.write(1, LOADING_REPORT)
        if keeps_frames and is_asked_to_stop():
            # A server in another sandbox cannot see the request, so it gets a path that it can see.
            os.environ[STOP_VARIABLE] = self._folder
            self._is_stop_done = True
        link = connect(self._folder) if is_python else None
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
        elif not is_python:
            code = run_as_child(stage["executable"], stage["args"])
        elif link is None:
            notice = "The job's shared Python process has ended; starting a new one"
            print(f"[shortcut_crash] {notice}", flush=True)
            code = run_as_child(sys.executable, stage["args"])
        elif is_mirrored and keeps_frames and CHECKPOINTS_VARIABLE in os.environ:
            code = self._run_with_checkpoints(link, stage)
        else:
            code = run_in_fork(link, stage["args"][1:], stage.get("reuse"))
        self._link = None
        _signal.pthread_sigmask(_signal.SIG_UNBLOCK, SIGNALS)
        if code == 0 and keeps_frames and self.last_signal == _signal.SIGINT:
            self.last_signal, self._is_stop_done = 0, True
        if code == 0 and gives_up_gpu and not self.last_signal:
            give_up_gpu()
        if is_mirrored:
            self._collect(stage, code)
        # A failure is followed by changes to the output.
        self._is_transit_current = is_mirrored and code == 0
        return code

    def _run_with_checkpoints(self, link: _socket.socket, stage: "StageOrder") -> int:
        folder = os.environ[CHECKPOINTS_VARIABLE]
        transit = os.environ[CHECKPOINTS_VARIABLE] = f"{self._folder}/checkpoints-{self._name}"
        os.makedirs(transit, exist_ok=True)
        try:
            return run_in_fork(
                link,
                stage["args"][1:],
                stage.get("reuse"),
                meanwhile=lambda: collect_checkpoints(transit, folder),
            )
        finally:
            os.environ[CHECKPOINTS_VARIABLE] = folder
            collect_checkpoints(transit, folder)
            remove(transit)

    def _collect(self, stage: "StageOrder", code: int) -> None:
        is_lost = code != 0 and "optional" in stage
        try:
            if is_lost:
                remove(self._transit + stage["optional"]["scratch"].removeprefix(self._output))
            collect_results(self._transit, self._output, may_replace=not is_lost)
        except OSError:
            # The warning and the later stages need the space.
            discard_changes(self._transit, self._output)
            raise

    def _forward(self, number: int, _frame: object) -> None:
        self.last_signal = number
        if self._link is not None:
            forward_signal(self._link, number)


def exit_with(code: int) -> None:
    if code < 0:
        if code != -_signal.SIGKILL:
            _signal.signal(-code, _signal.SIG_DFL)
        _signal.raise_signal(-code)
    # Every line is flushed already.
    os._exit(code)


def report_loss(stage: "OptionalStage", cause: str, has_failed: bool) -> None:
    from ..stage.stage_outcome import record_missing_export

    line = stage["loss"] + cause
    print(line, flush=True)
    if "warnings" not in stage:
        return
    try:
        with open(stage["warnings"], "a", encoding="utf-8") as file:
            print(line, file=file)
        if "outcomes" in stage:
            record_missing_export(stage["outcomes"], line, has_failed)
    except OSError as error:
        # A full disk must not cost the results either.
        print(f"Cannot save this warning: {error}", flush=True)


def failure_notice(notices: "Notices", code: int) -> str:
    import signal

    if code == -signal.SIGKILL:
        return notices["killed"]
    names = {-number: number.name for number in signal.Signals}
    return notices["failed"].replace("{end}", names.get(code, f"exit code {code}"))


def announce(stage: "StageOrder") -> None:
    print(stage.get("announcement", stage["title"]), flush=True)


def run_optional(task: Task, stage: "StageOrder", notices: "Notices") -> None:
    optional = stage["optional"]
    if task.is_stopping:
        if "warnings" in optional:
            report_loss(optional, notices["stopped"], has_failed=False)
        return
    announce(stage)
    code = task.run(stage)
    if code == -_signal.SIGKILL and not task.last_signal and not task.is_stopping:
        print(notices["rerun"], flush=True)
        os.environ["SLEAP_RTC_ALONE"] = "1"
        code = task.run(stage)
        del os.environ["SLEAP_RTC_ALONE"]
    if code == 0:
        return
    remove(optional["scratch"])
    if task.is_stopping:
        report_loss(optional, notices["stopped"], has_failed=False)
    elif -code in SIGNALS:
        # A signal to the whole job, as at a time limit, still ends it, so that it can run again.
        exit_with(code)
    else:
        report_loss(optional, failure_notice(notices, code), has_failed=True)


def main(text: str, *options: str) -> None:
    _signal.signal(_signal.SIGINT, _signal.SIG_DFL)
    order: TaskOrder = _json.make_scanner(JsonDefaults)(text, 0)[0]  # type: ignore[arg-type]
    first, *others = order["stages"]
    first["args"] += options
    # A job of one step does not announce it. A stage whose loss is only logged is no further step.
    if any("warnings" in stage["optional"] for stage in others):
        announce(first)
    task = Task(order["server"], order["output"] or "")
    code = task.run(first, gives_up_gpu=bool(others))
    if code == 0:
        for stage in others:
            run_optional(task, stage, order["notices"])
    exit_with(code)
