"""The only way to change another package. It takes the names that `inventory.json` declares.

A patch lasts until its program ends, so that a reused fork starts each program with the originals.
"""

import contextlib
import copy
import functools
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from .inventory import FEATURES, locate

Value = TypeVar("Value")
Function = Callable[..., Any]

DECLARED = {name for feature in FEATURES.values() for name in feature.patches}
UNDO = contextlib.ExitStack()


def locate_declared(name: str) -> tuple[object, str]:
    if name not in DECLARED:
        raise LookupError(f"inventory.json does not declare a patch of {name}")
    return locate(name)


def replace_until(end: contextlib.ExitStack, name: str, wrap: Callable[[Any], object]) -> None:
    owner, attribute = locate_declared(name)
    replacement = wrap(getattr(owner, attribute, None))
    if attribute in vars(owner):
        original = vars(owner)[attribute]
        end.callback(setattr, owner, attribute, original)
        if isinstance(original, (staticmethod, classmethod)) and callable(replacement):
            replacement = staticmethod(replacement)
    else:
        end.callback(delattr, owner, attribute)
    setattr(owner, attribute, replacement)


def patch(name: str, wrap: Callable[[Any], object]) -> None:
    """`wrap` gets the original, and returns its replacement."""
    replace_until(UNDO, name, wrap)


def intercept(name: str) -> Callable[[Function], None]:
    """Decorates a function that takes the calls of `name`. Its first argument is the original."""

    def install(handler: Function) -> None:
        patch(name, lambda plain: lambda *args, **options: handler(plain, *args, **options))

    return install


@contextlib.contextmanager
def patched(name: str, replacement: Function) -> Iterator[None]:
    """Patches a name only within a block."""
    with contextlib.ExitStack() as end:
        replace_until(end, name, lambda _plain: replacement)
        yield


def patched_copy(name: str, instance: Value, result: object) -> Value:
    """Returns a copy of an object, whose method `name` only returns `result`."""
    changed = copy.copy(instance)
    setattr(changed, locate_declared(name)[1], lambda *_args: result)
    return changed


def once_per_program(install: Callable[[], Value]) -> Callable[[], Value]:
    """Decorates a function whose patches several callers share. Later calls get the first result."""

    @functools.cache
    def installed() -> Value:
        UNDO.callback(installed.cache_clear)
        return install()

    return installed


def undo_patches() -> None:
    UNDO.close()


def keep_patches() -> None:
    """Makes the patches so far last for all programs of this process."""
    UNDO.pop_all()
