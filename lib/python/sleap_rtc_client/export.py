"""The answer of ``export``."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path

from .program import Event


@dataclass(frozen=True)
class ExportedRecording:
    """One recording of a study.

    Attributes:
        name: The name of its tables, such as ``day1/cage1``.
        video: Its video, or the path that it was tracked at if this computer does not have it.
        tables: Its table in each format, such as ``csv``.
        file: The ``.slp`` file that they were made from.
        corrected: Whether that file differs from the predictions.
        model: The model's name, or ``None`` if existing poses were tracked.
        job: The task that has tracked it, if that was recorded.
        fps: The video's frames per second, if they are known.
        flags: The names of its quality flags, or ``None`` if it was not measured.
        warnings: Where its tables differ from the file.
        frames_tracked: The number of frames that were tracked, if it is known.
        frames_total: The number of frames in the video, if it is known.
        times: ``video`` if ``time_s`` has the video's own timestamps, or ``None`` if it is empty.
    """

    name: str
    video: Path
    tables: dict[str, Path]
    file: Path
    corrected: bool
    model: str | None
    job: str | None
    fps: float | None
    flags: list[str] | None
    warnings: list[str]
    frames_tracked: int | None = field(default=None, compare=False)
    frames_total: int | None = field(default=None, compare=False)
    times: str | None = field(default=None, compare=False)


@dataclass(frozen=True)
class StudyFile:
    """What an export has made of one video or pose file, or of a folder that it has not entered.

    Attributes:
        file: Its path.
        state: ``exported``, ``left_out`` or ``reported``.
        reason: Why, such as ``untracked``.
        recording: The name of the recording that it belongs to, if any.
    """

    file: Path
    state: str
    reason: str
    recording: str | None


@dataclass(frozen=True)
class StudyExport:
    """The current tables of a study. It can be used as the path of their folder.

    Attributes:
        folder: The folder that has the tables.
        index: The CSV file that lists ``recordings``.
        combined: The combined table, if there is one.
        recordings: In the order of their names.
        written: The tables that this export has written.
        removed: The tables that it has removed, without writing another in their place.
        warnings: What you should know about the tables.
        files: Every video and pose file in the study.
    """

    folder: Path
    index: Path
    combined: Path | None
    recordings: list[ExportedRecording]
    written: list[Path]
    removed: list[Path]
    warnings: list[str]
    files: list[StudyFile] = field(default_factory=list, compare=False)

    def __fspath__(self) -> str:
        return os.fspath(self.folder)


def study_export(answer: Event) -> StudyExport:
    """Converts the program's answer."""
    return StudyExport(
        folder=Path(answer["folder"]),
        index=Path(answer["index"]),
        combined=answer["combined"] and Path(answer["combined"]),
        recordings=[_recording(one) for one in answer["recordings"]],
        written=[Path(path) for path in answer["written"]],
        removed=[Path(path) for path in answer["removed"]],
        warnings=answer["warnings"],
        files=[
            StudyFile(Path(one["file"]), one["state"], one["reason"], one["recording"])
            for one in answer.get("files", [])
        ],
    )


def _recording(row: Event) -> ExportedRecording:
    return ExportedRecording(
        name=row["name"],
        video=Path(row["video"]),
        tables={name: Path(path) for name, path in row["tables"].items()},
        file=Path(row["file"]),
        corrected=row["corrected"],
        model=row["model"],
        job=row["job"],
        fps=row["fps"],
        flags=row["flags"],
        warnings=row["warnings"],
        frames_tracked=row.get("frames", {}).get("tracked"),
        frames_total=row.get("frames", {}).get("total"),
        times=row.get("times"),
    )
