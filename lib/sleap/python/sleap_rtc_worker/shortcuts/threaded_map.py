"""Works on a stream on other threads, while the caller works on its earlier results."""

import collections
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TypeVar

Item = TypeVar("Item")
Result = TypeVar("Result")


def threaded_map(
    work: Callable[[Item], Result], items: Iterable[Item]
) -> Generator[Result, None, None]:
    """The caller's thread reads `items`, one ahead of the results."""
    pending: collections.deque[Future[Result]] = collections.deque()
    with ThreadPoolExecutor(1) as pool:
        for item in items:
            pending.append(pool.submit(work, item))
            if len(pending) > 1:
                yield pending.popleft().result()
        while pending:
            yield pending.popleft().result()


def read_ahead(items: Iterator[Item], count: int) -> Generator[Item, None, None]:
    """Reads up to `count` items ahead on another thread. None of them may be None."""
    with ThreadPoolExecutor(1) as pool:
        pending = collections.deque(pool.submit(next, items, None) for _ in range(count))
        try:
            while (item := pending.popleft().result()) is not None:
                pending.append(pool.submit(next, items, None))
                yield item
        finally:
            pool.shutdown(cancel_futures=True)
