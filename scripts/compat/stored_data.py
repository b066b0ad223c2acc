"""Stores and checks published models, a dashboard's link, and a watch with its `quality.csv`."""

from __future__ import annotations

import csv
import shutil
from pathlib import Path

from machines import PATIENCE, Json
from stand_in import FIXTURES, VIDEO
from stored_room import StoredRoom, expect

MODEL, WITHDRAWN = "flies-v1", "flies-v0"
WATCH = "track", "incoming", "--model", "model", "--watch", "--settle", "1"


def write_models(room: StoredRoom) -> Json:
    folder = room.new_folder("published")
    weights = folder / "model/best.ckpt"
    for name in WITHDRAWN, MODEL:
        weights.write_text(f"weights of {name}")
        room.ask_in(folder, "models", "publish", "model", "--as", name)
    room.ask_in(folder, "models", "withdraw", WITHDRAWN)
    # Only the workers now have the published weights.
    weights.write_text("other weights")
    return {"folder": str(folder)}


def check_models(room: StoredRoom, facts: Json) -> None:
    folder = Path(facts["folder"])
    track = room.start(folder, "track", "clip.mp4", "--model", MODEL, "--output", "out").wait()
    track.ok()
    assert f"weights of {MODEL}" in track.out, "the trainer did not get the published weights"
    taken = room.start(folder, "models", "publish", "model", "--as", WITHDRAWN).wait()
    expect("the exit code of publishing under a withdrawn name", taken.code, 2)


def write_dashboard(room: StoredRoom) -> Json:
    dashboard = room.laptop.serve("dashboard", "--share", "--host", "127.0.0.1", "--port", "8090")
    link = room.laptop.ask("dashboard", "--revoke-link")["url"]
    dashboard.stop()
    return {"link": link}


def check_dashboard(room: StoredRoom, facts: Json) -> None:
    expect("the dashboard's link", room.laptop.ask("dashboard", "--link")["url"], facts["link"])


def write_watch(room: StoredRoom) -> Json:
    """Leaves a tracked video and a failed one."""
    folder = room.new_folder("watch")
    results = folder / "incoming/predictions"
    results.parent.mkdir()
    for name in "broken.mp4", "tracked.mp4":
        shutil.copy(FIXTURES / VIDEO, results.parent / name)
    room.await_idle()
    watch = room.start(folder, *WATCH)
    watch.event("quality")
    watch.stop(PATIENCE)
    # Only the history now says that this video is done.
    for result in results.glob("tracked.*"):
        result.unlink()
    return {"folder": str(folder), "table": (results / "quality.csv").read_text()}


def check_watch(room: StoredRoom, facts: Json) -> None:
    videos = Path(facts["folder"], "incoming")
    shutil.copy(FIXTURES / VIDEO, videos / "new.mp4")
    watch = room.start(videos.parent, *WATCH)
    watch.event("quality")
    watch.stop(PATIENCE)
    submitted = [each["videos"] for each in watch.objects if each["event"] == "submitted"]
    expect("videos that the watch submitted", submitted, [[str(videos / "new.mp4")]])
    expect_rows(videos / "predictions/quality.csv", facts["table"], 2)


def expect_rows(table: Path, before: str, count: int) -> None:
    """The table must still have every cell that it had, and one row for each of `count` videos."""
    old = list(csv.reader(before.splitlines()))
    lines = list(csv.reader(table.read_text().splitlines()))
    # New columns come last.
    kept = [line[: len(old[0])] for line in lines]
    expect(f"lost lines of {table}", [line for line in old if line not in kept], [])
    expect(f"widths of {table}", {len(line) for line in lines}, {len(lines[0])})
    expect(f"rows of {table}", len(lines) - 1, count)
