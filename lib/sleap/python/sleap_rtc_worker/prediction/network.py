"""The loop of a prediction: reads the frames that have no record yet, and records their poses."""

from __future__ import annotations

import contextlib
import signal
import time
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

from ..shortcuts.pose_layers import is_pose_layer
from ..shortcuts.threaded_map import read_ahead
from ..stage.progress import Progress
from ..stage.stop_request import accept_stop
from ..upstream.availability import is_on
from .checkpoints import Checkpoints
from .model import Model
from .pictures import CountedPictures, ShownPictures, Stack, as_batch, group, stack_plainly
from .record_format import pack_batch
from .records import Records
from .settings import Settings
from .source import Source

# Each takes memory. Lower: the network waits whenever a frame is slow to decode.
BATCHES_AHEAD = 4
# Shorter predictions would only pay for the checks of `fast_feeding.py`.
FED_BATCHES_MIN = 5


class Terminated(BaseException):
    """The machine is shutting down."""


@contextlib.contextmanager
def saving_at_end(checkpoints: Checkpoints) -> Iterator[None]:
    """Tracking and exports may take long. Only a short prediction that succeeds saves nothing."""

    def terminate(_number: int, _frame: object) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        raise Terminated

    usual = signal.signal(signal.SIGTERM, terminate)
    try:
        yield
        if checkpoints.has_begun or accept_stop().is_made:
            checkpoints.save()
    except BaseException as end:
        checkpoints.save()
        if isinstance(end, Terminated):
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            signal.raise_signal(signal.SIGTERM)
        raise
    finally:
        signal.signal(signal.SIGTERM, usual)


def run_network(
    settings: Settings,
    model: Model,
    source: Source,
    reader: CountedPictures | ShownPictures,
    missing: Any,
) -> Generator[Any]:
    """Yields the outputs of each batch."""
    size = settings["batch_size"]
    stack: Stack = stack_plainly
    is_fed = len(missing) > (FED_BATCHES_MIN - 1) * size and is_pose_layer(model.predictor.layer)
    if is_fed := is_fed and is_on("fast_feeding"):
        from ..shortcuts.fast_feeding import feed_ahead
        from ..shortcuts.frame_preparation import fast_stack

        stack = stack if source.counted is None else fast_stack()
    read = (as_batch(source, pictures, stack) for pictures in group(reader, missing, size))
    # After an error, Python would otherwise exit while the thread is inside OpenCV, and abort.
    with contextlib.closing(read_ahead(read, BATCHES_AHEAD)) as batches:
        if is_fed:
            yield from feed_ahead(model, batches, settings.order.cores)
        else:
            yield from model.predictor.predict_streaming(batches, **model.overrides)


def record_batches(
    settings: Settings,
    outputs: Generator[Any],
    records: Records,
    checkpoints: Checkpoints,
    parts: list[int] | None,
) -> bool:
    """Returns False if it was stopped. `parts` are the sizes of all shards, if this is one."""
    total, stop = len(records.is_done), accept_stop()
    progress, window = Progress("predicting", total, parts=parts), settings.window_progress()
    earlier, since = records.count, time.monotonic()
    if earlier > 0:
        print(f"Continuing after {earlier} of {total} frames", flush=True)
    settings.log(f"Starting inference | source={Path(settings.order.source).name} | frames={total}")
    with contextlib.closing(outputs), saving_at_end(checkpoints):
        progress.report(records.count)
        for batch in outputs:
            records.add(pack_batch(batch.slim()))
            checkpoints.save_if_due()
            progress.report(records.count)
            window(records.count, total)
            if stop.is_made and records.count < total:
                return False
    # As in sleap-nn, frames that cannot be read leave the total.
    if (done := records.count) < total:
        Progress("predicting", done, parts=parts).report(done)
        window(done, done)
    rate = (done - earlier) / (time.monotonic() - since)
    settings.log(f"Inference complete | frames={done} | throughput={rate:.1f} fps")
    return True
