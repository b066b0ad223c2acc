"""Ends a successful program without freeing its modules, which takes PyTorch two seconds."""

import atexit
import gc
import os
import sys
import threading
from collections.abc import Callable

from ..upstream.availability import missing_name
from .missing_weights import naming_missing_weights
from .program_state import PROCESS


@naming_missing_weights()
def run_and_exit(program: Callable[[], object]) -> None:
    """Threads and exit handlers still finish, but the program must close its own files.

    A program that fails ends in the usual way. In a reused fork, a successful one returns.
    """
    if PROCESS.is_reused:
        program()
        return
    try:
        program()
    except BaseException as end:
        if not isinstance(end, SystemExit) or end.code not in (None, 0):
            # Extensions would report frozen objects as leaks, after the real error.
            gc.unfreeze()
            raise
    if missing_name("quick_exit"):
        sys.exit(0)
    threading._shutdown()  # type: ignore[attr-defined]
    atexit._run_exitfuncs()
    gc.collect()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(0)
