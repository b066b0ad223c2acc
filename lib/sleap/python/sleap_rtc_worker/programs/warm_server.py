"""Imports modules once, then runs each task's program in a fork. Arguments: FOLDER MODULE...

`warm_client.py` connects to the socket in FOLDER. The server itself never initializes CUDA, so it can
always replace a fork.

The worker writes `1` to the standard input to let forks be reused, and `0` to end the reused ones,
which frees the GPU. The server answers each `0` with `unloaded`, once the idle forks have exited.
Closing the input also counts as `0`, and the server exits once it has no client.
"""

import contextlib
import functools
import gc
import hashlib
import importlib
import inspect
import os
import pickle
import select
import socket
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..stage.quick_exit import run_and_exit
from ..upstream.inventory import exists
from ..upstream.patching import Function, intercept, keep_patches
from ..warm.fork_pool import Fork, ForkPool
from ..warm.fork_safety import is_cuda_initialized, postpone_cuda
from ..warm.warm_fork import run_fork

# How often an idle server checks that its packages are still the installed ones.
RECHECK_S = 60
OOM_SCORE = Path("/proc/self/oom_score_adj")
# The longer interval finds a dead fork whose socket one of its children keeps open.
POLL_S, RARE_POLL_S = 0.01, 0.5
WORKER = 0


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


def preload(folder: Path, modules: list[str]) -> dict[int, bytes]:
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
        parse_configs_once(folder / "configs")
    # Lightning calls this when it loads a model. It searches all modules for each frame whose file
    # is not in the index, which would take a quarter of a short task.
    inspect.stack()
    inspect.modulesbyfile["<string>"] = "__main__"
    # Otherwise each fork's garbage collector would copy all of these objects' pages.
    gc.freeze()
    gc.enable()
    return printed


def parse_configs_once(store: Path) -> None:
    """A prediction parses each model's configuration several times, which takes long.

    The job's later tasks get the results through files in `store`, which is removed with the server.
    """
    # Without that name, sleap-nn parses no configuration in this way either.
    if not exists("omegaconf:OmegaConf.load"):
        return
    store.mkdir()

    @intercept("omegaconf:OmegaConf.load")
    def load(plain: Function, file_: Any) -> Any:
        if not isinstance(file_, (str, os.PathLike)):
            return plain(file_)
        parsed = store / hashlib.sha256(Path(file_).read_bytes()).hexdigest()
        if not parsed.exists():
            # Another fork may be reading it at the same time.
            unfinished = parsed.with_suffix(f".{os.getpid()}")
            unfinished.write_bytes(pickle.dumps(plain(file_)))
            unfinished.replace(parsed)
        # Each caller gets a copy that it may change.
        return pickle.loads(parsed.read_bytes())

    keep_patches()


def serve_clients(
    server: socket.socket, pool: ForkPool, packages: set[tuple[str, int]]
) -> "Fork | None":
    """Returns in each new fork, and with None in the server once it has no client."""
    sources: list[Any] = [server, WORKER]
    unanswered = 0
    while True:
        is_quiet = pool.links and not pool.must_poll and unanswered == 0
        readable = select.select(
            [*sources, *pool.links], [], [], RARE_POLL_S if is_quiet else POLL_S
        )[0]
        if WORKER in readable:
            order = os.read(WORKER, 1)
            pool.allow_reuse(order == b"1")
            unanswered += order == b"0"
            if not order:
                sources.remove(WORKER)
            # The worker's orders apply to the requests that it has caused since.
            continue
        if fork := pool.step(readable):
            return fork
        # That step has also ended the forks of clients that were killed.
        if unanswered > 0:
            with contextlib.suppress(BrokenPipeError):
                os.write(sys.stdout.fileno(), b"unloaded\n" * unanswered)
            unanswered = 0
        if server in readable:
            link = server.accept()[0]
            if installed_packages() == packages:
                pool.add_client(link)
            else:
                # The client starts its own Python, which needs the GPU.
                pool.allow_reuse(False)
                if not pool.links:
                    os._exit(0)
                link.close()
        if not pool.links:
            if WORKER not in sources:
                os._exit(0)
            return None


def exit_with_worker(serving: threading.Lock) -> None:
    """Ends the server during its imports too."""
    hang_up = select.poll()
    hang_up.register(WORKER, select.POLLHUP)
    hang_up.poll()
    with serving:
        os._exit(0)


def installed_packages() -> set[tuple[str, int]]:
    """Changes if a package is upgraded. A fork would then mix its old and new modules."""
    folders = [path for path in sys.path if os.path.isdir(path) and os.access(path, os.R_OK)]
    return packages_in(tuple((folder, os.stat(folder).st_ctime_ns) for folder in folders))


@functools.lru_cache(1)
def packages_in(dated_folders: tuple[tuple[str, int], ...]) -> set[tuple[str, int]]:
    """An installer replaces a package's record, which changes the date of the folder that has it."""
    entries = (entry for folder, _ in dated_folders for entry in os.scandir(folder))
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


def serve(folder: Path, modules: list[str]) -> Fork:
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
            pool = ForkPool(preload(folder, modules))
        if is_cuda_initialized():
            gc.unfreeze()
            sys.exit("An import initialized CUDA, which a fork cannot use")
        print("imported", flush=True)
        while True:
            with killed_first():
                has_work = select.select([server.fileno(), WORKER], [], [], RECHECK_S)[0]
            if has_work:
                with serving:
                    fork = serve_clients(server, pool, packages)
                if fork is not None:
                    return fork
            elif installed_packages() != packages:
                os._exit(0)


def main(folder: str, *modules: str) -> None:
    fork = serve(Path(folder).absolute(), list(modules))
    run_and_exit(lambda: run_fork(fork.link, fork.role))
