"""Runs a function in a fork, and passes on how it has ended. Linux only."""

import contextlib
import ctypes
import os
import signal
import sys
from collections.abc import Callable

from .quick_exit import run_and_exit

PR_SET_PDEATHSIG = 1


def start_fork(work: Callable[[], object]) -> int:
    """The fork dies with this process, and never returns to its caller's code."""
    sys.stdout.flush()
    parent, pid = os.getpid(), os.fork()
    if pid > 0:
        return pid
    code = 1
    try:
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        if os.getppid() == parent:
            run_and_exit(work)
    except SystemExit as end:
        if isinstance(end.code, int):
            code = end.code
        else:
            print(end.code, file=sys.stderr)
    except BaseException:  # noqa: BLE001 - reported as Python does at its exit
        sys.excepthook(*sys.exc_info())
    finally:
        with contextlib.suppress(OSError):
            sys.stdout.flush()
        os._exit(code)


def exit_code_of(pid: int) -> int:
    """Waits for a fork. The code is negative after a signal."""
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def exit_like(code: int) -> None:
    if code < 0:
        if code != -signal.SIGKILL:
            signal.signal(-code, signal.SIG_DFL)
        signal.raise_signal(-code)
    sys.exit(code)
