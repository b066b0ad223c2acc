"""How well a model's predictions agree with labels that it was not validated on."""

from __future__ import annotations

from dataclasses import dataclass, fields
from pathlib import Path
from typing import Any


@dataclass(frozen=True)
class Accuracy:
    """The figures are those of :class:`Metrics`. Unknown values are ``None``.

    Attributes:
        files: The labels files.
        frames: The number of frames that the error was measured on.
        labelled_frames: The number of frames that were compared. Only a prediction has this and
            the following attributes.
        learnt_frames: How many of them the model was trained on. It is 0, or there is no accuracy.
        validated_frames: How many it was validated on, which is also 0.
        saved_in: The file with all of sleap-nn's metrics.
        labelled_animals: The animals in the compared frames.
        predicted_animals: The animals that the model has predicted in them.
        matched_animals: The labelled animals that have a predicted one.
        animal_precision: Matched among predicted animals.
        animal_recall: Matched among labelled animals.
    """

    files: list[Path]
    frames: int | None
    error_median_px: float | None
    error_p95_px: float | None
    map: float | None
    precision: float | None
    recall: float | None
    counted: str | None
    weakest_parts: dict[str, float]
    unmatched_parts: list[str]
    labelled_frames: int | None = None
    learnt_frames: int | None = None
    validated_frames: int | None = None
    saved_in: Path | None = None
    labelled_animals: int | None = None
    predicted_animals: int | None = None
    matched_animals: int | None = None
    animal_precision: float | None = None
    animal_recall: float | None = None
    identity_accuracy: float | None = None


def accuracy_of(row: dict[str, Any] | None) -> Accuracy | None:
    """Converts such figures in the JSON output, if there are any."""
    if row is None:
        return None
    values = {each.name: row[each.name] for each in fields(Accuracy) if each.name in row}
    values["files"] = [Path(file) for file in row["files"]]
    values["weakest_parts"] = {one["name"]: one["error_median_px"] for one in row["weakest_parts"]}
    values["saved_in"] = Path(row["saved_in"]) if "saved_in" in row else None
    return Accuracy(**values)
