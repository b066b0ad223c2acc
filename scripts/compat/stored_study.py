"""Stores and checks an exported study, with its tables, corrections and choices."""

from __future__ import annotations

import csv
import shutil
import struct
from pathlib import Path

from machines import Json
from stored_records import digest, digests_in, write_video
from stored_room import StoredRoom, expect

OTHER_VERSION = "proofread/chosen.predictions copy.slp"
RECORDINGS = "chosen", "corrected", "dropped", "plain"


def move_point(path: Path, old_x: float, new_x: float) -> None:
    """Moves the first point of the stand-in's predictions, which are stored uncompressed."""
    old = struct.pack("<dd", old_x, 16)
    contents = path.read_bytes()
    assert old in contents, f"{path} has no point at {old_x}"
    path.write_bytes(contents.replace(old, struct.pack("<dd", new_x, 16), 1))


def copy_of(study: Path, name: str) -> Path:
    return study / f"proofread/{name}.predictions.slp"


def write_reviewed_study(room: StoredRoom, name: str) -> Path:
    """Returns a folder with four tracked videos, each of which has a proofreading copy."""
    study = room.new_folder(name) / "study"
    (study / "day").mkdir(parents=True)
    for recording in RECORDINGS:
        write_video(study / f"day/{recording}.mp4", recording)
    room.await_idle()
    batch = room.submit(name, "track", "day", "--model", "../model", folder=study)
    batch.command.wait().ok()
    room.ask_in(study, "review", batch.job, "--swaps", "--output", "proofread")
    move_point(copy_of(study, "corrected"), 20.5, 21.5)
    return study


def write_unexported(room: StoredRoom) -> Json:
    return {"folder": str(write_reviewed_study(room, "unexported"))}


def check_unexported(room: StoredRoom, facts: Json) -> None:
    """The first export must find the corrected copy."""
    study = Path(facts["folder"])
    room.ask_in(study, "export")
    tables = study.glob("tables/**/*.csv")
    corrected = {table.stem: ",21.5," in table.read_text() for table in tables}
    expect("which tables are corrected", corrected, {n: n == "corrected" for n in RECORDINGS})


def write_study(room: StoredRoom) -> Json:
    study = write_reviewed_study(room, "exported")
    shutil.copy(copy_of(study, "chosen"), study / OTHER_VERSION)
    move_point(copy_of(study, "chosen"), 20.5, 22.5)
    move_point(study / OTHER_VERSION, 20.5, 23.5)
    room.ask_in(study, "export", "--combined", "--use", str(study / OTHER_VERSION))
    for path in [*study.glob("day/**/dropped.*"), copy_of(study, "dropped")]:
        path.unlink()
    room.ask_in(study, "export", "--drop", "day/dropped")
    tables = digests_in(study / "tables", "*.csv")
    expect("the tables", list(tables), ["day/chosen.csv", "day/corrected.csv", "day/plain.csv"])
    return {"folder": str(study), "tables": tables}


def check_study(room: StoredRoom, facts: Json) -> None:
    study, before = Path(facts["folder"]), facts["tables"]
    combined = study / "tables-combined.csv"
    room.ask_in(study, "export")
    expect("the tables", digests_in(study / "tables", "*.csv"), before)

    move_point(copy_of(study, "corrected"), 21.5, 24.5)
    combined_before = digest(combined)
    room.ask_in(study, "export")
    tables = digests_in(study / "tables", "*.csv")
    replaced = [name for name, now in tables.items() if now != before[name]]
    expect("the replaced tables", replaced, ["day/corrected.csv"])
    assert digest(combined) != combined_before, "the combined table is stale"
    videos = {row["video"] for row in csv.DictReader(combined.read_text().splitlines())}
    expect("the combined videos", videos, {"day/chosen", "day/corrected", "day/plain"})

    # Only the study's records say that the remaining versions must not count.
    (study / OTHER_VERSION).unlink()
    lost = room.start(study, "export").wait()
    problems = {each["name"]: each["problem"] for each in lost.objects[0]["recordings"]}
    expect("the problem of the chosen recording", problems["day/chosen"], "lost")
