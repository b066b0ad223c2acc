"""Loads the scenarios into the first Python that starts with this folder on PYTHONPATH."""

import os

if "GUI_SCENARIO" in os.environ:
    # Importing SLEAP restarts the process once, so the variable must stay until then.
    import gui_driver
    import gui_scenarios

    gui_driver.play(getattr(gui_scenarios, os.environ.pop("GUI_SCENARIO")))
