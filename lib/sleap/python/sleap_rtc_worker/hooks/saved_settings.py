"""Loads the weights of a checkpoint that also holds objects, without building any of them.

A training whose `min_lr` is a list saves its whole configuration as OmegaConf's objects, unless
`training_hook.py` prevents it. No later job needs them, but PyTorch would refuse the whole file.
"""

import pickle
from typing import Any

from ..upstream.availability import fits
from ..upstream.patching import Function, intercept, once_per_program


class Placeholder:
    """Takes the place of every class and function that is not needed for weights."""

    def __init__(self, *_args: object) -> None:
        pass

    def __setstate__(self, _state: object) -> None:
        pass


@once_per_program
def skip_saved_settings() -> None:
    if not fits("saved_settings"):
        return
    from torch import serialization

    @intercept("torch:load")
    def load(plain: Function, file: Any, *args: Any, **options: Any) -> Any:
        def rewound() -> Any:
            if hasattr(file, "seek"):
                file.seek(0)
            return file

        try:
            return plain(file, *args, **options)
        except pickle.UnpicklingError:
            names = serialization.get_unsafe_globals_in_checkpoint(rewound())
            with serialization.safe_globals([(Placeholder, name) for name in names]):
                return plain(rewound(), *args, **options)
