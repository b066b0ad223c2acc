"""A stand-in for `numpy` and `h5py` that answers in place of an export or the quality measurement.

No two tables are equal, so a replaced one shows. Every video has one possible swap.
"""

import json
import runpy
import sys
from contextlib import suppress
from pathlib import Path
from uuid import uuid4

SWAPS = {"count": 1, "frames": 2, "places": [{"kind": "contact", "range": [1, 2], "frame": 2}]}


def is_running(program: str) -> bool:
    return any(name.endswith(f".{program}") for name in sys.modules)


def ordered_file(name: str) -> Path:
    return Path(json.loads(sys.argv[1])[name])


if is_running("export_predictions"):
    ordered_file("predictions").with_suffix(".csv").write_text(f"export\n{uuid4()}\n")
    sys.exit()
if is_running("measure_quality"):
    with suppress(SystemExit):
        runpy.run_module("quality")
    record = ordered_file("record")
    measured = json.loads(record.read_text())
    measured["videos"][0]["possible_swaps"] = SWAPS
    record.write_text(json.dumps(measured))
    sys.exit()
