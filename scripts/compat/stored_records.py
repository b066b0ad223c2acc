"""Stores and checks the records of batches, of proofreading copies and of exports."""

from __future__ import annotations

import hashlib
import shutil
import struct
from pathlib import Path

from machines import Json
from stand_in import FIXTURES, PREDICTIONS, VIDEO
from stored_room import StoredRoom, expect

EXPORT = "track", "proofread", "--export", "csv"


def digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def edit(path: Path) -> None:
    """HDF5 ignores bytes after the end of its data, so a labels file stays readable."""
    path.write_bytes(path.read_bytes() + b"edited")


def write_video(path: Path, mark: str) -> None:
    """Videos with the same bytes would count as copies of one recording."""
    padding = struct.pack(">I4s16s", 24, b"free", mark.encode())
    path.write_bytes((FIXTURES / VIDEO).read_bytes() + padding)


def names_in(folder: Path, pattern: str) -> list[str]:
    return sorted(str(path.relative_to(folder)) for path in folder.rglob(pattern))


def digests_in(folder: Path, pattern: str) -> dict[str, str]:
    return {name: digest(folder / name) for name in names_in(folder, pattern)}


def write_batch(room: StoredRoom) -> Json:
    folder = room.new_folder("batch")
    room.await_idle()
    room.ask_in(folder, "track", "day", "--model", "model", "--output", "out")
    return {"folder": str(folder), "records": digests_in(folder / "out", "*provenance.json")}


def check_batch(room: StoredRoom, facts: Json) -> None:
    """Only their provenance says that the videos are done. A new run would replace it."""
    folder = Path(facts["folder"])
    expect("the number of provenance records", len(facts["records"]), 3)
    room.ask_in(folder, "track", "day", "--model", "model", "--output", "out", "--resume")
    expect("the records", digests_in(folder / "out", "*provenance.json"), facts["records"])


def track_and_review(room: StoredRoom, folder: Path, *options: str) -> None:
    command = "track", "study", "--recursive", "--model", "model", *options
    project = room.submit("review", *command, folder=folder)
    project.command.wait().ok()
    room.ask_in(folder, "review", project.job, "--swaps", "--output", "proofread")


def write_copies(room: StoredRoom) -> Json:
    """Only the record says that the first day's copies lack the day's name, unlike later ones."""
    folder = room.new_folder("copies")
    (folder / "study").mkdir()
    (folder / "day").rename(folder / "study/day1")
    track_and_review(room, folder)
    edit(folder / "proofread/one.predictions.slp")
    return {"folder": str(folder), "copies": digests_in(folder / "proofread", "*.slp")}


def check_copies(room: StoredRoom, facts: Json) -> None:
    folder = Path(facts["folder"])
    (folder / "study/day2").mkdir()
    write_video(folder / "study/day2/four.mp4", "second day")
    track_and_review(room, folder, "--resume")
    copies = digests_in(folder / "proofread", "*.slp")
    expect("the copies", list(copies), ["day2/four.predictions.slp", *facts["copies"]])
    expect("the earlier copies", {name: copies[name] for name in facts["copies"]}, facts["copies"])


def write_exports(room: StoredRoom) -> Json:
    """Only the records say which table is current, which may be replaced, and which was edited."""
    folder = room.new_folder("exports")
    files = folder / "proofread"
    files.mkdir()
    for name in "current", "corrected", "annotated":
        shutil.copy(FIXTURES / PREDICTIONS, files / f"{name}.slp")
    room.await_idle()
    room.ask_in(folder, *EXPORT)
    for name in "corrected.slp", "annotated.slp", "annotated.csv":
        edit(files / name)
    return {"folder": str(folder), "tables": digests_in(files, "*.csv")}


def check_exports(room: StoredRoom, facts: Json) -> None:
    files = Path(facts["folder"], "proofread")
    room.ask_in(files.parent, *EXPORT)
    # Each export also writes quality.csv again.
    tables = {name: before for name, before in facts["tables"].items() if name != "quality.csv"}
    replaced = [name for name, before in tables.items() if digest(files / name) != before]
    expect("the replaced tables", replaced, ["corrected.csv"])
    beside = [name.split(".")[0] for name in names_in(files, "*.job-*.csv")]
    expect("the tables that got a new one beside them", beside, ["annotated"])
