"""Runs one process of a training on several GPUs, so that all of them can be stopped together.

Lightning starts a process for each further GPU with `python -m` and the name in
`__main__.__spec__`, so this module puts its name there.
"""

import os
import sys
import threading
import time
from pathlib import Path

from ..stage.missing_weights import naming_missing_weights
from .sleap_nn_entry import train


def exit_with_parent(parent: int) -> None:
    """Frees this GPU if the first process fails. Waiting for its gradients takes half an hour."""
    while os.getppid() == parent:
        time.sleep(0.5)
    os._exit(1)


def main(*args: str) -> None:
    if os.environ.get("LOCAL_RANK", "0") != "0":
        threading.Thread(target=exit_with_parent, args=[os.getppid()], daemon=True).start()
    sys.modules["__main__"].__spec__ = __spec__
    folders = [str(Path(__file__).parents[2]), os.environ.get("PYTHONPATH")]
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, folders))
    # `python -m` would otherwise import from the job's folder first.
    os.environ["PYTHONSAFEPATH"] = "1"
    with naming_missing_weights():
        train(list(args), has_ranks=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
