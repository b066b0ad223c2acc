"""A stand-in for `h5py` that answers in place of the quality measurement, which imports it first.

Every video gets the same figures, with a blank stretch so that the table has a flag.
"""

import json
import sys
from pathlib import Path

NOWHERE = {"frames": 0, "ranges": []}
MEASURES = {
    "index": 0,
    "frames_expected": 16,
    "frames_read": 16,
    "stop": 16,
    "is_file_cut": False,
    "animals_per_frame": 2,
    "animal_counts": [{"animals": 2, "frames": 12, "ranges": [[0, 11]]}],
    "missing_points": 0.125,
    "score_mean": 0.75,
    "score_p5": 0.5,
    "low_scores": NOWHERE,
    "body_px": 40,
    "jumps": {**NOWHERE, "steps": 22},
    "tracks": 2,
    "track_breaks": {**NOWHERE, "covered": 1},
    "picture": {
        "width": 64,
        "height": 64,
        "brightness": 100,
        "sharpness": 0.5,
        "blank": {"frames": 4, "ranges": [[12, 15]]},
        "frozen": NOWHERE,
    },
}

if any(name.endswith(".measure_quality") for name in sys.modules):
    order = json.loads(sys.argv[1])
    video, record = order["source"], order["record"]
    videos = [{"name": Path(video).name, **MEASURES}]
    Path(record).write_text(json.dumps({"format": 1, "videos": videos}))
    sys.exit()
