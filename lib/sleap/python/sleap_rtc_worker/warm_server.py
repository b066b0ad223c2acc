"""Imports modules once, then runs each task's program in a fork. Arguments: FOLDER MODULE...

`warm_client.py` connects to the socket in FOLDER. The server sends one byte when it is ready, and
another once it has the client's stdout, stderr and request. The client then sends one byte for
each signal to pass on. The last answer is the fork's exit code, which is negative after a signal.

Several forks may run at once: one on the GPU, and others in CPU slots. The server exits when its
standard input closes, but not while it has a client.
"""

import contextlib
import ctypes
import gc
import hashlib
import importlib
import inspect
import marshal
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
from typing import Any

from .fork_safety import is_cuda_initialized, postpone_cuda
from .quick_exit import run_and_exit

# How often an idle server checks that its packages are still the installed ones.
RECHECK_S = 60
OOM_SCORE = Path("/proc/self/oom_score_adj")
POLL_S = 0.01
PR_SET_PDEATHSIG = 1
# These are on the stack when a model is loaded, so the index in `preload` must have their files.
PREDICTING_PROGRAMS = ("prediction_entry", "tracking_entry", "predict_shard")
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
    for program in PREDICTING_PROGRAMS:
        importlib.import_module(f".{program}", __package__)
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

    The job's later tasks get the results through files in the current folder.
    """
    try:
        from omegaconf import OmegaConf
    except ImportError:
        return
    plain_load = OmegaConf.load
    store = Path("configs").resolve()
    store.mkdir()

    def load(file_: Any) -> Any:
        if not isinstance(file_, (str, os.PathLike)):
            return plain_load(file_)
        parsed = store / hashlib.sha256(Path(file_).read_bytes()).hexdigest()
        if not parsed.exists():
            # Another fork may be reading it at the same time.
            unfinished = parsed.with_suffix(f".{os.getpid()}")
            unfinished.write_bytes(pickle.dumps(plain_load(file_)))
            unfinished.replace(parsed)
        # Each caller gets a copy that it may change.
        return pickle.loads(parsed.read_bytes())

    OmegaConf.load = staticmethod(load)


def signal_group(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(pid, number)


def start_fork(link: socket.socket) -> tuple[int, Any]:
    """Reads a client's request, and returns it with the result of `os.fork`."""
    streams = socket.recv_fds(link, 1, len(STREAMS))[1]
    try:
        with link.makefile("rb") as file:
            request = marshal.load(file)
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
        return pid, request
    finally:
        for stream in streams:
            os.close(stream)


def end_fork(pid: int, link: socket.socket) -> None:
    """Reports its exit code. Nothing of its group survives."""
    signal_group(pid, signal.SIGKILL)
    code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    with contextlib.suppress(ConnectionError):
        link.sendall(f"{code}\n".encode())


def keeps_running(pid: int, link: socket.socket, is_readable: bool) -> bool:
    """Passes on a client's signal. Returns False if the fork has exited or its client is gone."""
    if is_readable:
        number = b""
        with contextlib.suppress(ConnectionError):
            number = link.recv(1)
        if not number:
            return False
        signal_group(pid, number[0])
    return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None


def serve_clients(server: socket.socket, packages: set[tuple[str, int]]) -> Any:
    """Returns a request in its fork, and None in the server once it has no client."""
    # The fork of each client that has sent its request.
    forks: dict[socket.socket, int | None] = {}
    while True:
        readable = select.select([server, *forks], [], [], POLL_S)[0]
        for link, pid in list(forks.items()):
            if pid is not None:
                if keeps_running(pid, link, link in readable):
                    continue
                end_fork(pid, link)
            elif link not in readable:
                continue
            else:
                with contextlib.suppress(ConnectionError, EOFError):
                    forks[link], request = start_fork(link)
                    if forks[link] != 0:
                        continue
                    for inherited in forks:
                        inherited.close()
                    return request
            link.close()
            del forks[link]
        if server in readable:
            link = server.accept()[0]
            if installed_packages() == packages:
                forks[link] = None
                with contextlib.suppress(ConnectionError):
                    link.sendall(b".")
            elif forks:
                link.close()
            else:
                os._exit(0)
        if not forks:
            return None


def exit_with_worker(serving: threading.Lock) -> None:
    while os.read(0, 1):
        pass
    with serving:
        os._exit(0)


def installed_packages() -> set[tuple[str, int]]:
    """Changes if a package is upgraded. A fork would then mix its old and new modules."""
    folders = [path for path in sys.path if os.path.isdir(path) and os.access(path, os.R_OK)]
    entries = (entry for folder in folders for entry in os.scandir(folder))
    records = (entry for entry in entries if entry.name.endswith(".dist-info"))
    return {(record.path, record.stat().st_mtime_ns) for record in records}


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
            if has_client:
                with serving:
                    request = serve_clients(server, packages)
                if request is not None:
                    return request, printed
            elif installed_packages() != packages:
                os._exit(0)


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


def main(folder: str, *modules: str) -> None:
    run(*serve(folder, list(modules)))
