"""What went wrong, as the program says it."""

from __future__ import annotations


class SleapRtcError(Exception):
    """The program could not do what it was asked.

    Attributes:
        kind: A word for programs, such as ``no_worker`` or ``job_failed``.
        exit_code: The program's, as ``sleap-rtc train --help`` lists them.
        job_id: The job that was being followed, or ``None`` if no job was submitted.
        is_queued: Whether the room may still finish that job. If so, do not submit it again.
    """

    def __init__(
        self,
        message: str,
        kind: str = "failed",
        exit_code: int = 1,
        job_id: str | None = None,
        is_queued: bool = False,
    ) -> None:
        super().__init__(message)
        self.kind = kind
        self.exit_code = exit_code
        self.job_id = job_id
        self.is_queued = is_queued
