"""A study that was exported before an upgrade keeps its tables, corrections and choices after it."""

from __future__ import annotations

import csv
import shutil
import struct
from pathlib import Path

from job_room import JobRoom
from stand_in import FIXTURES, VIDEO
from stored_data import expect
from stored_records import digest, names_in

RECORDINGS = "chosen", "corrected", "dropped", "plain"


def move_point(path: Path, old_x: float, new_x: float) -> None:
    """Moves the first point of the stand-in's predictions, which are stored uncompressed."""
    old = struct.pack("<dd", old_x, 16)
    contents = path.read_bytes()
    assert old in contents, f"{path} has no point at {old_x}"
    path.write_bytes(contents.replace(old, struct.pack("<dd", new_x, 16), 1))


class Study:
    """A folder with four tracked videos, each of which has a proofreading copy."""

    def __init__(self, room: JobRoom) -> None:
        self._room = room
        project_folder = room.new_folder("exported")
        self.folder = project_folder / "study"
        (self.folder / "day").mkdir(parents=True)
        for name in RECORDINGS:
            # Videos with the same bytes would count as copies of one recording.
            padding = struct.pack(">I4s16s", 24, b"free", name.encode())
            video = (FIXTURES / VIDEO).read_bytes() + padding
            (self.folder / f"day/{name}.mp4").write_bytes(video)
        batch = room.submit("batch", "track", "day", "--model", "../model", folder=self.folder)
        batch.command.wait().ok()
        room.start(self.folder, "review", batch.job, "--swaps", "--output", "proofread").wait().ok()

    def copy_of(self, name: str) -> Path:
        return self.folder / f"proofread/{name}.predictions.slp"

    def export(self, title: str, *options: str) -> None:
        self._room.await_idle()
        self._room.record(title, self._room.start(self.folder, "export", *options))

    def tables(self) -> dict[str, str]:
        folder = self.folder / "tables"
        return {name: digest(folder / name) for name in names_in(folder, "*.csv")}

    def combined_videos(self) -> list[str]:
        with (self.folder / "tables-combined.csv").open(newline="") as table:
            return sorted({row["video"] for row in csv.DictReader(table)})


def exported_study(room: JobRoom) -> None:
    study = Study(room)
    move_point(study.copy_of("corrected"), 20.5, 21.5)
    other_version = study.copy_of("chosen").with_name("chosen.predictions copy.slp")
    shutil.copy(study.copy_of("chosen"), other_version)
    move_point(study.copy_of("chosen"), 20.5, 22.5)
    move_point(other_version, 20.5, 23.5)
    study.export("a choice", "--combined", "--use", str(other_version))
    for path in [*study.folder.glob("day/**/dropped.*"), study.copy_of("dropped")]:
        path.unlink()
    study.export("a dropped recording", "--drop", "day/dropped")
    before = study.tables()
    expect("the tables", list(before), ["day/chosen.csv", "day/corrected.csv", "day/plain.csv"])

    room.upgrade()

    study.export("nothing new")
    expect("the tables after the upgrade", study.tables(), before)
    move_point(study.copy_of("corrected"), 21.5, 24.5)
    combined = digest(study.folder / "tables-combined.csv")
    study.export("another correction")
    replaced = [name for name, now in study.tables().items() if now != before[name]]
    expect("the replaced tables", replaced, ["day/corrected.csv"])
    assert digest(study.folder / "tables-combined.csv") != combined, "the combined table is stale"
    expect(
        "the combined videos", study.combined_videos(), ["day/chosen", "day/corrected", "day/plain"]
    )
    # Only the study's records say that the remaining versions must not count.
    other_version.unlink()
    # Version 0.5.0 removed that recording's table. Later ones keep it, so only the verdict is compared.
    lost = room.start(study.folder, "export").wait()
    problems = {each["name"]: each["problem"] for each in lost.objects[0]["recordings"]}
    expect("the problem of the chosen recording", problems["day/chosen"], "lost")
    room.record_objects("a lost correction", [{"problems": problems}], lost.code)
