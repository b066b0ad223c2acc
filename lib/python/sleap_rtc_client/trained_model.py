"""The answer of ``models``: the project's models and the published ones."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path, PureWindowsPath
from typing import NamedTuple

from .program import Event
from .table import Table


class Publication(NamedTuple):
    """Who has published a model, and how many online workers have it.

    ``state`` is ``available``, ``offline``, ``ambiguous`` or ``withdrawn``.
    """

    by: str
    at: datetime
    copies: int
    state: str


@dataclass(frozen=True)
class TrainedModel:
    """A model or a pair. ``track``, ``map`` and ``publish_model`` accept it.

    Attributes:
        name: Its published name, or else that of its folder or run.
        id: The ID of its training job or publication.
        run_name: The run name of its training.
        type: Its pipeline, such as ``topdown``.
        trained: When its training was submitted, or the start of 1970 if it records no date.
        labelled_frames: The number of frames that it was trained on.
        error_median_px: Its median error on all validation frames.
        folders: Its folders on this computer. A published model has none.
        published: Set if it is a published model.
        problem: Why no name means it, such as a failed training or a missing half of a pair.
        validation_frames: The number of frames that its error was measured on.
        validation_files: The labels files that those frames are from.
        warnings: Sentences that say why its error is missing or incomplete.
        test_error_median_px: Its median error on the test labels of its configuration.
    """

    name: str
    id: str | None
    run_name: str | None
    type: str
    trained: datetime
    labelled_frames: int | None
    error_median_px: float | None
    folders: tuple[Path, ...]
    published: Publication | None
    problem: str | None = None
    validation_frames: int | None = None
    validation_files: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    test_error_median_px: float | None = None

    @property
    def arguments(self) -> list[str]:
        """The values of ``--model`` that stand for exactly this model."""
        return [str(folder) for folder in self.folders] or [self.id or self.name]


class ModelTable(Table[TrainedModel]):
    """A list of models that prints as a table."""

    def rows(self) -> list[list[str]]:
        """Returns the cells, the header first."""
        head = [
            "name",
            "trained",
            "type",
            "frames",
            "error",
            "published",
            "measured on",
            "warnings",
        ]
        return [head] + [
            [
                model.name,
                f"{model.trained:%Y-%m-%d %H:%M}" if model.trained.timestamp() else "-",
                model.type,
                "-" if model.labelled_frames is None else str(model.labelled_frames),
                "-" if model.error_median_px is None else f"{model.error_median_px:.1f} px",
                f"by {model.published.by}, {model.published.state}" if model.published else "-",
                _measured_on(model),
                " ".join(model.warnings) or "-",
            ]
            for model in self
        ]


def trained_model(row: Event) -> TrainedModel:
    """Returns the model that one row of ``models --json`` describes."""
    shared = row["published"]
    return TrainedModel(
        name=row["name"],
        id=row["id"],
        run_name=row["run_name"],
        type=row["type"],
        trained=_local_time(row["trained_at_ms"]),
        labelled_frames=row["labelled_frames"],
        error_median_px=row["error_median_px"],
        folders=tuple(map(Path, row["folders"])),
        published=shared
        and Publication(
            shared["by"], _local_time(shared["at_ms"]), shared["copies"], shared["state"]
        ),
        problem=row.get("problem"),
        validation_frames=row.get("validation_frames"),
        validation_files=tuple(row.get("validation_files", ())),
        warnings=tuple(row.get("warnings", ())),
        test_error_median_px=row.get("test_error_median_px"),
    )


def _measured_on(model: TrainedModel) -> str:
    frames = model.validation_frames
    amount = f"{frames} frame{'' if frames == 1 else 's'}" if frames else ""
    # This class accepts the separators of all systems.
    names = ", ".join(PureWindowsPath(file).name for file in model.validation_files)
    return " of ".join(filter(None, [amount, names])) or "-"


def _local_time(at_ms: float) -> datetime:
    time = datetime.fromtimestamp(at_ms / 1000, UTC)
    # Windows cannot convert the start of 1970 to local time.
    return time.astimezone() if at_ms else time
