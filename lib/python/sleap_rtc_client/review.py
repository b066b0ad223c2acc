"""The answer of ``review``."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from .option import options_of
from .program import Program


class ReviewFrame(NamedTuple):
    """A suggested frame, counted from 0, and why it was chosen."""

    video: Path
    frame: int
    reason: str


class ReviewCopy(NamedTuple):
    """A whole copy of ``predictions``, with ``suggested`` of their ``places`` to check.

    If it existed already, it is ``kept`` as it was.
    """

    file: Path
    predictions: Path
    kept: bool
    suggested: int
    places: int


@dataclass(frozen=True)
class Review:
    """A SLEAP project with the frames that most need correcting. It can be used as a path.

    Attributes:
        file: The project, or the folder of ``copies``.
        frames: Its suggested frames, the most useful first.
        warnings: Videos that were left out, or are not on this computer.
        copies: With ``swaps``, one entry for each predictions file.
    """

    file: Path
    frames: list[ReviewFrame]
    warnings: list[str]
    copies: list[ReviewCopy] = field(default_factory=list)

    def __fspath__(self) -> str:
        return os.fspath(self.file)


def write_review(
    program: Program, job_id: str, output: str | Path, frames: int | None, swaps: bool = False
) -> Review:
    """Runs ``review``."""
    options = options_of({"output": output, "frames": frames, "swaps": swaps})
    answer = program.ask("review", job_id, *options)
    return Review(
        file=Path(answer["file"]),
        frames=[
            ReviewFrame(Path(one["video"]), one["frame"], one["reason"]) for one in answer["frames"]
        ],
        warnings=answer["warnings"],
        copies=[
            ReviewCopy(
                Path(one["file"]),
                Path(one["predictions"]),
                one["kept"],
                one["suggested"],
                one["places"],
            )
            for one in answer.get("copies", [])
        ],
    )
