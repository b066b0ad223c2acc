"""Reports a training's progress, and its losses and preview images in the worker's live folder.

sleap-nn's own log has no batches, and has each training loss in the next epoch's row. It also
deletes its previews at the end. `lib/protocol/job/live_folder.ts` describes the files.
"""

import contextlib
import csv
import io
import itertools
import json
import math
import os
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future, wait
from pathlib import Path
from typing import Any

from ..stage.progress import Progress, report_phase
from .evaluation_progress import count_evaluation

LIVE_BATCH_EVERY_S = 0.5
LIVE_BATCHES_MAX = 64
LIVE_PREVIEWS_MAX = 1000
LIVE_PREVIEW_BYTES_MAX = 2**20
LIVE_PREVIEW_SIDE_MAX = 4096
LIVE_SPLITS = ("train", "validation")


def preview_png(path: Path) -> bytes:
    """Returns the image as a PNG within the limits."""
    from PIL import Image

    with Image.open(path) as image:
        data = path.read_bytes() if image.format == "PNG" else b""
        side = min(max(image.size), LIVE_PREVIEW_SIDE_MAX)
        while (
            not 0 < len(data) <= LIVE_PREVIEW_BYTES_MAX or max(image.size) > LIVE_PREVIEW_SIDE_MAX
        ):
            image.thumbnail((side, side))
            image.save(buffer := io.BytesIO(), "PNG")
            data, side = buffer.getvalue(), side * 2 // 3
        return data


class LiveFiles:
    """The files of one model. A failure to write them is reported once and ends no training."""

    def __init__(self, live: Path, model: Path) -> None:
        self.live, self.model, self.has_warned = live, model, False
        self.number = next(n for n in itertools.count(1) if self.is_available(n))
        self.batches: list[dict[str, float]] = []
        self.previews: list[int] = []
        if not self.path("csv").exists():
            self.attempt(self.write, "csv", b"epoch,train/loss,val/loss\n")
            self.attempt(self.write, "name", os.fsencode(model.name))

    def is_available(self, number: int) -> bool:
        """A model that starts again with a smaller batch continues the log that the worker reads."""
        name = self.live / f"{number}.name"
        is_own = name.exists() and name.read_bytes() == os.fsencode(self.model.name)
        return is_own or not (self.live / f"{number}.csv").exists()

    def attempt(self, work: Any, *args: Any) -> None:
        try:
            work(*args)
        except (OSError, ValueError, KeyError, ImportError) as error:
            if not self.has_warned:
                print(f"Live losses or previews may be missing: {error}", file=sys.stderr)
            self.has_warned = True

    def path(self, suffix: str) -> Path:
        return self.live / f"{self.number}.{suffix}"

    def write(self, suffix: str, data: bytes) -> None:
        self.path("part").write_bytes(data)
        self.path("part").replace(self.path(suffix))

    def write_state(self) -> None:
        state = {"name": self.model.name, "batches": self.batches, "previews": self.previews}
        self.write("json", json.dumps(state).encode())

    def add_batch(self, epoch: int, batch: int, loss: float) -> None:
        self.batches.append({"epoch": epoch, "batch": batch, "loss": loss})
        del self.batches[:-LIVE_BATCHES_MAX]
        self.write_state()

    def add_previews(self, epoch: int) -> None:
        for split in LIVE_SPLITS:
            for image in (self.model / "viz").glob(f"{split}.{epoch:04d}.*"):
                self.write(f"{split}.{epoch:04d}.png", preview_png(image))
                if epoch not in self.previews:
                    self.previews.append(epoch)
        for old, split in itertools.product(self.previews[:-LIVE_PREVIEWS_MAX], LIVE_SPLITS):
            self.path(f"{split}.{old:04d}.png").unlink(missing_ok=True)
        del self.previews[:-LIVE_PREVIEWS_MAX]
        self.write_state()

    def add_epoch(self, *cells: object) -> None:
        with self.path("csv").open("a") as log:
            log.write(",".join(map(str, cells)) + "\n")

    def add_restored_epochs(self, end: float) -> None:
        """Repeats the epochs before `end` from the log that a checkpoint has restored."""
        restored = self.model / "training_log.csv"
        lines = restored.read_text(errors="replace").splitlines() if restored.exists() else []
        rows = {int(row["epoch"]): row for row in csv.DictReader(lines) if row["epoch"].isdigit()}
        for epoch, row in rows.items():
            if epoch < end:
                train = rows.get(epoch + 1, {}).get("train/loss", row.get("train_loss", ""))
                self.add_epoch(epoch, train, row.get("val/loss", row.get("val_loss", "")))


