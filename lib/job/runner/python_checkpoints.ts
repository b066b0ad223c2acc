/** How a training by sleap-nn writes checkpoints that another worker can resume from. Knows no processes. */

import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../protocol/job/checkpoint.ts";

/**
 * Python that defines `make_resumable(Trainer)`. sleap-nn's own `last.ckpt` is not enough: older versions write
 * it only when the model improves, and resumed in another folder, Lightning forgets the best model so far and
 * sleap-nn the log. So a checkpoint is a zip of the trainer's state, the models and the log. Writing them takes a
 * twentieth of the time at most. A model that is trained already is only unpacked.
 */
export const RESUMABLE_FIT = `def make_resumable(Trainer):
    import hashlib, shutil, time, zipfile
    from pathlib import Path
    from lightning.pytorch.callbacks import Checkpoint, ModelCheckpoint
    target = Path(os.environ["${CHECKPOINTS_VARIABLE}"])
    source = Path(os.environ["${RESUME_VARIABLE}"])
    plain_fit, plain_load = Trainer.fit, ModelCheckpoint.load_state_dict

    class Saver(Checkpoint):
        def __init__(self, folder):
            self.folder, self.epochs, self.due = folder, 0, 0
            self.model = hashlib.sha256(folder.name.encode()).hexdigest()[:8]

        def on_train_epoch_end(self, trainer, module):
            self.epochs += 1
            if time.monotonic() >= self.due and not trainer.should_stop:
                self.save(trainer)

        def save(self, trainer=None):
            began, state, part = time.monotonic(), target / "state", target / "part"
            name = f"{self.model}.{self.epochs}{'' if trainer else '.done'}.ckpt"
            try:
                files = [*self.folder.glob("*.ckpt"), *self.folder.glob("training_log.csv")]
                if trainer:
                    trainer.save_checkpoint(state)
                    files.append(state)
                with zipfile.ZipFile(part, "w") as archive:
                    for file in files:
                        archive.write(file, file.name)
                older = list(target.glob(self.model + ".*"))
                part.replace(target / name)
                for file in older:
                    file.unlink(missing_ok=True)
            except OSError as error:
                print(f"No checkpoint after epoch {self.epochs}: {error}", file=sys.stderr)
            for file in (state, part):
                file.unlink(missing_ok=True)
            self.due = began + 20 * (time.monotonic() - began)

    def load_here(self, state):
        here = lambda path: path and os.path.join(self.dirpath, path.replace("\\\\", "/").split("/")[-1])
        paths = {key: here(path) for key, path in state.items() if key.endswith("_model_path")}
        best = {here(path): score for path, score in state["best_k_models"].items()}
        plain_load(self, {**state, **paths, "best_k_models": best, "dirpath": self.dirpath})

    def fit(self, *args, **options):
        saver = Saver(Path(self.checkpoint_callback.dirpath))
        for earlier in source.glob(saver.model + ".*.ckpt"):
            saver.epochs = int(earlier.name.split(".")[1])
            with zipfile.ZipFile(earlier) as archive:
                archive.extractall(saver.folder)
            if ".done." in earlier.name:
                return saver.save()
            options["ckpt_path"] = str(shutil.move(saver.folder / "state", target / "state"))
            ModelCheckpoint.load_state_dict = load_here
            for callback in self.callbacks:
                if type(callback).__name__ == "CSVLoggerCallback":
                    callback.initialized = True
        self.callbacks.append(saver)
        try:
            plain_fit(self, *args, **options)
        except SystemExit as end:
            # Lightning answers SIGTERM with exit code 0, which would pass for a finished training.
            sys.exit(end.code or 143)
        saver.save()

    Trainer.fit = fit
`;
