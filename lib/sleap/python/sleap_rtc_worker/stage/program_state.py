"""Says whether the current program's process is reused, and lets the program end that."""


class ProcessState:
    def __init__(self) -> None:
        # Whether further programs may run in this process after the current one.
        self.is_reused = False
        # Why none may, if the program has found a reason.
        self.retirement: str | None = None
        # The folder of a server that predicts for this process, and the current request's files.
        self.model_server: str | None = None
        self.descriptors: list[int] = []


PROCESS = ProcessState()


class NeedsOwnFork(BaseException):
    """Starts a program again in a new fork. One that has used CUDA or threads cannot fork safely."""


def retire_process(reason: str) -> None:
    """Makes the current program the last one of this process."""
    PROCESS.retirement = reason
