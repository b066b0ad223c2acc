"""A lab's records of proofreading copies, exports and lost results still apply after an upgrade.

As in stored_data.py, each part stores its data before its `yield`, and uses it after.
"""

from __future__ import annotations

import hashlib
import json
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from job_room import JobRoom, Project
from machines import Json, Process, wait_for
from scenarios import hold_idle
from stand_in import FIXTURES, LABELS, PREDICTIONS, PROGRAMS, install_driver
from stored_data import STAND_INS, expect

STAGES, QUALITY = PROGRAMS / "proofread/stages.py", STAND_INS / "quality.py"


class ProofreadingRoom(JobRoom):
    """A room whose workers export tables, and find a possible swap in each video."""

    def open(self, gpus: int) -> None:
        (packages,) = self.trainer.program.parents[1].glob("lib/python*/site-packages")
        shutil.copy(QUALITY, packages)
        for name in "h5py.py", "numpy.py":
            shutil.copy(STAGES, packages / name)
        super().open(gpus)

    def worker_folder(self, name: str) -> Path:
        (counter,) = self.machine(name, self.baseline).home.glob("**/workers/*/incarnation")
        return counter.parent

    def restart_worker(self, name: str) -> None:
        """Starts a worker that has stopped, with the same version and options."""
        command = self.workers[name].child.args
        assert isinstance(command, list)
        machine = self.machine(name, self.baseline)
        machine.env.update(install_driver(machine.home, self._gpus))
        self.workers[name] = Process(command, machine.home, machine.env)
        self.workers[name].event()


def digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def edit(path: Path) -> None:
    """HDF5 ignores bytes after the end of its data, so a labels file stays readable."""
    path.write_bytes(path.read_bytes() + b"edited")


def names_in(folder: Path, pattern: str) -> list[str]:
    return sorted(str(path.relative_to(folder)) for path in folder.rglob(pattern))


@contextmanager
def proofreading_copies(room: JobRoom) -> Iterator[None]:
    """Only the record says that the first day's copies lack the day's name, unlike later ones."""
    folder = room.new_folder("copies")
    (folder / "study").mkdir()
    (folder / "day").rename(folder / "study/day1")
    copies = folder / "proofread"

    def review(name: str, *options: str) -> Process:
        room.await_idle()
        command = "track", "study", "--recursive", "--model", "model", *options
        project = room.submit(name, *command, folder=folder)
        project.command.wait().ok()
        return room.start(folder, "review", project.job, "--swaps", "--output", "proofread")

    review("first day").wait().ok()
    edit(copies / "one.predictions.slp")
    before = {name: digest(copies / name) for name in names_in(copies, "*.slp")}
    yield
    (folder / "study/day2").mkdir()
    shutil.copy(folder / "clip.mp4", folder / "study/day2/one.mp4")
    answer = review("second day", "--resume").wait().ok()
    room.record_objects("copies: review --swaps", [{"copies": answer["copies"]}])
    expect("the copies", names_in(copies, "*.slp"), ["day2/one.predictions.slp", *before])
    expect("the earlier copies", {name: digest(copies / name) for name in before}, before)


@contextmanager
def exported_tables(room: JobRoom) -> Iterator[None]:
    """Only the records say which table is current, which may be replaced, and which was edited."""
    folder = room.new_folder("exports")
    files = folder / "proofread"
    files.mkdir()
    names = "current", "corrected", "annotated"
    for name in names:
        shutil.copy(FIXTURES / PREDICTIONS, files / f"{name}.slp")
    command = "track", "proofread", "--export", "csv"
    room.submit("first export", *command, folder=folder).command.wait().ok()
    for name in "corrected.slp", "annotated.slp", "annotated.csv":
        edit(files / name)
    before = {name: digest(files / f"{name}.csv") for name in names}
    yield
    room.await_idle()
    room.submit("second export", *command, folder=folder).command.wait().ok()
    replaced = [name for name in names if digest(files / f"{name}.csv") != before[name]]
    expect("the replaced tables", replaced, ["corrected"])
    beside = [name.split(".")[0] for name in names_in(files, "*.job-*.csv")]
    expect("the tables that got a new one beside them", beside, ["annotated"])
    room.record_objects("exports: tables", [{"tables": names_in(files, "*.csv")}])


def train_unattended(room: ProofreadingRoom, name: str) -> Project:
    """Leaves the results of a training on both workers, and not on the laptop."""
    hold_idle(room)
    project = room.submit(name, "train", LABELS, "--config", "centroid.yaml", "--detach")
    project.command.wait().ok()
    room.switch_off("laptop")
    room.trainer.release()
    for worker in room.workers:
        wait_for(
            f"the results on {worker}", (job_folder(room, worker, project) / "verdict.json").exists
        )
    return project


def job_folder(room: ProofreadingRoom, worker: str, project: Project) -> Path:
    return room.worker_folder(worker) / "jobs" / project.job


@contextmanager
def lost_copy(room: ProofreadingRoom) -> Iterator[None]:
    """A backup records that its copy is lost, while the only other worker is off."""
    project = train_unattended(room, "lost copy")
    backup, runner = sorted(
        room.workers, key=lambda name: (job_folder(room, name, project) / "run").exists()
    )
    journal = room.worker_folder(backup) / "tasks" / f"{project.job}.jsonl"

    def last_run() -> Json:
        return dict(json.loads(journal.read_text().split("\n")[-2])["record"]["runs"][-1])

    backup_id = room.workers[backup].event()["peer_id"]
    wait_for("the record of the copy", lambda: backup_id in last_run()["copies"])
    for name in runner, backup:
        room.switch_off(name)
    shutil.rmtree(job_folder(room, backup, project))
    room.restart_worker(backup)
    wait_for("the record of the loss", lambda: "corrections" in last_run())
    room.switch_off(backup)
    yield
    wait_for("a new copy", (job_folder(room, backup, project) / "verdict.json").exists)
    room.switch_off(runner)
    # A second run would never end.
    room.trainer.hold()
    room.start(project.folder, "results", project.job, "--output", "saved").wait().ok()
    (weights,) = (project.folder / "saved").rglob("best.ckpt")
    room.record_objects("lost copy: results", [{"weights": weights.read_text()}])
    room.trainer.release()
    room.restart_worker(runner)


def records(room: JobRoom) -> None:
    assert isinstance(room, ProofreadingRoom)
    with proofreading_copies(room), exported_tables(room), lost_copy(room):
        room.upgrade()
