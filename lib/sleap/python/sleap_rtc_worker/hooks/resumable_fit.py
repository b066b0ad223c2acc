"""Makes a training write checkpoints that another worker can resume from.

sleap-nn's own `last.ckpt` is not enough. After a resume in another folder, Lightning forgets the
best model and sleap-nn forgets the log. So a checkpoint is a ZIP of the trainer's state, the models
and the log. Writing checkpoints takes at most a twentieth of the time. A model that is already
trained is only unpacked.
"""

import errno
import hashlib
import json
import os
import sys
import time
import zipfile
from pathlib import Path
from typing import Any

from ..upstream.patching import Function, intercept
from .start_values import changed_keys, start_values


def can_continue(checkpoint: Path, values: dict[str, str]) -> bool:
    """The archive's comment has the values that its weights were trained with."""
    with zipfile.ZipFile(checkpoint) as archive:
        changed = changed_keys(json.loads(archive.comment or "{}"), values)
    if changed:
        keys = ", ".join(changed)
        print(f"The training starts again, because its checkpoint may differ in {keys}", flush=True)
    return not changed


def fit_resumably(fit: Function, trainer: Any, *args: Any, **options: Any) -> None:
    """Calls Lightning's `fit`. It writes checkpoints only if the worker asks for them."""
    if "SLEAP_RTC_CHECKPOINTS" not in os.environ:
        fit(trainer, *args, **options)
        return
    from lightning.pytorch.callbacks import Checkpoint

    target = Path(os.environ["SLEAP_RTC_CHECKPOINTS"])
    source = Path(os.environ["SLEAP_RTC_RESUME"])

    def discard(file: Path) -> None:
        # On Windows, a virus scanner may have the file open. That must not end a training.
        try:
            file.unlink(missing_ok=True)
        except OSError as error:
            print(f"Cannot remove an old checkpoint: {error}", file=sys.stderr)

    class Saver(Checkpoint):  # type: ignore[misc]
        def __init__(self, folder: Path) -> None:
            self.folder, self.epochs, self.due = folder, 0, 0.0
            self.earlier: Path | None = None
            self.values = start_values(folder)
            self.model = hashlib.sha256(folder.name.encode()).hexdigest()[:8]

        # No sooner: a rank that finds a model in its folder at its start takes another folder.
        def on_fit_start(self, trainer: Any, module: Any) -> None:
            if self.earlier and trainer.is_global_zero:
                with zipfile.ZipFile(self.earlier) as archive:
                    archive.extractall(self.folder, set(archive.namelist()) - {"state"})

        def on_train_epoch_end(self, trainer: Any, module: Any) -> None:
            self.epochs += 1
            began = time.monotonic()
            if trainer.strategy.broadcast(began >= self.due and not trainer.should_stop):
                self.save(trainer, is_done=False)
                self.due = began + 20 * (time.monotonic() - began)

        def save(self, trainer: Any, is_done: bool) -> None:
            try:
                if not is_done:
                    trainer.save_checkpoint(target / "state")
                if trainer.is_global_zero:
                    self.pack(f"{self.model}.{self.epochs}{'.done' if is_done else ''}.ckpt")
            except OSError as error:
                print(f"No checkpoint after epoch {self.epochs}: {error}", file=sys.stderr)
            if trainer.is_global_zero:
                for name in ("state", "part"):
                    discard(target / name)

        def pack(self, name: str) -> None:
            files = [*self.folder.glob("[!.]*.ckpt"), *self.folder.glob("training_log.csv")]
            with zipfile.ZipFile(target / "part", "w") as archive:
                archive.comment = json.dumps(self.values).encode()
                for file in [*files, *target.glob("state")]:
                    archive.write(file, file.name)
            # After a power cut, a checkpoint that has its name must be whole.
            with open(target / "part", "rb+") as part:
                try:
                    os.fsync(part.fileno())
                except OSError as error:
                    if error.errno not in (errno.EINVAL, errno.ENOTSUP):
                        raise
            older = list(target.glob(self.model + ".*"))
            (target / "part").replace(target / name)
            for file in older:
                discard(file)

    def load_here(plain: Function, callback: Any, state: dict[str, Any]) -> None:
        def here(path: str) -> str:
            return path and os.path.join(callback.dirpath, path.replace("\\", "/").split("/")[-1])

        paths = {key: here(path) for key, path in state.items() if key.endswith("_model_path")}
        best = {here(path): score for path, score in state["best_k_models"].items()}
        plain(callback, {**state, **paths, "best_k_models": best, "dirpath": callback.dirpath})

    saver = Saver(Path(trainer.checkpoint_callback.dirpath))
    for earlier in source.glob(saver.model + ".*.ckpt"):
        if not can_continue(earlier, saver.values):
            continue
        saver.epochs, saver.earlier = int(earlier.name.split(".")[1]), earlier
        if ".done." in earlier.name:
            saver.on_fit_start(trainer, None)
            saver.save(trainer, is_done=True)
            return
        options["ckpt_path"] = str(target / "resumed" / "state")
        if trainer.is_global_zero:
            with zipfile.ZipFile(earlier) as archive:
                archive.extract("state", target / "resumed")
        intercept("lightning.pytorch.callbacks:ModelCheckpoint.load_state_dict")(load_here)
        for callback in trainer.callbacks:
            if type(callback).__name__ == "CSVLoggerCallback":
                callback.initialized = True
    trainer.callbacks.append(saver)
    try:
        fit(trainer, *args, **options)
    except SystemExit as end:
        # Lightning answers SIGTERM with exit code 0, which would pass for a finished training.
        sys.exit(end.code or 143)
    saver.save(trainer, is_done=True)
