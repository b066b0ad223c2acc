"""Tracks and saves a long video while another process predicts it. Linux only.

A CUDA context is freed safely only with its process, so the GPU is free once that one has exited. In
a batch, it is the fork that keeps the model. This process follows the file of records. A link brings
it a `Beginning` and an `Ending`, or nothing if the other process saves the result itself.
"""

from __future__ import annotations

import contextlib
import gc
import heapq
import os
import signal
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from multiprocessing import Pipe
from multiprocessing.connection import Connection
from typing import NamedTuple

from ..fixes.replaced_reader import replace_reader
from ..poses.arrays import Integers
from ..shortcuts.frame_scores import collect_garbage_rarely
from ..stage.forked_work import exit_code_of, exit_like, start_fork
from ..stage.gpu_unneeded import give_up_gpu
from ..stage.memory_request import spare_predictions
from ..stage.program_state import PROCESS, NeedsOwnFork
from ..stage.stop_request import accept_stop
from ..upstream.availability import is_on
from ..warm.fork_safety import is_cuda_initialized
from ..warm.warm_link import connect, forward_signal, run_in_fork
from .record_format import Record, read_records, records_at
from .result import LONG_FRAMES_MIN, Ending, Poses, write_result
from .settings import Settings
from .source import limit_to, open_counted

PROGRAM = "import sys, sleap_rtc_worker.programs.predict as program\nprogram.main(*sys.argv[1:])"
POLL_S = 0.02


class Beginning(NamedTuple):
    poses: Poses
    # Those of the records so far, in the order of their frames. The new ones follow from `size` on.
    offsets: Integers
    size: int


class Spoiled(Exception):
    """Some of the frames that have been passed on are damaged."""

    def __init__(self, ending: Ending) -> None:
        self.ending = ending


class Follower:
    def __init__(self, settings: Settings, link: Connection) -> None:
        self._settings, self._link, self._path = settings, link, settings.order.records
        self._ending: Ending | None = None

    def run(self) -> None:
        """Raises `EOFError` if the other process ends first."""
        settings, beginning = self._settings, self._link.recv()
        spare_predictions()
        collect_garbage_rarely()
        if settings["use_flow"] and (video := open_counted(settings)):
            limit_to(video, settings)
            replace_reader(video, compares=False)
            settings.keep_colour()
        earlier, new = records_at(self._path, beginning.offsets), self._follow(beginning.size)
        records = heapq.merge(earlier, new, key=lambda record: record.keys[0])
        try:
            write_result(settings, beginning.poses, iter(records), self._poll, ())
        except Spoiled as spoiled:
            end = spoiled.ending
            saved = records_at(self._path, end.offsets)
            write_result(settings, beginning.poses, saved, lambda: end, end.spoiled)

    def _poll(self, seconds: float = 0) -> Ending | None:
        if self._ending is None and self._link.poll(seconds):
            self._ending = ending = self._link.recv()
            if ending.spoiled:
                raise Spoiled(ending)
        return self._ending

    def _follow(self, offset: int) -> Iterator[Record]:
        with open(self._path, "rb") as file:
            file.seek(offset)
            while self._poll(POLL_S) is None:
                yield from read_records(file)
            yield from read_records(file)


def can_follow(settings: Settings) -> bool:
    """A merge and a shard each have only one of the two kinds of work."""
    order, frames = settings.order, settings.frames
    is_whole = order.releases_gpu and not (order.shard or order.merged or order.only_saves)
    if sys.platform != "linux" or not is_whole or not is_on("parallel_tracking"):
        return False
    video = open_counted(settings) if frames is None or len(frames) >= LONG_FRAMES_MIN else None
    if video is None or video.claimed < LONG_FRAMES_MIN:
        return False
    if PROCESS.is_reused:
        raise NeedsOwnFork
    return not is_cuda_initialized()


def follow(settings: Settings, predict: Callable[[Connection], None]) -> None:
    stop, (ours, theirs) = accept_stop(), Pipe(duplex=False)
    # Any decoder must be closed, since its threads would be missing in a fork.
    gc.collect()
    server = PROCESS.model_server and connect(PROCESS.model_server)
    pid = 0 if server else start_fork(lambda: predict(theirs))

    def send(number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            forward_signal(server, number) if server else os.kill(pid, number)

    def await_prediction() -> int:
        with theirs:
            request = [PROGRAM, *sys.argv[1:]]
            code = (
                run_in_fork(server, request, {"role": "model"}, theirs.fileno())
                if server
                else exit_code_of(pid)
            )
        if code == 0:
            give_up_gpu()
        return code

    def terminate(number: int, _frame: object) -> None:
        """Lets the other process save its checkpoints first."""
        signal.signal(number, signal.SIG_IGN)
        if not prediction.done():
            send(number)
        drain(ours)
        prediction.result()
        exit_like(-number)

    stop.forward_with(send)
    with ThreadPoolExecutor(1) as pool:
        prediction = pool.submit(await_prediction)
        signal.signal(signal.SIGTERM, terminate)
        try:
            Follower(settings, ours).run()
        except EOFError:
            exit_like(prediction.result())
        finally:
            # After the tracker's failure, the remaining frames are still predicted and recorded.
            drain(ours)


def drain(link: Connection) -> None:
    """Returns once the other process has closed the link, which it cannot while that is full."""
    while os.read(link.fileno(), 2**16):
        pass
