"""What a job has brought home."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass, field, fields
from html import escape
from pathlib import Path
from typing import Any, List, Optional
from warnings import warn

from .accuracy import Accuracy, accuracy_of


@dataclass(frozen=True)
class Metrics:
    """How well a model did on one set of validation labels. Unknown values are ``None``.

    Attributes:
        model: The model's folder.
        type: Its type, such as ``centroid``.
        validation_set: Counted from 0; ``None`` if the trainer saved no metrics.
        error_median_px: The median distance between predicted and labelled points.
        error_p95_px: The 95th percentile of that distance.
        map: Mean average precision by object keypoint similarity.
        precision: The share of predictions that match a label.
        recall: The share of labels that were found.
        counted: What precision and recall count: ``animals`` or ``body_parts``.
        weakest_parts: The three highest median errors by body part, worst first.
        unmatched_parts: The body parts that were never both labelled and predicted.
        validation_file: The labels that the set was taken from.
        validation_frames: The number of frames that the error was measured on.
        validation_overlap: Whether the model was trained on its validation frames: ``none``,
            ``unknown`` or ``some``. Only a model with ``none`` has figures on them.
        all_sets: If the model has several sets, their joint ``validation_frames``,
            ``error_median_px``, ``error_p95_px``, ``map``, ``precision`` and ``recall``.
        test: Its figures on the test labels of its configuration.
        identity_accuracy: For an identity model, the share of the matched animals that have the
            right name.
    """

    model: Path
    type: str | None
    validation_set: int | None
    error_median_px: float | None
    error_p95_px: float | None
    map: float | None
    precision: float | None
    recall: float | None
    counted: str | None
    weakest_parts: dict[str, float]
    unmatched_parts: list[str]
    validation_file: str | None = None
    validation_frames: int | None = None
    validation_overlap: str | None = None
    all_sets: dict[str, float | None] | None = None
    test: Accuracy | None = None
    identity_accuracy: float | None = None


def metrics_of(row: dict[str, Any], folder: Path) -> Metrics:
    """Converts one row of ``metrics`` in the JSON output of a job that is in ``folder``."""
    values = {each.name: row[each.name] for each in fields(Metrics) if each.name in row}
    values["model"] = folder / row["model"]
    values["weakest_parts"] = {part["name"]: part["error_median_px"] for part in row["weakest_parts"]}
    values["test"] = accuracy_of(row.get("test"))
    return Metrics(**values)


def summary_of(event: dict[str, Any]) -> dict[str, Any]:
    """Returns the fields of a result that describe its predictions, as far as ``event`` has them."""
    names = ("animals_per_frame", "tracks", "missing_parts", "warnings")
    summary = {name: event[name] for name in names if name in event}
    return {**summary, "accuracy": accuracy_of(event.get("accuracy"))}


def missing_html(names: list[str], command: str | None) -> str:
    """Returns a warning about the models that were not trained. Empty if there are none."""
    if not names:
        return ""
    advice = "" if command is None else f" Run <code>{escape(command)}</code>."
    return f"<div><b>Not trained: {escape(', '.join(names))}.</b>{advice}</div>"


@dataclass(frozen=True)
class Result(os.PathLike):  # type: ignore[type-arg]
    """A trained model or predictions. Stands for its folder wherever a path is wanted.

    Attributes:
        job_id: What the lab calls the job.
        worker: The machine that ran it.
        folder: Where its files are.
        files: All of them.
        epochs: After how many epochs a training ended; 0 of predictions.
        val_loss: The last validation loss, where there is one.
        metrics: The quality of each trained model.
        missing_models: The models of a pair that were not trained, as after an early stop.
        train_missing: The command that trains only those.
        animals_per_frame: The median number of animals in the predicted frames that have any.
        tracks: The number of tracks in the predictions.
        missing_parts: The body parts that were never found.
        warnings: Missing files and likely mistakes, such as several animals without identities.
        accuracy: With ``only="user"``, how well the predictions agree with the labels.
        is_partial: Whether the predictions lack frames, because the job was stopped.
    """

    job_id: str
    worker: str
    folder: Path
    files: List[Path] = field(repr=False)
    epochs: int = 0
    val_loss: Optional[float] = None
    metrics: list[Metrics] = field(default_factory=list)
    missing_models: list[str] = field(default_factory=list)
    train_missing: str | None = None
    animals_per_frame: int | None = None
    tracks: int | None = None
    missing_parts: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    accuracy: Accuracy | None = None
    is_partial: bool = False

    def __fspath__(self) -> str:
        return str(self.folder)

    def _repr_html_(self) -> str | None:
        """A notebook shows a complete result as plain text."""
        warning = missing_html(self.missing_models, self.train_missing)
        warning += "".join(f"<div><b>{escape(text)}</b></div>" for text in self.warnings)
        return f"{warning}<pre>{escape(repr(self))}</pre>" if warning else None

    @property
    def predictions(self) -> List[Path]:
        """The files with predictions. Not the labels that sleap-nn keeps in a model's folder."""
        is_predicted = re.compile(r"(^|\.)predictions(\.\d+)?(\.job-\w+)?\.slp$").search
        return [path for path in self.files if is_predicted(path.name)]

    @property
    def models(self) -> List[Path]:
        """The folder of each model that was trained. ``folder`` may hold older ones, too."""
        names = ("best.ckpt", "training_log.csv")
        return sorted({path.parent for path in self.files if path.name in names})

    def labels(self) -> Any:
        """The predictions as ``sleap_io.Labels``.

        For a batch, it warns and returns only the first file. :meth:`all_labels` has all.

        Raises:
            ImportError: Without ``sleap-io``.
            FileNotFoundError: Where the job predicted nothing.
        """
        import sleap_io  # type: ignore

        if not self.predictions:
            raise FileNotFoundError(f"No predictions found in {self.folder}.")
        first, *others = self.predictions
        if others:
            warn(
                f"This result has {1 + len(others)} predictions files, and labels() returns only "
                f"{first.name}. Use all_labels() for all videos.",
                stacklevel=2,
            )
        return sleap_io.load_slp(str(first))

    def all_labels(self) -> list[Any]:
        """Returns a ``sleap_io.Labels`` for each file in :attr:`predictions`, in the same order.

        If they do not fit in memory together, load those files one at a time instead.

        Raises:
            ImportError: Without ``sleap-io``.
        """
        import sleap_io

        return [sleap_io.load_slp(str(path)) for path in self.predictions]
