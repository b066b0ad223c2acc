"""The answer of ``review``."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from .option import options_of
from .program import Program


class ReviewFrame(NamedTuple):
    """A suggested frame, counted from 0, and why it was chosen."""

    video: Path
    frame: int
    reason: str


@dataclass(frozen=True)
class Review:
    """A SLEAP project with the frames that most need correcting. It can be used as a path.

    Attributes:
        file: The project.
        frames: Its suggested frames, the most useful first.
        warnings: Videos that were left out, or are not on this computer.
    """

    file: Path
    frames: list[ReviewFrame]
    warnings: list[str]

    def __fspath__(self) -> str:
        return os.fspath(self.file)


def write_review(program: Program, job_id: str, output: str | Path, frames: int | None) -> Review:
    """Runs ``review``."""
    answer = program.ask("review", job_id, *options_of({"output": output, "frames": frames}))
    return Review(
        file=Path(answer["file"]),
        frames=[
            ReviewFrame(Path(one["video"]), one["frame"], one["reason"]) for one in answer["frames"]
        ],
        warnings=answer["warnings"],
    )
