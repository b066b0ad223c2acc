"""Gives the worker's loop the work of a command line of `sleap-nn predict`, in this process."""

import argparse
from pathlib import Path

from sleap_rtc_worker.prediction.job import run_order
from sleap_rtc_worker.stage.stage_order import PredictionOrder
from sleap_rtc_worker.upstream.patching import undo_patches


def run_loop(args, **fields):
    """`fields` replace those of the order. Unless they name records, it starts without any."""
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
        "shard": None,
        "merged": [],
        "only_saves": False,
        "releases_gpu": False,
        "cores": 6,
        "digests": {},
    }
    try:
        run_order(PredictionOrder(**{**order, **fields}), options)
    finally:
        undo_patches()
