"""Runs programs in a fork of `warm_server.py`, each as `python -c` would.

A reused fork answers a request only if it can take another. Otherwise it exits, and its exit code is
the program's. So no program runs in a process in which another has failed.
"""

import ctypes
import gc
import os
import signal
import socket
import sys
import types
import warnings
from typing import TYPE_CHECKING

from ..stage.program_state import PROCESS, NeedsOwnFork
from ..upstream.patching import undo_patches
from .fork_growth import MB, GrowthWatch
from .fork_roles import Role
from .warm_link import STREAMS, receive_request

if TYPE_CHECKING:
    from .warm_link import Request

SUCCEEDED, NEEDS_OWN_FORK = b"s", b"f"
PR_SET_PDEATHSIG = 1
# The memory that a model and CUDA may take.
MODEL_BYTES = 3_072 * MB


def close_streams(*streams: int) -> None:
    """A task ends only when no process has its streams open."""
    nothing = os.open(os.devnull, os.O_RDWR)
    for stream in streams:
        os.dup2(nothing, stream)
    os.close(nothing)


def set_variables(wanted: dict[str, str]) -> None:
    os.environ.update({name: text for name, text in wanted.items() if os.environ.get(name) != text})


def run_program(request: "Request", descriptors: list[int]) -> None:
    for descriptor, stream in zip(descriptors, STREAMS):
        os.dup2(descriptor, stream)
        os.close(descriptor)
    PROCESS.descriptors = descriptors[len(STREAMS) :]
    for stream, text in request["preface"]:
        os.write(stream, text)
    os.chdir(request["folder"])
    # Variables that the imports have set stay, as they would in a new process.
    set_variables(request["environment"])
    program, *args = request["args"]
    sys.argv = ["-c", *args]
    sys.modules["__main__"] = module = types.ModuleType("__main__")
    exec(program, vars(module))  # noqa: S102 - the worker's own program


def run_and_undo(request: "Request", descriptors: list[int]) -> bytes:
    """Returns the answer for the server. A failure is raised."""
    environment, path, folder = dict(os.environ), list(sys.path), os.getcwd()
    answer = SUCCEEDED
    try:
        # This also shows a warning again that an earlier task has had.
        with warnings.catch_warnings():
            run_program(request, descriptors)
    except NeedsOwnFork:
        answer = NEEDS_OWN_FORK
    except SystemExit as end:
        if end.code not in (None, 0):
            raise
    undo_patches()
    # This closes the files and decoders that the program has left open.
    gc.collect()
    for descriptor in PROCESS.descriptors:
        os.close(descriptor)
    for name in set(os.environ).difference(environment):
        del os.environ[name]
    set_variables(environment)
    sys.path = path
    os.chdir(folder)
    return answer


def run_in_turn(server: socket.socket, role: Role) -> None:
    PROCESS.is_reused = True
    growth, is_first = GrowthWatch(MODEL_BYTES if role is Role.MODEL else 0), True
    while received := receive_request(server):
        answer = run_and_undo(*received)
        if answer == SUCCEEDED:
            if reason := PROCESS.retirement or growth.check():
                print(f"This process is not reused, because {reason}")
                return
            if is_first:
                # Later collections skip the model and the program's imports.
                gc.freeze()
            is_first = False
        sys.stdout.flush()
        sys.stderr.flush()
        close_streams(*STREAMS)
        server.sendall(answer)


def run_fork(server: socket.socket, role: Role) -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    close_streams(0)
    if role is Role.TRACKER:
        PROCESS.model_server = os.getcwd()
    if role.is_reused:
        run_in_turn(server, role)
    elif received := receive_request(server):
        server.close()
        run_program(*received)
