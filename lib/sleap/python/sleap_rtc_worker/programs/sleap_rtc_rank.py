"""Runs one process of a training on several GPUs, so that all of them can be stopped together.

Lightning starts a process for each further GPU with `python -m` and the name in
`__main__.__spec__`, so this module puts its name there. The processes vote after each batch: one
that stopped alone would leave the others waiting for its gradients.
"""

import os
import signal
import sys
import threading
import time
from pathlib import Path
from typing import Any

from ..fixes.best_checkpoint import name_best_checkpoint
from ..fixes.exact_frames import describe_every_video
from ..fixes.hdf5_axes import keep_hdf5_axes
from ..fixes.ordered_videos import save_videos_in_order
from ..hooks.live_progress import make_live
from ..hooks.resumable_fit import make_resumable
from ..shortcuts.frame_cache import cache_frames_by_default
from ..shortcuts.sparse_targets import use_sparse_targets
from ..stage.missing_weights import naming_missing_weights
from ..stage.required_gpus import require_gpus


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
    from lightning.pytorch import Callback, Trainer

    signal.signal(signal.SIGINT, signal.SIG_IGN)

    class StopTogether(Callback):  # type: ignore[misc]
        def on_train_batch_end(self, trainer: Any, *_: Any) -> None:
            is_asked = os.path.exists(os.environ["SLEAP_RTC_STOP_REQUEST"])
            if trainer.strategy.reduce_boolean_decision(is_asked, all=False):
                trainer.should_stop = True

    def fit(trainer: Any, *args: Any, _fit: Any = Trainer.fit, **options: Any) -> Any:
        trainer.callbacks.insert(0, StopTogether())
        return _fit(trainer, *args, **options)

    Trainer.fit = fit
    name_best_checkpoint()
    make_resumable(Trainer)
    make_live(Trainer)
    from sleap_nn.cli import cli

    require_gpus()
    cache_frames_by_default()
    save_videos_in_order()
    describe_every_video()
    keep_hdf5_axes()
    use_sparse_targets()
    sys.argv = ["sleap-nn", *args]
    with naming_missing_weights():
        sys.exit(cli())


if __name__ == "__main__":
    main(*sys.argv[1:])