@contextlib.contextmanager
def reporting_live(trainer: Any, drawings: Mapping[int, Sequence[Future[Any]]]) -> Iterator[None]:
    """Surrounds the fit of a Lightning trainer. It reports only if the worker has a live folder.

    `drawings` has the previews that are drawn in the background, by epoch.
    """
    if "SLEAP_RTC_LIVE" not in os.environ:
        yield
        return
    from lightning.pytorch.callbacks import Checkpoint

    # Only such callbacks run after the module has logged the epoch's training loss.
    class Reporter(Checkpoint):  # type: ignore[misc]
        def __init__(self, files: "LiveFiles | None") -> None:
            self.files, self.due, self.has_started = files, 0.0, False
            self.ended: list[tuple[int, Sequence[object]]] = []

        def on_train_start(self, trainer: Any, module: Any) -> None:
            self.has_started = True
            size = int(trainer.num_training_batches)
            self.progress = Progress(
                "training", size * trainer.max_epochs, "batches", epoch_size=size
            )
            self.report(trainer, 0)
            if self.files:
                self.files.attempt(self.files.add_restored_epochs, trainer.current_epoch)

        def report(self, trainer: Any, batches: int) -> None:
            if self.files:
                self.progress.report(trainer.current_epoch * trainer.num_training_batches + batches)

        def on_train_batch_end(
            self, trainer: Any, module: Any, outputs: Any, batch: Any, index: int
        ) -> None:
            self.report(trainer, index + 1)
            self.add_ended_epochs(patience_s=0)
            is_due = time.monotonic() >= self.due or index + 1 >= trainer.num_training_batches
            if not (self.files and is_due and isinstance(outputs, dict) and "loss" in outputs):
                return
            self.due = time.monotonic() + LIVE_BATCH_EVERY_S
            if math.isfinite(loss := float(outputs["loss"])):
                self.files.attempt(self.files.add_batch, trainer.current_epoch, index, loss)

        def on_train_epoch_end(self, trainer: Any, module: Any) -> None:
            # Every rank must read them, because that averages them over the ranks.
            metrics = trainer.callback_metrics
            if not self.files:
                return
            losses = [metrics.get(f"{s}/loss", metrics.get(f"{s}_loss")) for s in ("train", "val")]
            cells = ["" if loss is None else float(loss) for loss in losses]
            self.ended.append((trainer.current_epoch, cells))
            self.add_ended_epochs(patience_s=0)

        def add_ended_epochs(self, patience_s: "float | None") -> None:
            """A client that sees an epoch must find its previews."""
            while self.files and self.ended:
                epoch, cells = self.ended[0]
                if wait(drawings.get(epoch, []), patience_s).not_done:
                    return
                self.files.attempt(self.files.add_previews, epoch)
                self.files.attempt(self.files.add_epoch, epoch, *cells)
                del self.ended[0]

    live, model = Path(os.environ["SLEAP_RTC_LIVE"]), Path(trainer.checkpoint_callback.dirpath)
    reporter = Reporter(LiveFiles(live, model) if trainer.is_global_zero else None)
    trainer.callbacks.append(reporter)
    yield
    reporter.add_ended_epochs(patience_s=None)
    if reporter.files:
        report_phase("evaluating")
        count_evaluation()
    if reporter.files and not reporter.has_started:
        reporter.files.attempt(reporter.files.add_restored_epochs, math.inf)
