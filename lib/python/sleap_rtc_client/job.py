"""One job of the lab, as a future."""

from __future__ import annotations

import os
import threading
import time
from concurrent.futures import CancelledError, Future
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable, Iterator, List, Optional, Sequence

from .curve import curve
from .error import SleapRtcError
from .model import Epoch, ModelProgress, apply_model_event
from .program import Event, Program, Run
from .progress import Progress, progress_of
from .quality import QualityTable, quality_table
from .report import Explanation, LogLine, explain, read_log
from .result import Result, metrics_of, missing_html, summary_of
from .review import Review, write_review

if TYPE_CHECKING:
    _ResultFuture = Future[Result]
else:
    _ResultFuture = Future

#: Between two pictures in a notebook, in seconds. Lower: the browser is busy with them.
DRAW_EVERY_SECONDS = 1.0


class Job(_ResultFuture):
    """A job from its command to its results.

    ``result()`` waits for it, and raises :class:`SleapRtcError` where it fails. In a notebook, a job
    draws its losses as they come. When Python ends, the job goes on in the lab:
    ``room.follow(job_id)`` comes back to it. The result of a batch lists all its predictions.

    Attributes:
        id: What the lab calls it; ``None`` until a worker has been asked.
        status: One line about what it does now.
        progress: How far it is, while it runs. Otherwise ``None``.
        epochs: What a training has told so far.
        models: The progress of each model of a pair or sweep. Empty for other jobs.
    """

    def __init__(
        self,
        program: Program,
        arguments: Sequence[str],
        on_event: Optional[Callable[[Event], None]] = None,
        job_id: Optional[str] = None,
    ) -> None:
        super().__init__()
        self.id = job_id
        self.status = "looking for a worker" if job_id is None else "checking its state"
        self.progress: Progress | None = None
        self.epochs: List[Epoch] = []
        self.models: list[ModelProgress] = []
        self._missing_html = ""
        self._program = program
        self._on_event = on_event
        self._picture: Any = None
        self._drawn_at = 0.0
        self._is_detached = False
        self._is_withdrawn = False
        self._is_in_room = job_id is not None
        self._has_started = False
        # Clear while a batch has videos that no worker keeps yet. Leaving would cancel them.
        self._may_leave = threading.Event()
        self._may_leave.set()
        self._predictions: List[Path] = []
        self._quality = QualityTable()
        # A resumed batch without new videos has no ID of its own.
        self._earlier_id: str | None = None
        self.set_running_or_notify_cancel()
        self._run = Run(program, arguments)
        self._follower = threading.Thread(target=self._follow, daemon=True)
        self._follower.start()

    def stop(self, model: str | ModelProgress | None = None) -> None:
        """Ends the job early, and keeps the model or the frames so far: ``result()`` has them.

        With ``model``, a name or one of :attr:`models`, only that model stops.
        """
        name = str(model.index + 1) if isinstance(model, ModelProgress) else model
        self._program.ask("stop", self._known_id(), *([] if name is None else ["--model", name]))

    def cancel(self) -> bool:
        """Ends the job and discards what is unfinished. Returns whether anything was left."""
        if self.done():
            return False
        if self.id is None or not self._is_in_room:
            self._is_withdrawn = True
            self._run.end()
        else:
            self._program.ask("cancel", self.id)
        return True

    def cancelled(self) -> bool:
        """Whether it ended by :meth:`cancel`, here or elsewhere."""
        return self.done() and isinstance(self.exception(), CancelledError)

    def detach(self) -> str:
        """Leaves the job running, and returns its ID for ``room.follow``.

        For a batch, it first waits until workers have all the videos. In ``on_event`` it returns at
        once, and Python waits for the upload before it exits.

        Raises:
            SleapRtcError: If the job is not in the room yet, or the upload ends with an error.
        """
        job_id = self._known_id()
        if self._may_leave.is_set():
            self._leave()
        elif threading.current_thread() is self._follower:
            # This thread reads the event that ends the wait.
            threading.Thread(target=self._leave, daemon=False).start()
        else:
            self._may_leave.wait()
            if self.done():
                self.result()
            self._leave()
        return job_id

    def _leave(self) -> None:
        self._may_leave.wait()
        self._is_detached = True
        self._run.leave()

    def logs(self, *, follow: bool = False) -> Iterator[LogLine]:
        """Yields its output so far, or with ``follow`` until it has finished."""
        return read_log(self._program, self._known_id(), follow)

    def why(self) -> Explanation:
        """Returns why it is queued or has failed."""
        return explain(self._program, self._known_id())

    def quality(self, timeout: float | None = None) -> QualityTable:
        """Waits for a prediction and returns its quality table, even if some videos have failed.

        Raises:
            SleapRtcError: If the job has failed, and no video was measured.
        """
        if self.exception(timeout) is not None and not self._quality:
            self.result()
        return self._quality

    def review(self, output: str | Path, *, frames: int | None = None, swaps: bool = False) -> Review:
        """Waits for the prediction, and writes a new project with its worst frames, to correct.

        With ``swaps``, it instead copies each video's predictions into the folder ``output``, and
        suggests up to ``frames`` of its likeliest swaps. Existing copies are kept.
        """
        self.exception()
        job_id = self._earlier_id or self._known_id()
        return write_review(self._program, job_id, output, frames, swaps)

    def _known_id(self) -> str:
        if self.id is None or not self._is_in_room:
            raise SleapRtcError(f"The job has not started (status: {self.status}).")
        return self.id

    def _follow(self) -> None:
        try:
            for event in self._run.events():
                self._hear(event)
            if not self.done():
                raise SleapRtcError("The job ended without results. Run `sleap-rtc jobs` to check it.")
        except SleapRtcError as error:
            self._fail(error)
        except BaseException as error:  # Whoever waits for the result hears of it.
            self.set_exception(error)
        finally:
            self.progress = None
            self._may_leave.set()
            self._draw(is_last=True)

    def _fail(self, error: SleapRtcError) -> None:
        if self._is_detached:
            message = f"{self.id} was detached and is still running. Use room.follow({self.id!r}) to reattach."
            error = SleapRtcError(message, "detached", 0)
        is_cancelled = self._is_withdrawn or error.kind == "job_cancelled"
        self.status = "cancelled" if is_cancelled else str(error)
        self.set_exception(CancelledError(str(error)) if is_cancelled else error)

    def _hear(self, event: Event) -> None:
        kind = event["event"]
        if kind == "submitted":
            self._may_leave.clear()
        if kind == "stored":
            self._may_leave.set()
        if "video" not in event:
            self.id = event.get("job_id") or self.id
            self._is_in_room |= kind in ("started", "handed_over", "submitted")
            self._has_started |= kind == "started"
            self._run.is_queued = (self._run.is_queued or kind == "handed_over") and not self._has_started
            self._is_detached |= kind == "detached" and not self._is_withdrawn
        if kind == "predicted":
            self._predictions.append(Path(event["file"]))
        if kind == "progress":
            self.progress = progress_of(event)
            self.status = str(self.progress)
        if kind == "quality":
            self._quality = quality_table(event["videos"])
        if kind == "detached" and self._is_withdrawn:
            # It started just as it was cancelled.
            self._program.ask("cancel", event["job_id"])
        if kind == "epoch" and event["is_over"]:
            self.epochs.append(Epoch(event["epoch"], event["train_loss"], event["val_loss"]))
        states = [model.state for model in self.models]
        if kind == "model":
            self.models = apply_model_event(self.models, event)
        if kind == "done":
            self.progress = None
            self._earlier_id = event.get("earlier_job_id")
        if kind == "done" and "job" in event:
            job = event["job"]
            self._quality = quality_table(job.get("quality", []))
            self._missing_html = missing_html(job.get("missing_models") or [], job.get("train_missing"))
        if kind != "handed_over" or not self._has_started:
            self.status = _status_after(event) or self.status
        if self._on_event is not None:
            self._on_event(event)
        self._draw(is_last=kind == "done" or states != [model.state for model in self.models])
        if kind == "done":
            self.set_result(_result_of(event["job"]) if "job" in event else self._batch_result(event))

    def _batch_result(self, done: Event) -> Result:
        folders = [path.parent for path in self._predictions] or [Path.cwd()]
        folder = Path(os.path.commonpath(folders))
        files = [*sorted(self._predictions), *sorted(map(Path, done.get("exports", [])))]
        return Result(self.id or "", "", folder, files, **summary_of(done))

    def _repr_html_(self) -> str:
        training = [epoch.train_loss for epoch in self.epochs]
        validation = [epoch.val_loss for epoch in self.epochs]
        charts = "".join(model._repr_html_() for model in self.models) or curve(training, validation)
        return f"<div>{escape(self.id or 'job')}: {escape(self.status)}</div>{self._missing_html}{charts}"

    def _ipython_display_(self) -> None:
        """Shown, and shown anew while it runs."""
        from IPython.display import HTML, display

        self._picture = display(HTML(self._repr_html_()), display_id=True)

    def _draw(self, is_last: bool = False) -> None:
        now = time.monotonic()
        if self._picture is None or (not is_last and now - self._drawn_at < DRAW_EVERY_SECONDS):
            return
        self._drawn_at = now
        from IPython.display import HTML

        self._picture.update(HTML(self._repr_html_()))

    def __repr__(self) -> str:
        return f"<Job {self.id or ''}: {self.status}>"


