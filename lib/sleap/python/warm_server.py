"""Imports modules once, then runs each task's program in a fork. Arguments: FOLDER MODULE...

`warm_client.py` connects to the socket in FOLDER. The server sends one byte when it is ready, and
another once it has the client's stdout, stderr and JSON line. The client then sends one byte for
each signal to pass on. The last answer is the fork's exit code, which is negative after a signal.

The server exits when its standard input closes, but not while a fork runs.
"""

import contextlib
import ctypes
import gc
import importlib
import inspect
import json
import mmap
import os
import pickle
import select
import signal
import socket
import sys
import tempfile
import threading
import types
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    # At run time, the text of these files precedes this one.
    from fork_safety import is_cuda_initialized, postpone_cuda  # noqa: TC004
    from quick_exit import run_and_exit  # noqa: TC004

# How often an idle server checks that its packages are still the installed ones.
RECHECK_S = 60
OOM_SCORE = Path("/proc/self/oom_score_adj")
# A model's parsed configuration takes some 50 kB. Only the used pages take memory.
PARSED_BYTES_MAX = 16 * 1024 * 1024
POLL_S = 0.01
PR_SET_PDEATHSIG = 1
STREAMS = (1, 2)


@contextlib.contextmanager
def captured(stream: int, texts: dict[int, bytes]) -> Iterator[None]:
    original = os.dup(stream)
    with tempfile.TemporaryFile() as file:
        os.dup2(file.fileno(), stream)
        try:
            yield
        finally:
            os.dup2(original, stream)
            os.close(original)
        file.seek(0)
        texts[stream] = file.read()


def preload(modules: list[str]) -> dict[int, bytes]:
    """Returns what the imports printed, which belongs in the log of every task."""
    printed: dict[int, bytes] = {}
    postpone_cuda()
    gc.disable()
    # PyTorch's idle threads otherwise spin, which slows a prediction on the CPU several times
    # if other work runs beside it.
    os.environ.setdefault("OMP_WAIT_POLICY", "PASSIVE")
    with captured(1, printed), captured(2, printed):
        for module in modules:
            # Versions differ in their modules. A task that needs a missing one reports that itself.
            with contextlib.suppress(ImportError):
                importlib.import_module(module)
        parse_configs_once()
    # Lightning calls this when it loads a model. It searches all modules for each frame whose file
    # is not in the index, which would take a quarter of a short task.
    inspect.stack()
    inspect.modulesbyfile["<string>"] = "__main__"
    # Otherwise each fork's garbage collector would copy all of these objects' pages.
    gc.freeze()
    gc.enable()
    return printed


def parse_configs_once() -> None:
    """A prediction parses each model's configuration five times, which is half of a short task.

    The job's later tasks get the results through shared memory. Forks run one at a time.
    """
    try:
        from omegaconf import OmegaConf
    except ImportError:
        return
    plain_load = OmegaConf.load
    store = mmap.mmap(-1, PARSED_BYTES_MAX)
    store.write(pickle.dumps({}))

    def load(file_: Any) -> Any:
        if not isinstance(file_, (str, os.PathLike)):
            return plain_load(file_)
        with open(file_, "rb") as file:
            text = file.read()
        parsed: dict[bytes, bytes] = pickle.loads(store)
        if text not in parsed:
            parsed[text] = pickle.dumps(plain_load(file_))
            stored = pickle.dumps(parsed)
            if len(stored) <= len(store):
                store[: len(stored)] = stored
        # Each caller gets a copy that it may change.
        return pickle.loads(parsed[text])

    OmegaConf.load = staticmethod(load)


def signal_group(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(pid, number)


def supervise(pid: int, link: socket.socket) -> int:
    """Waits for a fork, and kills it if its client is gone. Nothing of its group survives."""
    with contextlib.suppress(ConnectionError):
        while os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
            if select.select([link], [], [], POLL_S)[0]:
                number = link.recv(1)
                if not number:
                    break
                signal_group(pid, number[0])
    signal_group(pid, signal.SIGKILL)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def fork_for(link: socket.socket) -> Any:
    """Serves one client. Returns its request in the fork, and None in the server."""
    link.sendall(b".")
    streams = socket.recv_fds(link, 1, len(STREAMS))[1]
    try:
        with link.makefile("rb") as lines:
            line = lines.readline()
        if not line.endswith(b"\n"):
            return None
        link.sendall(b".")
        pid = os.fork()
        # Both sides do this, so that the group exists whichever runs first.
        with contextlib.suppress(PermissionError):
            os.setpgid(pid, pid)
        if pid == 0:
            ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
            with open(os.devnull) as nothing:
                os.dup2(nothing.fileno(), 0)
            for stream, target in zip(streams, STREAMS):
                os.dup2(stream, target)
            return json.loads(line)
    finally:
        for stream in streams:
            os.close(stream)
    link.sendall(f"{supervise(pid, link)}\n".encode())
    return None


def exit_with_worker(serving: threading.Lock) -> None:
    while os.read(0, 1):
        pass
    with serving:
        os._exit(0)


def installed_packages() -> set[tuple[Path, int]]:
    """Changes if a package is upgraded. A fork would then mix its old and new modules."""
    records = (record for folder in sys.path for record in Path(folder).glob("*.dist-info"))
    return {(record, record.stat().st_mtime_ns) for record in records}


@contextlib.contextmanager
def killed_first() -> Iterator[None]:
    """If memory runs out, the kernel kills this process instead of one that is working."""
    usual = None
    with contextlib.suppress(OSError):
        score = OOM_SCORE.read_text()
        OOM_SCORE.write_text("1000")
        usual = score
    yield
    if usual is not None:
        OOM_SCORE.write_text(usual)


def serve(folder: str, modules: list[str]) -> tuple[Any, dict[int, bytes]]:
    """Returns only in a fork."""
    serving = threading.Lock()
    threading.Thread(target=exit_with_worker, args=[serving], daemon=True).start()
    # A socket's path may have only about 100 bytes.
    os.chdir(folder)
    with socket.socket(socket.AF_UNIX) as server:
        server.bind("socket")
        server.listen()
        print("listening", flush=True)
        packages = installed_packages()
        with killed_first():
            printed = preload(modules)
        if is_cuda_initialized():
            gc.unfreeze()
            sys.exit("An import initialized CUDA, which a fork cannot use")
        print("imported", flush=True)
        while True:
            with killed_first():
                has_client = select.select([server], [], [], RECHECK_S)[0]
            if installed_packages() != packages:
                os._exit(0)
            if has_client:
                with serving, server.accept()[0] as link, contextlib.suppress(ConnectionError):
                    request = fork_for(link)
                    if request is not None:
                        return request, printed


def run(request: Any, printed: dict[int, bytes]) -> None:
    """Behaves like `python -c`."""
    for stream, text in printed.items():
        os.write(stream, text)
    os.chdir(request["folder"])
    # Variables that the imports have set stay, as they would in a new process.
    os.environ.update(request["environment"])
    program, *args = request["args"]
    sys.argv = ["-c", *args]
    sys.modules["__main__"] = module = types.ModuleType("__main__")
    run_and_exit(lambda: exec(program, vars(module)))  # noqa: S102 - the worker's own program


run(*serve(sys.argv[1], sys.argv[2:]))
