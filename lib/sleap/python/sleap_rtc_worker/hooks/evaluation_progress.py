"""Counts the frames on which sleap-nn measures a model after its training."""

import functools
from typing import Any

from ..stage.progress import Progress, report_phase
from ..upstream.availability import fits
from ..upstream.patching import Function, intercept, once_per_program


@once_per_program
def count_evaluation() -> None:
    """The count starts again for each set of labels."""
    if not fits("evaluation_progress"):
        return

    @intercept("sleap_nn.inference.predictor:Predictor.predict")
    def predict(plain: Function, *args: Any, **options: Any) -> Any:
        given = options.pop("progress_callback", None)
        progress = functools.cache(lambda total: Progress("evaluating", total))

        def report(done: int, total: int) -> None:
            progress(total).report(done)
            if given is not None:
                given(done, total)

        labels = plain(*args, **options, progress_callback=report)
        report_phase("evaluating")
        return labels