def _status_after(event: Event) -> Optional[str]:
    """What to say after that event; ``None`` where it changes nothing."""
    kind = event["event"]
    if kind == "waiting":
        return f"waiting for a free worker, {event['position'] or '?'} in line"
    if kind == "worker_chosen":
        return f"sent to {event['worker']['metadata']['properties'].get('worker_name', 'a worker')}"
    if kind in ("reading", "uploaded", "downloaded") and event["bytes_max"]:
        return f"{kind} {100 * event['bytes'] // event['bytes_max']} %"
    if kind == "epoch":
        return f"epoch {event['epoch'] + 1}"
    if kind == "handed_over":
        return "kept by a worker"
    if kind == "worker_lost":
        return "reconnecting to the worker"
    return {"started": "started", "trained": "fetching the results", "done": "done"}.get(kind)


def _result_of(job: Event) -> Result:
    folder = Path(job["folder"])
    return Result(
        job_id=job["id"],
        worker=job["worker"],
        folder=folder,
        files=[folder / file["path"] for file in job["files"]],
        epochs=job["epochs"],
        val_loss=job["last_val_loss"],
        metrics=[metrics_of(row, folder) for row in job.get("metrics", [])],
        missing_models=job.get("missing_models") or [],
        train_missing=job.get("train_missing"),
        is_partial=job.get("partial", False),
        **summary_of(job),
    )
