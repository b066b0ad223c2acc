"""Compares the worker's and the laptop's tables with sleap-io's. Arguments: PROGRAM FOLDER...

Each folder has `cage.predictions.slp`. If the laptop has exported it, the folder `local` has its
tables and `warnings`. Prints, as JSON, what the program says for each folder, and what differs.
"""

import contextlib
import io
import json
import sys
from pathlib import Path
from unittest import mock

import h5py
import numpy as np
import sleap_io as sio

PROGRAM, *FOLDERS = sys.argv[1:]


def described(path):
    """Returns a file's bytes, or the type, shape and bytes of each data set and attribute."""
    if path.suffix != ".h5":
        return {"text": path.read_bytes()}
    with h5py.File(path) as file:
        values = {name: file[name][()] for name in file}
        types = {name: file[name].dtype for name in file}
        for item in (file, *file.values()):
            for key, value in item.attrs.items():
                values[f"{item.name}@{key}"] = value
                types[f"{item.name}@{key}"] = item.attrs.get_id(key).dtype
    # sleap-io takes each pair from a set, so its order changes from run to run.
    pairs = json.loads(values["/@skeleton_symmetries"])
    values["/@skeleton_symmetries"] = json.dumps([*map(sorted, pairs)])
    # A job relinks its video first, which reorders these keys and writes 30.0 as 30.
    backend = json.loads(values["/@video_backend_metadata"], parse_int=float)
    values["/@video_backend_metadata"] = json.dumps(backend, sort_keys=True)
    arrays = {name: np.asarray(value) for name, value in values.items()}
    return {
        name: (
            types[name],
            types[name].metadata,
            one.shape,
            one.tolist() if one.dtype == object else one.tobytes(),
        )
        for name, one in arrays.items()
    }


def contents(folder):
    return {
        f"{path.name} {key}": value
        for path in folder.iterdir()
        for key, value in described(path).items()
    }


def export(source, name, places):
    """Returns the program's distinct lines, and the contents of its files."""
    output = source.with_name(name)
    output.mkdir()
    order = {key: source.with_name(key) for key in ("scratch", "outcomes", "names")}
    order.update(source=source, predictions=output / source.name, warnings=output / "warnings")
    order["names"].write_text(json.dumps(places))
    order["warnings"].touch()
    with contextlib.redirect_stdout(io.StringIO()) as said:
        for file_format in ("csv", "h5"):
            sys.argv[1:] = [
                json.dumps({**order, "reading": "count", "file_format": file_format}, default=str)
            ]
            exec(PROGRAM, {"__name__": "__main__"})  # noqa: S102 - the worker's own program
    return sorted(set(said.getvalue().splitlines())), contents(output)


def differences(writer, ours, theirs):
    return sorted(
        f"{writer}: {key}" for key in {*ours, *theirs} if ours.get(key) != theirs.get(key)
    )


answers = {}
for folder in map(Path, FOLDERS):
    source = folder / "cage.predictions.slp"
    said, ours = export(source, "worker", [["/w", "/laptop"]])
    with mock.patch.object(sio, "__version__", "0.0.1"):
        [fallback], theirs = export(source, "sleap-io", [["/w", "/laptop"]])
    assert "sleap-io 0.0.1" in fallback, fallback
    found = differences("worker", ours, theirs)
    if (folder / "local").exists():
        found += differences("laptop", contents(folder / "local"), export(source, "unmoved", [])[1])
    answers[folder.name] = {"said": said, "differences": found}
print(json.dumps(answers))
