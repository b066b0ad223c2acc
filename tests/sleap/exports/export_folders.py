"""Writes the NWB file and the measurements of each folder, in one process. Arguments: FOLDER..."""

import json
import os
import sys
from pathlib import Path

from sleap_rtc_worker.programs import export_predictions, measure_quality
from sleap_rtc_worker.upstream.patching import undo_patches

PREDICTIONS = "cage.predictions.slp"
FILES = {"source": PREDICTIONS, "predictions": PREDICTIONS, "names": "names.json"}

for folder in sys.argv[1:]:
    os.chdir(folder)
    Path("names.json").write_text("[]")
    order = {**FILES, "scratch": "scratch", "warnings": "warnings", "outcomes": "outcomes"}
    export_predictions.main(json.dumps({**order, "file_format": "nwb", "reading": "seek"}))
    undo_patches()
    measure_quality.main(
        json.dumps({**FILES, "range": None, "tracks_labels": True, "record": "quality.json"})
    )
