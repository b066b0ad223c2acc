"""What a job has brought home."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, List, Optional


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
    """

    job_id: str
    worker: str
    folder: Path
    files: List[Path] = field(repr=False)
    epochs: int = 0
    val_loss: Optional[float] = None

    def __fspath__(self) -> str:
        return str(self.folder)

    @property
    def predictions(self) -> List[Path]:
        """The files with predictions. Not the labels that sleap-nn keeps in a model's folder."""
        is_predicted = re.compile(r"(^|\.)predictions(\.job-\w+)?\.slp$").search
        return [path for path in self.files if is_predicted(path.name)]

    @property
    def models(self) -> List[Path]:
        """The folder of each model that was trained. ``folder`` may hold older ones, too."""
        names = ("best.ckpt", "training_log.csv")
        return sorted({path.parent for path in self.files if path.name in names})

    def labels(self) -> Any:
        """The predictions as ``sleap_io.Labels``.

        Raises:
            ImportError: Without ``sleap-io``.
            FileNotFoundError: Where the job predicted nothing.
        """
        import sleap_io  # type: ignore

        if not self.predictions:
            raise FileNotFoundError(f"No predictions found in {self.folder}.")
        return sleap_io.load_slp(str(self.predictions[0]))
