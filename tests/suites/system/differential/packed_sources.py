"""Packs every kind of source after its project has moved, and prints what became of each, as JSON.

`main` takes the program that packs, and needs an empty current folder.
"""

from __future__ import annotations

import contextlib
import io
import itertools
import json
import runpy
import shutil
from pathlib import Path
from unittest.mock import patch

import numpy as np
import sleap_io as sio
from sleap_io.io import slp
from sources import COLOURS, KINDS, Source, label, save

LABELLED = [0, 3, 4, 6]


def outcome(source: Source, program: str, folder: Path) -> str:
    """Judges a package by reading it, whatever the program has said of it."""
    save(label([source.write(folder / "old", "rat")], LABELLED), folder / "labels.slp")
    shutil.rmtree(folder / "old")
    video = source.write(folder / "new", "rat")
    save(label([video], LABELLED), folder / "relinked.slp")
    paths = [str(folder / name) for name in ("labels.slp", "relinked.slp", "labels.pkg.slp")]
    complaint = io.StringIO()
    try:
        # The program patches sleap-io, which must not affect the next source.
        restoring = patch.object(slp, "video_to_dict", slp.video_to_dict)
        with contextlib.redirect_stderr(complaint), restoring:
            runpy.run_path(program)["main"](*paths, "user")
    except SystemExit as end:
        return f"exit code {end.code}: {complaint.getvalue().splitlines()[-1].split(': ')[-1]}"
    packed = [frame.image for frame in sio.load_slp(paths[-1])]
    return "exact" if np.array_equal(packed, [video[frame] for frame in LABELLED]) else "wrong"


def main(program: str) -> None:
    outcomes = {}
    for kind, types in KINDS.items():
        for pixel_type, colour in itertools.product(types, COLOURS):
            name = f"{kind} {pixel_type} {colour}"
            outcomes[name] = outcome(Source(kind, pixel_type, colour), program, Path.cwd() / name)
    print(json.dumps(outcomes))
