"""Predicts, tracks and saves. Arguments: ORDER, then options of `sleap-nn predict`."""

import gc
import json
import sys

from ..stage.program_state import PROCESS
from ..stage.progress import report_phase
from ..stage.quick_exit import run_and_exit
from ..stage.stage_order import PredictionOrder
from ..warm.fork_safety import postpone_cuda


def main(text: str, *options: str) -> None:
    report_phase("loading")
    if sys.platform == "linux":
        postpone_cuda()
    # The imports create a million lasting objects. Searching them for garbage takes seconds.
    gc.disable()
    from ..prediction.job import run_order

    if not PROCESS.is_reused:
        gc.freeze()
    gc.enable()
    run_and_exit(lambda: run_order(PredictionOrder(**json.loads(text)), options))
