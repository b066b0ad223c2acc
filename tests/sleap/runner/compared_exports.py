"""Exports predictions in blocks and with sleap-io. Arguments: FOLDER PROGRAM

Prints, as JSON, what the program says for each kind of predictions, and what differs.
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

FOLDER, PROGRAM = Path(sys.argv[1]), sys.argv[2]
RANDOM = np.random.default_rng(1)
ODD_NUMBERS = [0.0, -0.0, 3.0, 1e-4, 9.9e-5, 1e-7, 1e15, 1e16, -1.5e22, np.inf, np.nan, 0.1 + 0.2]
ODD_NAMES = ["a,b", 'say "nan"', "two\nlines", " ", "", "möuse 鼠", "=1", "x],[y", "\r"]


def predictions(frames, tracks=(), parts=("tail", "Head", "ear.l"), length=None, odd=False):
    """`frames` has the track numbers of each frame's animals, with -1 for none."""
    shape = {} if length is None else {"shape": (length, 8, 8, 1)}
    video = sio.Video("/w/a.mp4", backend_metadata=shape, open_backend=False)
    skeleton = sio.Skeleton(list(parts), edges=list(zip(parts, parts[1:]))[:2], name="mouse")
    labels = sio.Labels(videos=[video], skeletons=[skeleton], tracks=[*map(sio.Track, tracks)])
    labels.provenance["model"] = "/w/model"

    def animal(track):
        pose = sio.PredictedInstance.from_numpy(
            RANDOM.uniform(0, 1000, (len(parts), 2)).astype(np.float32),
            skeleton,
            RANDOM.random(len(parts)),
            score=RANDOM.choice(ODD_NUMBERS) if odd else RANDOM.random(),
            track=labels.tracks[track] if track >= 0 else None,
            tracking_score=RANDOM.choice([None, 0.7]),
        )
        if odd:
            pose.points["xy"] = RANDOM.choice(ODD_NUMBERS, (len(parts), 2))
        pose.points["visible"] = RANDOM.random(len(parts)) < 0.8
        return pose

    labels.labeled_frames = [sio.LabeledFrame(video, at, [*map(animal, frames[at])]) for at in frames]
    return labels


def corrected():
    labels = predictions({0: [-1]})
    labels[0].instances.append(sio.Instance.from_numpy(np.ones((3, 2)), labels.skeleton))
    return labels


TWO = ["track_0", "track_1"]
CASES = {
    "tracked": predictions({0: [0, 1], 1: [1, 0], 2: [], 5: [1]}, TWO, length=9),
    "untracked": predictions({3: [-1], 4: [-1, -1, -1], 5: [], 6: [-1, -1]}, length=4),
    "one body part": predictions({0: [-1]}, parts=["centroid"]),
    "unused, repeated and absent tracks": predictions({0: [2, -1, 2], 1: [-1], 2: [0]}, "abc"),
    "odd numbers": predictions({at: [0, 1] for at in range(20)}, TWO, odd=True),
    "odd names": predictions({0: range(len(ODD_NAMES))}, ODD_NAMES, [*filter(None, ODD_NAMES)]),
    "several blocks, with broken tracks": predictions(
        {at: [at // 30 % 6, 6] if at % 11 else [] for at in [*range(7, 150), 400]},
        "abcdefg",
        [f"part {at}" for at in range(400)],
    ),
    "a long absence": predictions({at: [0] * (at in (1, 40_001)) for at in range(40_003)}, TWO),
    "frames out of order": predictions({2: [-1], 1: [-1]}),
    "corrected": corrected(),
    "a body part called instance": predictions({0: [-1]}, parts=["instance", "tail"]),
    "no animals": predictions({0: []}),
    "no tracked animals": predictions({0: [-1]}, TWO),
}


def described(path):
    """Returns a file's bytes, or the type, shape and bytes of each data set and attribute."""
    if path.suffix == ".csv":
        return {"text": path.read_bytes()}
    with h5py.File(path) as file:
        values = {name: file[name][()] for name in file}
        for item in (file, *file.values()):
            values.update({f"{item.name}@{key}": value for key, value in item.attrs.items()})
    arrays = {name: np.asarray(value) for name, value in values.items()}
    return {name: (one.dtype, one.shape, one.tobytes()) for name, one in arrays.items()}


def export(file_format):
    path, names = FOLDER / "predictions.slp", FOLDER / "names.json"
    names.write_text(json.dumps([["/w", "/laptop"]]))
    files = {name: FOLDER / name for name in ("scratch", "warnings", "outcomes")}
    order = {**files, "source": path, "predictions": path, "names": names, "reading": "count"}
    sys.argv[1:] = [json.dumps({**order, "file_format": file_format}, default=str)]
    with contextlib.redirect_stdout(io.StringIO()) as said:
        exec(PROGRAM, {"__name__": "__main__"})  # noqa: S102 - the worker's own program
    written = path.with_suffix(".csv" if file_format == "csv" else ".analysis.h5")
    content = described(written)
    written.unlink()
    return said.getvalue().strip(), content


answers = {}
for case, labels in CASES.items():
    labels.save(str(FOLDER / "predictions.slp"))
    for file_format in ("csv", "h5"):
        said, ours = export(file_format)
        with mock.patch.object(sio, "__version__", "0.0.1"):
            fallback, theirs = export(file_format)
        assert "sleap-io 0.0.1" in fallback, fallback
        differences = sorted(key for key in {*ours, *theirs} if ours.get(key) != theirs.get(key))
        answers[f"{case}: {file_format}"] = [said, *differences]
print(json.dumps(answers))
