"""Fails unless two files of predictions are equal, apart from times. Arguments: FILE FILE NAME...

Each NAME is a data set that may differ.
"""

import json
import sys

import h5py


def provenance_of(file):
    record = json.loads(file["provenance_json"][()])
    return {key: value for key, value in record.items() if "time" not in key}


def is_equal(ours, theirs):
    if ours.dtype.kind == "O":
        return ours[()].tolist() == theirs[()].tolist()
    return ours.dtype == theirs.dtype and ours[()].tobytes() == theirs[()].tobytes()


with h5py.File(sys.argv[1]) as ours, h5py.File(sys.argv[2]) as theirs:
    assert set(ours) == set(theirs), set(ours) ^ set(theirs)
    assert len(theirs["tracks_json"]) > 1, "There are no tracks to compare"
    for name in set(theirs) - {"metadata", "provenance_json", *sys.argv[3:]}:
        assert is_equal(ours[name], theirs[name]), f"The files differ in {name}"
    metadata = [json.loads(file["metadata"].attrs["json"]) for file in (ours, theirs)]
    assert {**metadata[0], "provenance": None} == {**metadata[1], "provenance": None}, metadata
    assert ours["metadata"].attrs["format_id"] == theirs["metadata"].attrs["format_id"]
    if "provenance_json" not in sys.argv:
        records = provenance_of(ours), provenance_of(theirs)
        assert records[0] == records[1], records
