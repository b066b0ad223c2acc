"""Returns freed memory to the system during a prediction.

If sleap-nn's command keeps each batch's small results, they split the space that its pictures have
left, and glibc takes new memory for the next ones. That would be about a megabyte for each frame.
"""

import contextlib
import ctypes
import sys
import threading
from collections.abc import Iterator

# Higher: more unused memory collects; lower: more time goes to mapping pages again.
TRIM_S = 2


def trim_heap() -> None:
    if sys.platform == "linux" and hasattr(libc := ctypes.CDLL(None), "malloc_trim"):
        libc.malloc_trim(0)


@contextlib.contextmanager
def trimming_heap() -> Iterator[None]:
    ended = threading.Event()

    def trim() -> None:
        while not ended.wait(TRIM_S):
            trim_heap()

    thread = threading.Thread(target=trim, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
