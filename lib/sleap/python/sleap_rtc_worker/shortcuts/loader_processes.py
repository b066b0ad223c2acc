"""Makes a training on a GPU prepare its batches and draw its previews in loader processes.

By default sleap-nn does both between the GPU's steps. The processes are forks, so they share the
frame cache and have our fixes. That rules out macOS and Windows. The configuration is not changed.
"""

import collections
import contextlib
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future, wait
from typing import Any, NamedTuple

from ..upstream.availability import is_on, turn_off
from ..upstream.patching import Function, patched
from .checked_calls import is_identical
from .loader_pool import LoaderPool, aligned_bytes
from .numbered_batches import NumberedBatches, PooledLoader, can_number

SHORTCUT = "loader_processes"
# The cores and the bytes of memory that each GPU's loaders may use, with a comma between them.
LIMITS_VARIABLE = "SLEAP_RTC_LOADERS"
# Raising it helps only if a batch takes more than so many times as long as the GPU's step.
LOADERS_MAX = 12
# The memory of a loader: the pages that it has changed, and a preview's figure.
LOADER_BYTES = 250_000_000
# It also holds the samples, their batch and the shared copy, and the trainer two pinned batches of
# each loader, which PyTorch rounds up to a power of two.
BATCHES_PER_LOADER = 6
# A fork that has inherited a held lock never answers.
FIRST_BATCH_S = 60


class Loading(NamedTuple):
    # The arguments of Lightning's `fit`.
    args: Sequence[Any]
    # The previews that are drawn in the background, by epoch.
    drawings: Mapping[int, Sequence[Future[Any]]]


def is_on_gpu(trainer: Any) -> bool:
    """On a CPU, the network needs the cores, and the results must be sleap-nn's to the bit."""
    return bool(trainer.strategy.root_device.type == "cuda")


def count_loaders(batch_bytes: int) -> int:
    """One core is the trainer's. A single core still serves a loader while the GPU computes."""
    cores, allowed = map(int, os.environ[LIMITS_VARIABLE].split(","))
    fitting = allowed // (LOADER_BYTES + BATCHES_PER_LOADER * batch_bytes)
    return min(max(1, cores - 1), fitting, LOADERS_MAX)


@contextlib.contextmanager
def single_threaded() -> Iterator[None]:
    """A fork inherits this setting. It has no threads, and would wait for those of its parent."""
    import cv2
    import torch

    with contextlib.ExitStack() as end:
        for library_get, library_set in (
            (cv2.getNumThreads, cv2.setNumThreads),
            (torch.get_num_threads, torch.set_num_threads),
        ):
            end.callback(library_set, library_get())
            library_set(1)
        yield


def create_pool(functions: Sequence[Function], device: Any, is_pinned: bool) -> LoaderPool:
    import torch

    def start_thread() -> None:
        torch.set_num_threads(1)
        # Pinning would otherwise create a context on the first GPU in every rank.
        if is_pinned:
            torch.cuda.set_device(device)

    def copy(tensor: Any) -> Any:
        return torch.empty_like(tensor, pin_memory=is_pinned).copy_(tensor)

    # A GPU that is full or taken must fail the job here. In the check, it would be the pool's fault.
    if is_pinned:
        torch.cuda.set_device(device)
        copy(torch.zeros(1))
    return LoaderPool(functions, copy, start_thread)


def is_same(one: Any, other: Any) -> bool:
    """A batch may also have lists and names."""
    if isinstance(one, dict):
        return is_same(list(one.items()), list(other.items()))
    if isinstance(one, (list, tuple)):
        return len(one) == len(other) and all(map(is_same, one, other))
    return is_identical(one, other) if hasattr(one, "shape") else bool(one == other)


def start_checked(pool: LoaderPool, splits: Sequence[NumberedBatches]) -> bool:
    """Returns whether the pool gives the first batch of each split as this process does."""
    import torch

    with single_threaded():
        expected = [split.load(*split.request(0)) for split in splits]
        size = max(
            sum(map(aligned_bytes, filter(torch.is_tensor, one.values()))) for one in expected
        )
        # Forks of one decoder would move each other's position in the file.
        for split in splits:
            split.close_videos()
        try:
            pool.start(count_loaders(size), size)
        except OSError as error:
            turn_off(SHORTCUT, f"a loader process cannot start: {error}")
            return False
    if len(pool) == 0:
        print("Using no loader processes, because this job has too little memory", flush=True)
        return True
    try:
        loading = [pool.submit(split.load, *split.request(0)) for split in splits]
        found = [one.result(FIRST_BATCH_S) for one in loading]
    except Exception as error:  # noqa: BLE001 - this process has succeeded, so the job can continue
        turn_off(SHORTCUT, f"the first batch has failed with {error!r}")
        return False
    if not is_same(expected, found):
        turn_off(SHORTCUT, "the first batch differs from sleap-nn's")
        return False
    print(f"Loader processes: {len(pool)}", flush=True)
    return True


@contextlib.contextmanager
def drawing_in(
    pool: LoaderPool, draws: Mapping[Any, Function]
) -> Iterator[Mapping[int, list[Future[Any]]]]:
    """The trainer still runs the network for a preview. Matplotlib's share takes far longer."""
    drawings = collections.defaultdict(list)

    def report_failure(drawing: Future[Any]) -> None:
        if not drawing.cancelled() and (error := drawing.exception()):
            print(f"A preview is missing: {error!r}", file=sys.stderr)

    def draw_later(viewer: Any, data: Any, prefix: str, epoch: int) -> None:
        draw = draws[viewer]
        if len(pool) == 0:
            draw(data, prefix, epoch)
            return
        drawings[epoch].append(pool.submit(draw, data, prefix, epoch))
        drawings[epoch][-1].add_done_callback(report_failure)

    with patched("sleap_nn.training.callbacks:UnifiedVizCallback._save_local_viz", draw_later):
        yield drawings
    wait([drawing for epoch in drawings.values() for drawing in epoch])


def wants_loaders(trainer: Any, loaders: Sequence[Any]) -> bool:
    is_possible = LIMITS_VARIABLE in os.environ and sys.platform == "linux" and is_on_gpu(trainer)
    if not (is_possible and is_on(SHORTCUT)) or any(one.num_workers > 0 for one in loaders):
        return False
    if not all(map(can_number, loaders)):
        print("Using no loader processes for this type of training. Set num_workers.", flush=True)
        return False
    return True


@contextlib.contextmanager
def loading_in_processes(trainer: Any, args: Sequence[Any]) -> Iterator[Loading]:
    """Surrounds a fit, whose arguments are the model and its training and validation loaders."""
    loaders = args[1:]
    if wants_loaders(trainer, loaders):
        from sleap_nn.training.callbacks import UnifiedVizCallback

        splits = [NumberedBatches(loader, trainer, at) for at, loader in enumerate(loaders)]
        viewers = [one for one in trainer.callbacks if isinstance(one, UnifiedVizCallback)]
        draws = {viewer: viewer._save_local_viz for viewer in viewers}
        device = trainer.strategy.root_device
        is_pinned = device.type == "cuda" and loaders[0].pin_memory
        pool = create_pool([*(split.load for split in splits), *draws.values()], device, is_pinned)
        with contextlib.closing(pool):
            if start_checked(pool, splits):
                pooled = [PooledLoader(split, pool) for split in splits]
                with drawing_in(pool, draws) as drawings:
                    yield Loading([args[0], *pooled], drawings)
                return
    yield Loading(args, {})
