"""Operates SLEAP's GUI from inside its process. A scenario is a generator that yields to wait."""

import json
import os
import time
import traceback
from pathlib import Path

import sleap.gui.app
from qtpy import QtCore, QtWidgets
from sleap.prefs import prefs

WAIT_SECONDS = 300


def play(scenario):
    """Steps `scenario` from a timer, since Run blocks until the pipeline has ended."""
    # SLEAP 1.6 looks for updates only from its menu.
    prefs["share usage data"] = False
    if version := os.environ.get("GUI_VERSION"):
        sleap.__version__ = version
    steps = scenario()

    def step():
        try:
            next(steps)
        except StopIteration:
            report("passed")
            os._exit(0)
        except Exception:  # noqa: BLE001
            traceback.print_exc()
            screenshot("failure")
            os._exit(1)

    class DrivenApplication(QtWidgets.QApplication):
        def __init__(self, args):
            super().__init__(args)
            timer = QtCore.QTimer(self)
            timer.timeout.connect(step)
            timer.start(100)

    sleap.gui.app.QApplication = DrivenApplication


def report(event, **facts):
    print(f"\n{json.dumps({'event': event, **facts})}", flush=True)


def until(what, find):
    deadline = time.monotonic() + WAIT_SECONDS
    while not (found := find()):
        assert time.monotonic() < deadline, f"Timed out waiting for {what}"
        box = window("QMessageBox")
        assert box is None or "box" in what, f"Waiting for {what}, got: {box.text()}"
        yield
    return found


def later(action):
    """Runs `action` outside the scenario's timer, so that it may block."""
    QtCore.QTimer.singleShot(0, action)
    yield
    yield


def window(kind):
    shown = QtWidgets.QApplication.topLevelWidgets()
    return next((one for one in shown if type(one).__name__ == kind and one.isVisible()), None)


def opened(kind):
    what = "a box" if kind == "QMessageBox" else kind
    return (yield from until(what, lambda: window(kind)))


def closed(kind):
    yield from until(f"the end of {kind}", lambda: window(kind) is None)


def click(parent, text):
    buttons = parent.findChildren(QtWidgets.QAbstractButton)
    [button] = [one for one in buttons if one.text().replace("&", "") == text and one.isVisible()]
    yield from later(button.click)


def status(parent):
    label = parent.findChild(QtWidgets.QLabel, "sleap-rtc")
    return "" if label is None else label.text()


def shows(parent, text):
    yield from until(f"the status {text!r}", lambda: text in status(parent))
    return status(parent)


def screenshot(name):
    screen = QtWidgets.QApplication.primaryScreen()
    screen.grabWindow(0).save(str(Path(os.environ["GUI_SCREENSHOTS"], f"{name}.png")))


def settled_screenshot(name):
    for _ in range(3):
        yield
    screenshot(name)


def run_dialog(mode, target, *, fields=(), epochs=None, steps=None):
    """Fills in Run Training or Run Inference for a small top-down pipeline, and presses Run."""
    from sleap.gui.widgets.frame_target_selector import FrameTargetSelection

    main = yield from opened("MainWindow")
    main.setGeometry(QtWidgets.QApplication.primaryScreen().geometry())
    if main.state["has_changes"]:
        main.commands.saveProject()
    yield from later(main._menu_actions[mode].trigger)
    dialog = yield from opened("LearningDialog")
    dialog.pipeline_form_widget.current_pipeline = "top-down"
    dialog.pipeline_form_widget.set_form_data(dict(fields))
    dialog.frame_target_selector.set_selection(FrameTargetSelection(target_key=target))
    if mode == "training":
        shrink_models(dialog, epochs, steps)
    yield from click(dialog, "Run")


def shrink_models(dialog, epochs, steps):
    for name in dialog.shown_tab_names:
        dialog.tabs[name].set_fields_from_key_val_dict(
            {
                "trainer_config.max_epochs": epochs,
                # From some starting weights, so short a training finds no animal.
                "trainer_config.seed": 1,
                "trainer_config.optimizer.lr": 0.003,
                "trainer_config.early_stopping.stop_training_on_plateau": False,
                "model_config.backbone_config.unet.filters": 8,
                "model_config.backbone_config.unet.max_stride": 8,
            }
        )

    # The form has no fields for these.
    def configs(form):
        infos = type(dialog).get_every_head_config_data(dialog, form)
        for info in infos:
            info.config.trainer_config.min_train_steps_per_epoch = steps
            info.config.trainer_config.train_steps_per_epoch = steps
            info.config.data_config.preprocessing.min_crop_size = 48
        return infos

    dialog.get_every_head_config_data = configs
