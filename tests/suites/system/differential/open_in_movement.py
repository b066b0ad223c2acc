"""Opens exports with the `movement` package, as a user's analysis would.

Reads one folder per line, and answers with a JSON line: what each export in it holds.
"""

import hashlib
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pynwb
from loguru import logger
from movement.io import load_poses


def describe(poses: Any) -> str:
    values = poses.position.values.tobytes() + poses.confidence.values.tobytes()
    return f"{dict(poses.sizes)} {hashlib.sha256(values).hexdigest()[:16]}"


def describe_found(poses: Any) -> str:
    """sleap-io's NWB files put points in other rows, so only `summary.py` compares their times."""
    points = np.concatenate([poses.position.values, poses.confidence.values[:, None]], axis=1)
    found = [
        sorted(part[np.isfinite(part[:, 0])].tolist()) for part in points[..., 0].transpose(2, 0, 1)
    ]
    return f"{[len(part) for part in found]} {hashlib.sha256(str(found).encode()).hexdigest()[:16]}"


def nwb_lines(path: Path) -> Iterator[str]:
    with pynwb.NWBHDF5IO(path) as file:
        modules = file.read().processing.items()
        keys = [(name, key) for name, module in modules for key in module.data_interfaces]
    for module, key in keys:
        if key.startswith("track="):
            poses = load_poses.from_nwb_file(
                path, processing_module_key=module, pose_estimation_key=key
            )
            yield f"{module} {key} {describe_found(poses)}"


def lines_of(path: Path) -> list[str]:
    try:
        if path.suffix == ".nwb":
            return list(nwb_lines(path))
        poses = load_poses.from_sleap_file(path)
        return [f"{poses[poses.position.dims[-1]].values.tolist()} {describe(poses)}"]
    except Exception as error:  # noqa: BLE001 - the comparison judges it
        return [f"cannot be opened: {type(error).__name__}"]


logger.remove()
for request in sys.stdin:
    folder = Path(request.rstrip("\n"))
    lines = [
        re.sub(r"\.job-\w+", ".JOB", f"{path.relative_to(folder)} in movement: {line}")
        for pattern in ("*.analysis*.h5", "*.nwb")
        for path in folder.rglob(pattern)
        for line in lines_of(path)
    ]
    print(json.dumps(sorted(lines)), flush=True)
