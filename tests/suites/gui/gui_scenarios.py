"""What a user does in SLEAP, and must see. gui_trial.ts sets up the room for each scenario."""

import re
from pathlib import Path

import psutil
from gui_driver import (
    click,
    closed,
    later,
    opened,
    report,
    run_dialog,
    settled_screenshot,
    shows,
    until,
    window,
)
from omegaconf import OmegaConf
from qtpy.QtWidgets import QApplication

HEADS = ("centroid", "centered_instance")
ENDLESS = 800
RUN_LOCALLY = "Run on This Computer"


def real_training():
    yield from run_dialog("training", "suggestions", epochs=8, steps=25)
    main = window("MainWindow")
    for head in HEADS:
        loss = yield from training(head, epochs=6)
        assert len(loss.X) >= 6 and loss.epoch_size == 25, (loss.X, loss.epoch_size)
        assert loss.canvas.axes.get_xlim()[1] > 25, loss.canvas.axes.get_xlim()
        assert len(curve(loss, "train_loss")) == len(curve(loss, "val_loss"))
        preview = yield from until("previews", lambda head=head: previews(head))
        assert [Path(one).name for one in preview.files[:2]] == [
            "validation.0000.png",
            "validation.0001.png",
        ], preview.files
        loss.setGeometry(250, 170, 760, 480)
        preview.setGeometry(1020, 170, 400, 480)
        yield from settled_screenshot(f"training_{head}")
    dialog = yield from opened("InferenceProgressDialog")
    yield from until("the predictions", dialog._ok_button.isEnabled)
    yield from settled_screenshot("inference")
    assert "complete" in dialog._label.text(), dialog._log_area.toPlainText()
    yield from click(dialog, "OK")
    labels = main.labels
    predicted = [one.frame_idx for one in labels for _ in one.predicted_instances]
    assert set(predicted) == {5, 13, 21, 29}, predicted
    assert (len(labels.videos), len(labels.skeletons)) == (1, 1)
    main.state["frame_idx"] = 13
    yield from settled_screenshot("merged")
    report("merged", instances=len(predicted))

    # The form now starts from the first models' configurations.
    yield from run_dialog("training", "nothing", epochs=ENDLESS, steps=10)
    for head in HEADS:
        yield from click((yield from training(head, epochs=2)), "Stop Early")
    yield from closed("LossViewer")
    assert len(models()) == 4, models()
    for model in models():
        saved = OmegaConf.load(model / "training_config.yaml").trainer_config
        assert Path(saved.ckpt_dir, saved.run_name) == model, saved
        assert (model / "best.ckpt").exists() and not list(model.glob("viz*")), model


def buttons():
    # Another job occupies the worker until the test hears of the queue.
    yield from run_dialog("training", "nothing", epochs=ENDLESS, steps=1)
    loss = yield from opened("LossViewer")
    report("withdrawn", job=job_in((yield from shows(loss, "queued: next in line"))))
    yield from settled_screenshot("queued")
    yield from click(loss, "Cancel Training")
    yield from finished()

    yield from run_dialog("training", "nothing", epochs=ENDLESS, steps=1)
    yield from shows((yield from opened("LossViewer")), "queued: next in line")
    report("queued")
    loss = yield from training(HEADS[0], epochs=2)
    report("cancelled", job=job_in((yield from shows(loss, "is running on gpu"))))
    yield from click(loss, "Cancel Training")
    yield from finished()
    assert models() == [], models()

    yield from run_dialog("training", "suggestions", epochs=ENDLESS, steps=1)
    for head in HEADS:
        loss = yield from training(head, epochs=8)
        # This trainer reports no batches, like an older worker.
        assert loss.canvas.axes.get_xlim()[1] > 1, loss.canvas.axes.get_xlim()
        report("stopped", job=job_in((yield from shows(loss, "is running"))))
        yield from click(loss, "Stop Early")
    dialog = yield from opened("InferenceProgressDialog")
    assert len(models()) == 2, models()
    yield from until("progress", lambda: dialog._progress_bar.value() > 1)
    report("cancelled", job=job_in((yield from shows(dialog, "is running on gpu"))))
    yield from settled_screenshot("predicting")
    yield from click(dialog, "Cancel")
    yield from until("the end of inference", dialog._ok_button.isEnabled)
    yield from click(dialog, "OK")
    yield from finished()

    fields = {"trainer_config.run_name": "fail"}
    yield from run_dialog("training", "nothing", epochs=1, steps=1, fields=fields)
    box = yield from opened("QMessageBox")
    assert "CUDA out of memory" in box.text(), box.text()
    yield from settled_screenshot("error")
    yield from click(box, "OK")


