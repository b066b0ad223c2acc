"""A lab stores trainers, models, tables, a dashboard link and a watch, and uses them after an upgrade.

Each part stores its data before its `yield`, and uses it after. Its assertions hold for the old
release too, when that restarts in place of the upgrade to have its answers recorded.
"""

from __future__ import annotations

import csv
import json
import re
import shutil
import socket
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from job_room import JobRoom
from machines import PATIENCE, Json, Machine, Process, wait_for
from scenarios import Kind, detach, hold_idle, record_tickets
from stand_in import FIXTURES, PROGRAMS, VIDEO, install_driver, write_program
from transcript import Entry, Transcript

STAND_INS = PROGRAMS / "stored"
MODEL, WITHDRAWN = "flies-v1", "flies-v0"
WORKER_SETTINGS = 'ice_servers = []\n[worker]\nname = "{name}"\nsandbox = "off"\n'


class InstalledRoom(JobRoom):
    """A room whose workers have no sleap-nn but the one that `trainer install` gives them."""

    def open(self, gpus: int) -> None:
        (hdf5,) = self.trainer.program.parents[1].glob("lib/python*/site-packages/h5py.py")
        shutil.copy(STAND_INS / "quality.py", hdf5)
        # Texts that differ between two runs, and their names in the transcript.
        self.varying: dict[str, str] = {}
        super().open(gpus)

    def worker_machine(self, name: str) -> Machine:
        machine = self.machine(name, self.versions.a if name == "a" else self.versions.b)
        machine.env.update(install_driver(machine.home, self._gpus))
        machine.env["STAND_IN_TRAINER"] = str(self.trainer.program)
        return machine

    def _start_workers(self) -> None:
        for name in "a", "b":
            machine = self.worker_machine(name)
            if name not in self.workers:
                (machine.home / "sleap-rtc.toml").write_text(WORKER_SETTINGS.format(name=name))
                write_program(machine.home / "uv", (STAND_INS / "uv.sh").read_text())
                machine.ask("trainer", "install", "0.3.5", "--build", "cpu")
            self.workers[name] = machine.serve("worker", "--untried", "--leave-jobs")

    def transcript(self) -> Transcript:
        text = re.sub(r"job-model[0-9a-f]{16}", "<model>", json.dumps(self._entries))
        for found, name in self.varying.items():
            text = text.replace(found, name)
        self._entries = {title: Entry(*entry) for title, entry in json.loads(text).items()}
        return super().transcript()


def expect(what: str, found: object, wanted: object) -> None:
    assert found == wanted, f"{what}: expected {wanted}, got {found}"


def record_results(room: JobRoom, title: str, folder: Path) -> None:
    """Unlike `record_files`, this reads the tables, because they hold absolute paths."""

    def contents(path: Path, digest: str) -> object:
        if path.suffix == ".csv":
            lines = path.read_bytes().decode().split("\r\n")
            # Older releases lack the columns after this one, whose cells have no commas.
            later = lines[0].partition(",unmeasured")[2].count(",")
            return [line.rsplit(",", later)[0] for line in lines]
        return json.loads(path.read_text()) if path.suffix == ".json" else digest

    found = room.outputs(folder).items()
    files = {name: contents(folder / name, digest) for name, digest in found if name[0] != "."}
    room.record_objects(title, [{"event": "disk", "paths": list(files), "contents": files}])


def expect_rows(table: Path, before: bytes, count: int) -> None:
    """The table must still have every cell that it had, and one row for each of `count` videos."""
    old, lines = (
        list(csv.reader(text.decode().splitlines())) for text in (before, table.read_bytes())
    )
    # New columns come last.
    kept = [line[: len(old[0])] for line in lines]
    expect(f"lost lines of {table}", [line for line in old if line not in kept], [])
    expect(f"widths of {table}", {len(line) for line in lines}, {len(lines[0])})
    expect(f"rows of {table}", len(lines) - 1, count)


@contextmanager
def installed_trainer(room: InstalledRoom) -> Iterator[None]:
    (installed,) = room.worker_machine("a").ask("trainer", "list")["trainers"]
    room.varying[installed["program"]] = "<installed before>"
    yield
    machine = room.worker_machine("a")

    def step(command: str, code: int = 0) -> Json:
        process = machine.start("trainer", *command.split(), "--json")
        answer = room.record(f"trainer {command}", process, code)
        if "program" in answer:
            room.varying.setdefault(answer["program"], "<installed after>")
        return answer

    (listed,) = step("list")["trainers"]
    expect("the installed trainer", {key: listed.get(key) for key in installed}, installed)
    expect("installing it again", step("install 0.3.5 --build cpu").get("outcome"), "kept")
    step("remove 0.3.5", code=2)
    step("install 0.3.4 --build cpu")
    step("remove 0.3.4")


@contextmanager
def published_models(room: InstalledRoom) -> Iterator[None]:
    folder = room.new_folder("models")
    weights = folder / "model/best.ckpt"
    for name in WITHDRAWN, MODEL:
        weights.write_text(f"weights of {name}")
        room.start(folder, "models", "publish", "model", "--as", name).wait().ok()
    withdrawn = room.start(folder, "models", "withdraw", WITHDRAWN).wait().ok()
    room.varying[json.dumps(withdrawn["model"]["published"]["by"])] = '"<publisher>"'
    weights.write_text("other weights")
    yield

    def step(title: str, command: str, code: int = 0) -> None:
        room.record(f"models: {title}", room.start(folder, *command.split()), code)

    # This machine has never had the model, or a record of it.
    colleague = room.machine("colleague", room.versions.laptop)
    room.varying[str(colleague.home)] = "~colleague"
    shutil.copy(FIXTURES / VIDEO, colleague.home / "clip.mp4")
    room.record("models: list", colleague.start("models", "--json"))
    room.await_idle()
    track = colleague.start("track", "clip.mp4", "--model", MODEL, "--output", "out", "--json")
    track.wait().ok()
    assert f"weights of {MODEL}" in track.out, "the trainer did not get the published weights"
    room.record_objects("models: track", [track.last])
    step("track with a withdrawn one", f"track clip.mp4 --model {WITHDRAWN}", code=3)
    step("publish under a taken name", f"models publish model --as {MODEL}", code=2)
    step("publish under a withdrawn name", f"models publish model --as {WITHDRAWN}", code=2)
    step("publish", "models publish model --as flies-v2")
    step("withdraw", f"models withdraw {MODEL}")


