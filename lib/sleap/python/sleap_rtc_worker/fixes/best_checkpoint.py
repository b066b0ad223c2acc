"""Makes `best.ckpt` the best checkpoint of a training that keeps several (`save_top_k`).

Lightning gives each the first free name among `best.ckpt`, `best-v1.ckpt` and so on, whatever its
rank. sleap-nn evaluates `best.ckpt`, and predicts with it. The files change names only after the
last epoch, because a resumed training finds them by the names in its state.
"""

from pathlib import Path
from typing import Any

from ..upstream.availability import must_fit
from ..upstream.patching import Function, intercept


def name_best_checkpoint() -> None:
    if not must_fit("best_checkpoint"):
        return

    @intercept("lightning.pytorch.callbacks:ModelCheckpoint.on_fit_end")
    def on_fit_end(plain: Function, callback: Any, trainer: Any, module: Any) -> None:
        plain(callback, trainer, module)
        best, wanted = Path(callback.best_model_path), Path(callback.dirpath, "best.ckpt")
        # The state of a checkpoint from another training names a file of that training.
        is_misnamed = best.parent == wanted.parent and best.name.startswith("best-v")
        if not (is_misnamed and trainer.is_global_zero):
            return
        aside = wanted.with_suffix(".aside")
        if wanted.exists():
            wanted.replace(aside)
        best.replace(wanted)
        if aside.exists():
            aside.replace(best)
        print(f"Exchanged the names of best.ckpt and {best.name}, which had the best epoch")
