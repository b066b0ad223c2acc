"""Exports and measures `cage.predictions.slp` in each folder, in one process. Arguments: FOLDER..."""

import json
import os
import sys
from pathlib import Path

from sleap_rtc_worker import export_predictions, measure_quality
from sleap_rtc_worker.program_state import undo_patches

PREDICTIONS = "cage.predictions.slp"

for folder in sys.argv[1:]:
    os.chdir(folder)
    Path("names.json").write_text("[]")
    for file_format in ("csv", "h5", "nwb"):
        warnings = f"{file_format}.txt"
        Path(warnings).touch()
        export_predictions.main(PREDICTIONS, "names.json", file_format, "scratch", warnings, "seek")
        undo_patches()
    order = json.dumps({"range": None, "tracks_labels": True})
    measure_quality.main(order, PREDICTIONS, PREDICTIONS, "names.json", "quality.json")