def closing():
    yield from run_dialog("training", "nothing", epochs=40, steps=1)
    loss = yield from training(HEADS[0], epochs=2)
    yield from later(window("MainWindow").close)
    yield from later(loss.windowHandle().close)
    yield from until("the second job", lambda: len(curve(loss, "val_loss")) == 0)
    yield from until("its epochs", lambda: len(curve(loss, "val_loss")) > 1)
    # The driver now ends the process without any clean-up, as a crash would.


def quitting():
    yield from run_dialog("training", "suggestions", epochs=1, steps=1)
    dialog = yield from opened("InferenceProgressDialog")
    report("passed", job=job_in((yield from shows(dialog, "is running"))))
    yield from later(QApplication.closeAllWindows)
    yield from until("SLEAP's exit", lambda: False)


def unreachable():
    yield from run_dialog("training", "nothing", epochs=1, steps=1)
    # SLEAP shows this window even with nothing to predict.
    dialog = yield from opened("InferenceProgressDialog")
    yield from until("the end of inference", dialog._ok_button.isEnabled)
    yield from click(dialog, "OK")
    report("trained")
    yield from until("the room's end", Path("room_stopped").exists)

    yield from run_dialog("training", "nothing", epochs=ENDLESS, steps=1)
    box = yield from opened("QMessageBox")
    assert "cannot run in the room" in box.text(), box.text()
    yield from settled_screenshot("unreachable")
    yield from click(box, "Cancel")
    yield from finished()

    yield from run_dialog("training", "nothing", epochs=ENDLESS, steps=1)
    yield from click((yield from opened("QMessageBox")), RUN_LOCALLY)
    loss = yield from opened("LossViewer")
    yield from shows(loss, "Running on this computer")
    assert any("sleap.cli" in one.cmdline() for one in children())
    yield from click(loss, "Cancel Training")
    yield from finished()

    # SLEAP predicts in another thread.
    yield from run_dialog("inference", "suggestions")
    yield from click((yield from opened("QMessageBox")), RUN_LOCALLY)
    dialog = yield from opened("InferenceProgressDialog")
    yield from shows(dialog, "Running on this computer")
    yield from until("its process", lambda: any("predict" in one.cmdline() for one in children()))
    yield from click(dialog, "Cancel")
    yield from until("the end of inference", dialog._ok_button.isEnabled)
    yield from finished()


def unknown_version():
    box = yield from opened("QMessageBox")
    assert "this is SLEAP 9.0.0" in box.text(), box.text()
    yield from settled_screenshot("unknown_version")
    yield from click(box, "Try the Room")
    yield from run_dialog("training", "nothing", epochs=3, steps=1)
    yield from opened("LossViewer")
    yield from finished()
    assert len(models()) == 2, models()


def training(head, epochs):
    loss = yield from opened("LossViewer")
    yield from until(
        f"{epochs} epochs of {head}",
        lambda: loss.windowTitle().endswith(head) and len(curve(loss, "val_loss")) >= epochs,
    )
    return loss


def finished():
    yield from closed("LossViewer")
    yield from until("the end of the job's process", lambda: not children())


def children():
    """Python's own helper processes are left out."""
    running = []
    for child in psutil.Process().children():
        try:
            if child.status() != psutil.STATUS_ZOMBIE and "-c" not in child.cmdline():
                running.append(child)
        except psutil.NoSuchProcess:
            continue
    return running


def curve(loss, name):
    return loss.canvas.series[name].get_ydata()


def previews(head):
    for one in QApplication.topLevelWidgets():
        if f".{head}." in getattr(one, "directory", "") and len(one.files) > 1:
            return one
    return None


def models():
    project = Path(window("MainWindow").state["filename"])
    return sorted(project.parent.glob("models/[!.]*"))


def job_in(status):
    return re.search(r"job-\w+", status)[0]
