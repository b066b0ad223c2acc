"""Stores and checks jobs that have ended, that run and that wait, and a lost copy of results."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from comparison import digests
from job_room import Project
from machines import Json, wait_for
from scenarios import FAILING, PAIR, PREDICTION, SWEEP, TRAINING, hold_idle, submit
from stand_in import LABELS
from stored_room import StoredRoom, expect


def write_demo_jobs(room: StoredRoom) -> Json:
    folder = room.new_folder("demo")
    train = "train", LABELS, "--runner", "demo", "--epochs", "1", "--output", "trained"
    job = room.ask_in(folder, *train)["job"]["id"]
    room.await_idle()
    room.ask_in(
        folder, "track", LABELS, "--runner", "demo", "--model", "trained", "--output", "old"
    )
    return {"folder": str(folder), "job": job, "files": digests(folder / "trained")}


def check_demo_jobs(room: StoredRoom, facts: Json) -> None:
    folder = Path(facts["folder"])
    room.ask_in(folder, "results", facts["job"], "--output", "fetched")
    fetched = digests(folder / "fetched")
    # The computer that downloads a model writes this record anew.
    wanted = {path: digest for path, digest in facts["files"].items() if "provenance" not in path}
    expect("the downloaded files", {path: fetched.get(path) for path in wanted}, wanted)
    room.ask_in(
        folder, "track", LABELS, "--runner", "demo", "--model", "trained", "--output", "new"
    )


def write_ended_jobs(room: StoredRoom) -> Json:
    """The answers of `jobs`, `history` and `models` are their other facts."""
    jobs = {}
    for kind in PAIR, SWEEP, FAILING[0]:
        room.await_idle()
        project = submit(room, kind)
        expect(f"the exit code of the {kind.name}", project.command.wait().code, kind.code)
        jobs[kind.name] = project.job
    hold_idle(room)
    cancelled = submit(room, TRAINING, prefix="cancelled ")
    room.trainer.await_waiting(1)
    room.laptop.ask("cancel", cancelled.job)
    cancelled.command.wait()
    room.trainer.release()
    return {"failed": jobs[FAILING[0].name]}


def check_ended_jobs(room: StoredRoom, facts: Json) -> None:
    log = room.laptop.run("logs", facts["failed"]).out
    assert "the learning rate is too high" in log, f"the failed job's log is {log!r}"


def write_open_jobs(room: StoredRoom) -> Json:
    """Leaves two jobs running and one queued. Their trainers do not outlive the computers."""
    room.trainer.hold()
    projects = []
    for prefix, kind in ("running ", TRAINING), ("running ", PREDICTION), ("queued ", TRAINING):
        projects.append(submit(room, kind, "--detach", prefix=prefix))
        projects[-1].command.wait().ok()
        room.trainer.await_waiting(min(len(projects), 2))
    results = ("best.ckpt", "*.predictions.slp", "best.ckpt")
    return {each.job: [str(each.folder), name] for each, name in zip(projects, results)}


def check_open_jobs(room: StoredRoom, facts: Json) -> None:
    for job, (folder, result) in facts.items():
        room.ask_in(Path(folder), "follow", job)
        saved = [path for path in Path(folder).rglob(result) if path.parent.name != "model"]
        expect(f"the number of {result} in {folder}", len(saved), 1)


def job_folder(room: StoredRoom, worker: str, job: str) -> Path:
    return room.worker_folder(worker) / "jobs" / job


def train_unattended(room: StoredRoom) -> Project:
    """Leaves the results of a training on both workers, and not on the laptop."""
    hold_idle(room)
    project = submit(room, TRAINING, "--detach", prefix="unattended ")
    project.command.wait().ok()
    room.switch_off("laptop")
    room.trainer.release()
    for worker in room.workers:
        verdict = job_folder(room, worker, project.job) / "verdict.json"
        wait_for(f"the results on {worker}", verdict.exists)
    return project


def write_lost_copy(room: StoredRoom) -> Json:
    """A backup records that its copy is lost while the other worker is off, and then gets a new one."""
    project = train_unattended(room)
    backup, runner = sorted(
        room.workers, key=lambda name: (job_folder(room, name, project.job) / "run").exists()
    )
    journal = room.worker_folder(backup) / "tasks" / f"{project.job}.jsonl"

    def last_run() -> Json:
        return dict(json.loads(journal.read_text().split("\n")[-2])["record"]["runs"][-1])

    backup_id = room.workers[backup].event()["peer_id"]
    wait_for("the record of the copy", lambda: backup_id in last_run()["copies"])
    for name in runner, backup:
        room.switch_off(name)
    shutil.rmtree(job_folder(room, backup, project.job))
    room.start_worker(backup)
    wait_for("the record of the loss", lambda: "corrections" in last_run())
    room.start_worker(runner)
    wait_for("a new copy", (job_folder(room, backup, project.job) / "verdict.json").exists)
    return {"job": project.job, "folder": str(project.folder)}


def check_lost_copy(room: StoredRoom, facts: Json) -> None:
    folder = Path(facts["folder"])
    room.ask_in(folder, "results", facts["job"], "--output", "saved")
    (weights,) = (folder / "saved").rglob("best.ckpt")
    expect("the weights", weights.read_text(), "weights at rate 0.01")