@contextmanager
def quality_table(room: InstalledRoom) -> Iterator[None]:
    folder = room.new_folder("table")
    command = "track", "day", "--model", "model"
    room.submit("first batch", *command, folder=folder).command.wait().ok()
    table = folder / "day/predictions/quality.csv"
    before = table.read_bytes()
    yield
    shutil.copy(FIXTURES / VIDEO, folder / "day/zero.mp4")
    room.await_idle()
    resumed = room.submit("resumed batch", *command, "--resume", folder=folder)
    room.record("quality.csv: track --resume", resumed.command)
    expect_rows(table, before, 4)
    record_results(room, "quality.csv: files", table.parent)


def share_dashboard(room: JobRoom) -> Process:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = str(probe.getsockname()[1])
    return room.laptop.serve("dashboard", "--share", "--host", "127.0.0.1", "--port", port)


@contextmanager
def dashboard_link(room: InstalledRoom) -> Iterator[None]:
    dashboard = share_dashboard(room)
    revoked, link = dashboard.event()["url"], room.laptop.ask("dashboard", "--revoke-link")["url"]
    dashboard.stop()
    yield
    room.varying[link] = "<stored link>"
    printed = room.record("dashboard: --link", room.start(room.laptop.home, "dashboard", "--link"))
    expect("the dashboard's link", printed.get("url"), link)
    dashboard = share_dashboard(room)
    served = dashboard.event()["url"]

    def read_models(address: str) -> tuple[int, bool]:
        """Asks as the page does, with the token of that address."""
        url = f"{served.split('#')[0]}api/models?token={address.split('#')[1]}"
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(url, timeout=PATIENCE) as answer:
                return answer.status, MODEL in answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, False

    wait_for("the dashboard to start", lambda: read_models(link)[0] != 503)
    expect("the status and the model for the stored token", read_models(link), (200, True))
    expect("the status for a token that was revoked before", read_models(revoked)[0], 401)
    revoke = room.start(room.laptop.home, "dashboard", "--revoke-link")
    renewed = room.record("dashboard: --revoke-link", revoke)["url"]
    expect("the status for the stored token once it is revoked", read_models(link)[0], 401)
    room.varying.update({served: "<served link>", renewed: "<new link>"})
    room.record("dashboard: --share", dashboard.stop(PATIENCE), code=143)


@contextmanager
def folder_watch(room: InstalledRoom) -> Iterator[None]:
    """Leaves a tracked video, a failed one, and two that hold both GPUs until the next part ends."""
    folder = room.new_folder("watch")
    videos, results = folder / "incoming", folder / "incoming/predictions"
    command = "track", "incoming", "--model", "model", "--watch", "--settle", "1"

    def add_videos(*names: str) -> None:
        for name in names:
            shutil.copy(FIXTURES / VIDEO, videos / name)

    videos.mkdir()
    add_videos("broken.mp4", "tracked.mp4")
    watch = room.start(folder, *command)
    watch.event("quality")
    # A running watch could see one of the next videos before the other, and make two jobs.
    watch.stop()
    hold_idle(room)
    add_videos("running1.mp4", "running2.mp4")
    room.start(folder, *command)
    room.trainer.await_waiting(2)
    room.switch_off("laptop")
    # Only the history now says that this video is done.
    for result in results.glob("tracked.*"):
        result.unlink()
    before = (results / "quality.csv").read_bytes()
    yield
    watch = room.start(folder, *command)
    watch.event("quality")
    add_videos("new.mp4")
    watch.events("quality", 2)
    room.record("watch: events", watch.stop(PATIENCE), code=143)
    submitted = [each["videos"] for each in watch.objects if each["event"] == "submitted"]
    expect("videos that the watch submitted", submitted, [[str(videos / "new.mp4")]])
    tracked = sorted(path.name.split(".")[0] for path in results.glob("*.slp"))
    expect("videos with new predictions", tracked, ["new", "running1", "running2"])
    expect_rows(results / "quality.csv", before, 4)
    record_results(room, "watch: files", results)


@contextmanager
def queued_prediction(room: InstalledRoom) -> Iterator[None]:
    """Needs the published model, and waits behind the watch's videos, which it then releases."""
    project = detach(room, Kind("queued prediction", f"track clip.mp4 --model {MODEL}"))
    room.switch_off("laptop")
    yield
    expect("the job's state", room.laptop.ask("why", project.job)["state"], "queued")
    # This restarts the background process, which downloads the job.
    room.laptop.ask("jobs")
    room.trainer.release()
    record_tickets(room, [project])


def stored(room: JobRoom) -> None:
    assert isinstance(room, InstalledRoom)
    # The parts use their data in reverse order.
    with ExitStack() as parts:
        for part in (
            installed_trainer,
            published_models,
            quality_table,
            dashboard_link,
            folder_watch,
            queued_prediction,
        ):
            parts.enter_context(part(room))
        room.upgrade()
