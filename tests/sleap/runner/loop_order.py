"""Gives the worker's loop the work of a command line of `sleap-nn predict`, in this process."""

import argparse
from pathlib import Path

from sleap_rtc_worker.prediction.job import run_order
from sleap_rtc_worker.stage.stage_order import PredictionOrder
from sleap_rtc_worker.upstream.patching import undo_patches


def order_of(args, **fields):
    """Also returns the options. `fields` replace those of the order. Unless they name records, it has none."""
    parser = argparse.ArgumentParser(allow_abbrev=False)
    for name in ("--data_path", "-o", "--frames"):
        parser.add_argument(name)
    parser.add_argument("--model_paths", action="append", default=[])
    given, options = parser.parse_known_args(args)
    records, frames = (Path(given.o).with_name(name) for name in ("records.bin", "frames.txt"))
    if "records" not in fields:
        records.unlink(missing_ok=True)
    frames.write_text(given.frames or "")
    order = {
        "source": given.data_path,
        "models": given.model_paths,
        "frames": given.frames and str(frames),
        "predictions": given.o,
        "records": str(records),
        "cores": 6,
    }
    return {**order, **fields}, options


def run_loop(args, **fields):
    order, options = order_of(args, **fields)
    try:
        run_order(PredictionOrder(**order), options)
    finally:
        undo_patches()
