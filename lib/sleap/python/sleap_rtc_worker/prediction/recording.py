"""Records a prediction's batches as they come, and reports its progress, until it ends or is stopped."""

from __future__ import annotations

import contextlib
import signal
import time
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

from ..stage.progress import Progress
from ..stage.stop_request import accept_stop
from .checkpoints import Checkpoints
from .record_format import pack_batch
from .records import Records
from .settings import Settings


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
            records.add(pack_batch(batch))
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
