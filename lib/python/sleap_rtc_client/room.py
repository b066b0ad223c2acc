"""The lab's room: its workers, and the jobs that are sent there."""

from __future__ import annotations

import os
from datetime import timedelta
from pathlib import Path
from typing import Any, Callable, Iterable, Iterator, Optional, Sequence, Union

from .batch import predict
from .export import StudyExport, study_export
from .job import Job
from .option import options_of, text_of, values_of
from .program import Event, Program
from .report import Explanation, JobTable, LogLine, explain, job_info, read_log
from .result import Result
from .review import Review, write_review
from .trained_model import ModelTable, TrainedModel, trained_model
from .worker import Worker, WorkerTable

PathLike = Union[str, Path, Result, Review]
Paths = Union[PathLike, Sequence[PathLike]]
Models = Union[Paths, TrainedModel]


class Room:
    """A room, by its invite.

    Args:
        invite: The invite, or the file that holds it; by default what the program finds in
            ``SLEAP_RTC_INVITE`` or its configuration, or the room saved by ``sleap-rtc join``.
        program: ``sleap-rtc``, where it is not on ``PATH``; or the words that call it.

    Other arguments of its methods are the program's options: ``min_gpu_memory=16000`` is
    ``--min-gpu-memory 16000``, as ``sleap-rtc help --all train`` explains it.
    """

    def __init__(
        self,
        invite: Union[str, Path, None] = None,
        *,
        program: Union[str, Path, Sequence[str], None] = None,
    ) -> None:
        self._program = Program(program, invite)

    def workers(self, **options: Any) -> WorkerTable:
        """Who is there; ``status="available"`` and the like choose some.

        Raises:
            SleapRtcError: Where the room cannot be reached.
        """
        answer = self._program.ask("discover", *options_of(options))
        return WorkerTable(map(_worker_of, answer["workers"]))

    def train(
        self,
        labels: Paths,
        *,
        config: Optional[Paths] = None,
        on_event: Optional[Callable[[Event], None]] = None,
        **options: Any,
    ) -> Job:
        """Trains a model on labels (``.slp``, ``.pkg.slp``, ``.zip``), and brings it home.

        Args:
            config: One configuration of sleap-nn, or several, whose models train at the same time
                on free GPUs.
            on_event: Called with each event of ``train --json``, from another thread.
        """
        arguments = ["train", *_texts(labels), *options_of({"config": config, **options})]
        return Job(self._program, arguments, on_event)

    def track(
        self,
        data: Paths,
        *,
        model: Optional[Models] = None,
        on_event: Optional[Callable[[Event], None]] = None,
        **options: Any,
    ) -> Job:
        """Predicts on a video or on labels with trained models, such as what ``train`` gave.

        A folder or a list of files is a batch.
        """
        arguments = ["track", *_texts(data), *options_of({"model": model, **options})]
        return Job(self._program, arguments, on_event)

    def map(
        self, videos: Iterable[PathLike], *, model: Optional[Models] = None, **options: Any
    ) -> Iterator[Result]:
        """Predicts on many videos at once; gives their predictions in the videos' order."""
        paths = [text_of(video) for video in videos]
        if isinstance(videos, str) or any(map(os.path.isdir, paths)):
            raise ValueError('Pass a list of video files, such as Path("day1").glob("*.mp4")')
        for path in paths:
            # Leaving it out would pair the results with the wrong videos.
            if os.path.basename(path).startswith("._"):
                raise ValueError(
                    f"{path} is a system file of macOS, not a video. "
                    'Leave such files out, as with Path("day1").glob("[!.]*.mp4")'
                )
        if len(paths) < 2:
            jobs = [self.track(path, model=model, **options) for path in paths]
            return (job.result() for job in jobs)
        futures = predict(self._program, paths, options_of({"model": model, **options}))
        return (future.result() for future in futures)

    def models(self, project: str | Path | None = None, *, local: bool = False) -> ModelTable:
        """Lists a project's models and the published ones, newest first.

        Args:
            project: The project's folder. The default is the current one.
            local: Only the project's models, without asking the room.
        """
        answer = self._program.ask("models", *options_of({"project": project, "local": local}))
        return ModelTable(map(trained_model, answer["models"]))

    def publish_model(
        self, model: Models, name: str, *, project: str | Path | None = None
    ) -> TrainedModel:
        """Shares a model with the room: ``"latest"``, a run name, a job, folders or a result."""
        options = options_of({"as": name, "project": project})
        answer = self._program.ask("models", "publish", *values_of(model), *options)
        return trained_model(answer["model"])

    def get_model(
        self,
        model: str | TrainedModel,
        output: str | Path | None = None,
        *,
        project: str | Path | None = None,
    ) -> TrainedModel:
        """Downloads a published model to a new folder, by default ``models/NAME`` in the project."""
        options = options_of({"output": output, "project": project})
        answer = self._program.ask("models", "get", *values_of(model), *options)
        return trained_model(answer["model"])

    def withdraw_model(self, model: str | TrainedModel) -> TrainedModel:
        """Deletes a published model from the workers. Only the same files can get its name again."""
        return trained_model(self._program.ask("models", "withdraw", *values_of(model))["model"])

    def write_config(self, labels: PathLike, folder: str | Path, **options: Any) -> list[Path]:
        """Saves the default configurations for editing, and returns their paths for ``config``."""
        arguments = options_of({"write_config": folder, **options})
        return list(map(Path, self._program.ask("train", text_of(labels), *arguments)["configs"]))

    def follow(
        self, job_id: str, *, on_event: Optional[Callable[[Event], None]] = None, **options: Any
    ) -> Job:
        """Attaches to a job or a batch by its ID, an ID prefix or its run name, and downloads its results."""
        return Job(self._program, ["follow", job_id, *options_of(options)], on_event, job_id)

    def jobs(
        self,
        job_id: Optional[str] = None,
        *,
        mine: bool = False,
        state: Union[str, Sequence[str], None] = None,
        name: Optional[str] = None,
        since: Union[str, timedelta, None] = None,
        limit: Optional[int] = None,
    ) -> JobTable:
        """Lists the room's jobs, or the tasks of the batch ``job_id``.

        Args:
            mine: Only your jobs, from any of your computers.
            state: Only jobs in this state, or in one of these. See :class:`JobInfo`.
            name: Only jobs with this text in their run name or input file name.
            since: Only jobs queued or started within this time, such as ``"7d"``.
            limit: At most this many.
        """
        age = f"{since.total_seconds():.0f}s" if isinstance(since, timedelta) else since
        filters = options_of({"mine": mine, "state": state, "name": name, "since": age, "limit": limit})
        answer = self._program.ask("jobs", *([] if job_id is None else [job_id]), *filters)
        return JobTable(map(job_info, answer["jobs"]))

    def logs(self, job_id: str, *, follow: bool = False) -> Iterator[LogLine]:
        """Yields a job's output so far, or with ``follow`` until it has finished. Downloads nothing."""
        return read_log(self._program, job_id, follow)

    def why(self, job_id: str) -> Explanation:
        """Returns why a job is queued or has failed."""
        return explain(self._program, job_id)

    def review(
        self, job_id: str, output: str | Path, *, frames: int | None = None, swaps: bool = False
    ) -> Review:
        """Writes a new project with the worst frames of a prediction, to correct in SLEAP.

        With ``swaps``, it instead copies each video's predictions into the folder ``output``, and
        suggests up to ``frames`` of its likeliest swaps. Existing copies are kept.
        """
        return write_review(self._program, job_id, output, frames, swaps)

    def export(
        self,
        study: PathLike = ".",
        *,
        formats: str | list[str] | None = None,
        max_tracks: int | None = None,
        combined: bool = False,
        use: Paths | None = None,
        drop: str | list[str] | None = None,
    ) -> StudyExport:
        """Writes one table for each recording of a study. If it returns, all of them are current.

        Raises:
            SleapRtcError: If a recording has a conflict, has failed or has lost its file. The other
                tables are written first.
        """
        named = {"format": formats, "max_tracks": max_tracks, "combined": combined, "use": use, "drop": drop}
        return study_export(self._program.ask("export", os.path.abspath(study), *options_of(named)))

    def rerun(
        self,
        job_id: str,
        *,
        failed: bool = False,
        on_event: Optional[Callable[[Event], None]] = None,
        **options: Any,
    ) -> Job:
        """Submits a job from this computer again; with ``failed``, only a batch's failed videos."""
        arguments = ["rerun", job_id, *options_of({"failed": failed, **options})]
        return Job(self._program, arguments, on_event)


def _texts(paths: Paths) -> "list[str]":
    return [text_of(path) for path in (paths if isinstance(paths, (list, tuple)) else [paths])]


def _worker_of(view: Event) -> Worker:
    properties = view["metadata"]["properties"]
    model = properties.get("gpu_model")
    held = [slot["current_job"] for slot in view.get("slots") or [view]]
    return Worker(
        name=properties.get("worker_name", view["peer_id"]),
        status=view["status"],
        gpu=None if model in (None, "none") else model,
        gpu_memory_mb=properties.get("gpu_memory_mb", 0),
        job=", ".join(sorted({job["job_id"] for job in held if job})) or None,
        properties=properties,
    )
