"""Lets the worker stop, resume and follow a training.

A training that is stopped through Lightning still evaluates and saves its model. SIGINT would end it
without metrics and may remove the model, so that signal is ignored.
"""

import os
import signal
from collections.abc import MutableSequence
from typing import Any

from ..shortcuts.loader_processes import loading_in_processes
from ..upstream.availability import fits
from ..upstream.patching import Function, intercept, patch
from .live_progress import reporting_live
from .resumable_fit import fit_resumably


def stop_alone(request: str) -> None:
    """Lightning reads `should_stop` after each batch."""
    should_stop = property(
        lambda trainer: vars(trainer).get("should_stop", False) or os.path.exists(request),
        lambda trainer, value: vars(trainer).update(should_stop=value),
    )
    patch("lightning.pytorch:Trainer.should_stop", lambda _plain: should_stop)


def stop_together(request: str) -> object:
    """Returns a callback that votes. A rank that stopped alone would leave the others waiting."""
    from lightning.pytorch import Callback

    class StopTogether(Callback):  # type: ignore[misc]
        def on_train_batch_end(self, trainer: Any, *_: Any) -> None:
            if trainer.strategy.reduce_boolean_decision(os.path.exists(request), all=False):
                trainer.should_stop = True

    return StopTogether()


def save_plain_schedules() -> object:
    """Returns a callback that keeps a checkpoint loadable as weights only.

    sleap-nn gives a scheduler a list such as `min_lr` as OmegaConf's own class, which Lightning saves.
    """
    from lightning.pytorch import Callback

    def plain(value: object) -> object:
        return [plain(item) for item in value] if isinstance(value, MutableSequence) else value

    class PlainSchedules(Callback):  # type: ignore[misc]
        def on_save_checkpoint(self, trainer: Any, module: Any, checkpoint: dict[str, Any]) -> None:
            for state in checkpoint.get("lr_schedulers", []):
                state.update({key: plain(value) for key, value in state.items()})

    return PlainSchedules()


def hook_training(request: str, has_ranks: bool) -> None:
    """The training stops once the file `request` exists."""
    if not fits("training_hook"):
        return
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if not has_ranks:
        stop_alone(request)

    @intercept("lightning.pytorch:Trainer.fit")
    def fit(plain: Function, trainer: Any, *args: Any, **options: Any) -> None:
        if has_ranks:
            trainer.callbacks.insert(0, stop_together(request))
        trainer.callbacks.insert(0, save_plain_schedules())
        loading = loading_in_processes(trainer, args)
        with loading as (fit_args, drawings), reporting_live(trainer, drawings):
            fit_resumably(plain, trainer, *fit_args, **options)
