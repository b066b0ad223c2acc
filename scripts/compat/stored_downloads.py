"""Stores and checks a download that was killed halfway, and results whose folder was moved."""

from __future__ import annotations

import time
from pathlib import Path

from machines import PATIENCE, Json
from scenarios import BATCH, PREDICTION, TRAINING, submit
from stored_records import digest, names_in
from stored_room import NAME_THE_VIDEO, StoredRoom, expect

BLOCK_BYTES = 4 * 1024 * 1024
WEIGHTS_BYTES = 6 * BLOCK_BYTES
# The blocks differ, and yet take little space in an archive.
LARGE_WEIGHTS = f"print_weights() {{ yes weight | head -c {WEIGHTS_BYTES}; }}\n"


def downloaded_bytes(folder: Path) -> int:
    return max((part.stat().st_size for part in folder.rglob("*.part")), default=0)


def write_partial_download(room: StoredRoom) -> Json:
    room.await_idle()
    room.trainer.configure(NAME_THE_VIDEO + LARGE_WEIGHTS)
    room.trainer.hold()
    project = submit(room, TRAINING, prefix="half-downloaded ")
    job = project.job
    room.trainer.release()
    deadline = time.monotonic() + PATIENCE
    # The download takes less time than `wait_for` sleeps.
    while downloaded_bytes(project.folder) <= BLOCK_BYTES:
        assert project.command.code is None and time.monotonic() < deadline, "no partial download"
        time.sleep(0.002)
    project.command.child.kill()
    room.switch_off("laptop")
    room.trainer.configure(NAME_THE_VIDEO)
    assert 0 < downloaded_bytes(project.folder) < WEIGHTS_BYTES, "the download was killed too late"
    weights = next(
        path
        for worker in room.workers
        for path in (room.worker_folder(worker) / "jobs" / job).rglob("best.ckpt")
    )
    return {"job": job, "folder": str(project.folder), "weights": digest(weights)}


def check_partial_download(room: StoredRoom, facts: Json) -> None:
    folder = Path(facts["folder"])
    room.laptop.ask("follow", facts["job"])
    saved = [digest(path) for path in folder.glob("models/*/best.ckpt")]
    expect("the downloaded weights", saved, [facts["weights"]])
    expect("the staging folders", names_in(folder, "*.incomplete"), [])


def write_moved_results(room: StoredRoom) -> Json:
    """Each job's folder is renamed. A command that runs there then finds the results."""
    moves = {}
    for kind, command in (PREDICTION, "results"), (BATCH, "why"):
        room.await_idle()
        project = submit(room, kind, prefix="moved ")
        project.command.wait().ok()
        moved = project.folder.rename(f"{project.folder}-archive")
        room.ask_in(moved, command, project.job)
        moves[project.job] = {"from": str(project.folder), "to": str(moved)}
    return moves


def check_moved_results(room: StoredRoom, moves: Json) -> None:
    for job, move in moves.items():
        answer = room.laptop.run("results", job, "--json")
        answer.ok()
        assert move["to"] in answer.out, f"{job} is not found in {move['to']}"
        assert not Path(move["from"]).exists(), f"{job} was downloaded to its old folder again"
