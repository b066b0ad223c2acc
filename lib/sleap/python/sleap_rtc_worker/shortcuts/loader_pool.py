"""Calls functions in forks of this process, and returns their tensors through shared memory.

PyTorch's own pool needs `/dev/shm`, which has 64 MB in a default container, and a file descriptor
for each tensor. Here each fork has one socket and one anonymous mapping. The forks never use CUDA.
"""

import gc
import io
import mmap
import multiprocessing
import pickle
import queue
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from multiprocessing.connection import Connection
from typing import Any

from ..upstream.patching import Function

# Each tensor starts at a multiple of so many bytes.
ALIGNMENT = 64


class NoLoader(Exception):
    """The pool has no process left."""


def aligned_bytes(tensor: Any) -> int:
    return int(-(-tensor.nbytes // ALIGNMENT) * ALIGNMENT)


def tensor_at(memory: mmap.mmap, offset: int, dtype: Any, shape: Any, strides: Any) -> Any:
    import torch

    flat = torch.frombuffer(memory, dtype=dtype, count=shape.numel(), offset=offset)
    return flat.as_strided(shape, strides)


def pack(value: object, memory: mmap.mmap) -> bytes:
    """Pickles a value, and moves its tensors to `memory` as far as they fit. They must be dense."""
    import torch

    used = 0

    class Packer(pickle.Pickler):
        def persistent_id(self, item: Any) -> object:
            nonlocal used
            if not (torch.is_tensor(item) and 0 < item.nbytes <= len(memory) - used):
                return None
            place = (used, item.dtype, item.shape, item.stride())
            tensor_at(memory, *place).copy_(item)
            used += aligned_bytes(item)
            return place

    Packer(file := io.BytesIO()).dump(value)
    return file.getvalue()


class Unpacker(pickle.Unpickler):
    def __init__(self, data: bytes, memory: mmap.mmap, copy: Function) -> None:
        super().__init__(io.BytesIO(data))
        self._memory = memory
        self._copy = copy

    def persistent_load(self, place: Any) -> Any:
        return self._copy(tensor_at(self._memory, *place))


class Loader:
    """One fork, which answers one call at a time."""

    def __init__(self, functions: Sequence[Function], size: int, others: "list[Loader]") -> None:
        self._memory = mmap.mmap(-1, size)
        self.link, far_end = multiprocessing.Pipe()
        inherited = [one.link for one in (self, *others)]
        self.process = multiprocessing.get_context("fork").Process(
            target=self._serve, args=(functions, far_end, inherited)
        )
        with far_end:
            self.process.start()

    def _serve(
        self, functions: Sequence[Function], link: Connection, inherited: list[Connection]
    ) -> None:
        # A collection would copy the inherited pages, and might free a tensor of the GPU.
        gc.freeze()
        # The trainer decides what these mean. The fork ends when the trainer's end of the link does.
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)
        for one in inherited:
            one.close()
        try:
            while True:
                link.send_bytes(self._answer(functions, link.recv_bytes()))
        except (EOFError, ConnectionError):
            return

    def _answer(self, functions: Sequence[Function], request: bytes) -> bytes:
        try:
            index, args = pickle.loads(request)
            return pack((functions[index](*args), None), self._memory)
        except Exception:  # noqa: BLE001 - the trainer raises it
            return pack((None, traceback.format_exc()), self._memory)

    def call(self, request: bytes, copy: Function) -> tuple[Any, "str | None"]:
        """Returns the result, or the traceback of an error."""
        self.link.send_bytes(request)
        result, error = Unpacker(self.link.recv_bytes(), self._memory, copy).load()
        return result, error

    def close(self) -> None:
        self.process.kill()
        self.process.join()
        self.link.close()


class LoaderPool:
    """Gives each call to the next idle fork. If that one dies, another repeats the call."""

    def __init__(
        self, functions: Sequence[Function], copy: Function, start_thread: Callable[[], object]
    ) -> None:
        """`copy` takes a tensor out of the shared memory, on a thread that has run `start_thread`."""
        self._functions = functions
        self._copy = copy
        self._start_thread = start_thread
        self._loaders: list[Loader] = []
        # It holds `None` once the last fork has died.
        self._idle: queue.SimpleQueue[Loader | None] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._threads: ThreadPoolExecutor | None = None

    def __len__(self) -> int:
        return len(self._loaders)

    def start(self, count: int, result_bytes: int) -> None:
        """The forks see the functions and their data as they are now."""
        for _ in range(count):
            self._loaders.append(Loader(self._functions, result_bytes, self._loaders))
            self._idle.put(self._loaders[-1])
        if count > 0:
            self._threads = ThreadPoolExecutor(count, "loader", self._start_thread)

    def submit(self, function: Function, *args: object) -> Future[Any]:
        """The future fails with `NoLoader` if no fork is left."""
        if self._threads is None:
            refused: Future[Any] = Future()
            refused.set_exception(NoLoader())
            return refused
        return self._threads.submit(self._call, self._functions.index(function), args)

    def _call(self, index: int, args: object) -> Any:
        request = pickle.dumps((index, args), protocol=5)
        while (loader := self._idle.get()) is not None:
            try:
                result, error = loader.call(request, self._copy)
            except (EOFError, OSError):
                self._remove(loader)
                continue
            except BaseException:
                self._idle.put(loader)
                raise
            self._idle.put(loader)
            if error is not None:
                raise RuntimeError(f"A loader process has failed:\n{error.rstrip()}")
            return result
        self._idle.put(None)
        raise NoLoader

    def _remove(self, loader: Loader) -> None:
        with self._lock:
            if loader not in self._loaders:
                return
            self._loaders.remove(loader)
            loader.close()
            print(
                f"A loader process has ended with status {loader.process.exitcode}, perhaps for "
                f"lack of memory. The training continues with {len(self)} of them.",
                file=sys.stderr,
                flush=True,
            )
            if not self._loaders:
                self._idle.put(None)

    def close(self) -> None:
        """Ends the forks at once. Until then, their inherited files keep the GPU's memory in use."""
        with self._lock:
            loaders, self._loaders = self._loaders, []
        for loader in loaders:
            loader.process.kill()
        self._idle.put(None)
        if self._threads is not None:
            self._threads.shutdown(cancel_futures=True)
        for loader in loaders:
            loader.close()
