"""Gives the worker's predictions to `run_order` in a stand-in's `sleap_nn.cli`. A `.pth` file imports it.

The worker's own loop needs NumPy and the whole of sleap-nn, which a test of processes does not have.
"""

import importlib
import sys
import types
from typing import Any


def run_order(order: Any, options: tuple[str, ...]) -> None:
    importlib.import_module("sleap_nn.cli").run_order(order, options)


job = types.ModuleType("sleap_rtc_worker.prediction.job")
vars(job).update(run_order=run_order)
sys.modules[job.__name__] = job
