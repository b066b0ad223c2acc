"""Adds to sleap-nn's metrics how many animals an identity model has given their own name.

sleap-nn compares only points, so a model that exchanges all names still gets a perfect mAP.
"""

from typing import Any

from ..upstream.availability import fits
from ..upstream.patching import Function, intercept


def track_name(matched: Any) -> "str | None":
    """Masks and boxes are matched without an instance."""
    track = getattr(getattr(matched, "instance", None), "track", None)
    return None if track is None else track.name


def identity_metrics(evaluator: Any) -> dict[str, dict[str, int]]:
    """Counts the matched animals whose label has a track. Empty if no prediction has one."""
    pairs = [(track_name(pair[0]), track_name(pair[1])) for pair in evaluator.positive_pairs]
    if all(predicted is None for _, predicted in pairs):
        return {}
    verdicts = [labelled == predicted for labelled, predicted in pairs if labelled is not None]
    return {"identity_metrics": {"compared": len(verdicts), "right": sum(verdicts)}}


def count_named_animals() -> None:
    if not fits("named_animals"):
        return

    @intercept("sleap_nn.evaluation:Evaluator.evaluate")
    def evaluate(plain: Function, evaluator: Any) -> dict[str, Any]:
        return {**plain(evaluator), **identity_metrics(evaluator)}
