"""Sends the same commands and HTTP requests to a lab of either version, and records the answers."""

from __future__ import annotations

import json
import re
import shutil
import socket
import urllib.error
import urllib.request
from pathlib import Path

from comparison import Answer, outline
from machines import PATIENCE, ROOT, TEMP, Json, Machine, Process, kill
from release import Release, Version

LABELS = ROOT / "tests/fixtures/one_frame.pkg.slp"
CONFIG = str(ROOT / "tests/fixtures/sleap-nn-0.0.2/centroid-initial_config.yaml")
PLACES = "paths of results"
METRICS_TOKEN = "of-our-prometheus"
DEMO = ["train", "fly.pkg.slp", "--runner", "demo", "--epochs", "2"]
# With these, the stand-in waits after its first epoch until it is stopped.
TRAINER_SETTINGS = 'fixed_epochs=2 evaluates_after_stop=1; is_held() { [ "$1" = .1 ]; }'
WORKER_SETTINGS = """rtc = "auto"
ice_servers = []
maps = [{{ from = "/videos", to = "lab:videos" }}]
[worker]
name = "box"
gpu_memory_mb = 8000
gpu_model = "Test GPU"
sleap_nn = "{trainer}"
tags = ["bench"]
mounts = [{{ label = "lab", path = "{mount}" }}]
"""


class Lab:
    """A server, a worker and some laptops of one version."""

    def __init__(self, version: Version) -> None:
        self.name, self.version = version.name, version
        self._machines: dict[str, Machine] = {}
        self.invite, self.url = "", ""
        self.answers: dict[str, Answer] = {}
        self.names: dict[str, list[str]] = {}

    def close(self) -> None:
        for machine in self._machines.values():
            kill(machine.processes)

    def outlines(self) -> Json:
        return {**{title: outline(each) for title, each in self.answers.items()}, **self.names}

    def machine(
        self, name: str, invite: str | None = None, env: dict[str, str] | None = None
    ) -> Machine:
        invite = self.invite if invite is None else invite
        machine = Machine(f"{self.name}-{name}", self.version.program, invite, **(env or {}))
        self._machines[name] = machine
        if not (machine.home / "fly.pkg.slp").exists():
            shutil.copy(LABELS, machine.home / "fly.pkg.slp")
        return machine

    def start_worker(self) -> Process:
        machine = self.machine("box")
        (machine.home / "sleap-rtc.toml").write_text(
            WORKER_SETTINGS.format(trainer=TEMP / "bin/sleap-nn", mount=TEMP / "mount")
        )
        runners = "--runner", "demo", "--runner", "sleap-nn"
        return machine.serve("worker", *runners, "--no-direct", "--untried")

    def http(self, path: str, body: Json | None = None, bearer: str | None = None) -> Answer:
        headers = {
            "Content-Type": "application/json",
            **({"Authorization": f"Bearer {bearer}"} if bearer else {}),
        }
        request = urllib.request.Request(
            self.url + path, None if body is None else json.dumps(body).encode(), headers
        )
        try:
            answer = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                request, timeout=PATIENCE
            )
        except urllib.error.HTTPError as error:
            answer = error
        text = answer.read().decode()
        return answer.status, [json.loads(text) if text.startswith("{") else {"text": text}]

    def note(self, title: str, process: Process) -> Json:
        self.answers[f"exit code and JSON of {title}"] = (process.code, process.objects)
        return process.last

    def step(self, machine: Machine, *args: str, title: str = "", fails: bool = False) -> Json:
        process = machine.run(*args, "--json")
        assert not isinstance(self.version, Release) or fails or process.code == 0, (
            f"{title or args[0]}: {process.complaint()}"
        )
        return self.note(title or args[0], process)

    def route(
        self, path: str, body: Json | None = None, bearer: str | None = None, title: str = ""
    ) -> Json:
        answer = self.http(path, body, bearer)
        self.answers[
            f"HTTP {'GET' if body is None else 'POST'} {path.split('?')[0]} {title}".strip()
        ] = answer
        return answer[1][0]

    def tour(self) -> None:
        step, route = self.step, self.route
        host = self.machine("server")
        (host.home / "metrics.token").touch(0o600)
        (host.home / "metrics.token").write_text(METRICS_TOKEN)
        listening = ["--host", "127.0.0.1", "--port", "0"]
        server = host.serve("signal", *listening, "--metrics-token-file", "metrics.token")
        self.url = server.event()["url"]
        self.note("signal", server)
        create = ["create-room", "--server", self.url, "--name", "Lab", "--ttl", "30d"]
        room = step(self.machine("owner"), *create)
        self.invite = room["invite"]
        worker_id = self.note("worker", self.start_worker())["peer_id"]
        owner, laptop = self.machine("owner"), self.machine("laptop")
        step(laptop, "version")
        step(owner, "extend-room", "--by", "1d")
        ann = step(owner, "invite", "--for", "ann", "--uses", "2")["invite"]
        step(owner, "invite", "--for", "ben")
        step(owner, "room", "kick", "ben", title="room kick")
        step(
            self.machine("ann", invite=ann),
            "discover",
            "--tag",
            "bench",
            "--min-gpu-memory",
            "8000",
        )
        step(laptop, "top", "--once")
        step(laptop, *DEMO, "--dry-run", title="train --dry-run")
        job = step(laptop, *DEMO, "--output", "model")["job"]["id"]
        step(
            laptop,
            "track",
            "fly.pkg.slp",
            "--runner",
            "demo",
            "--model",
            "model",
            "--output",
            "predicted",
        )
        step(laptop, "follow", job, "--from-start", "--output", "followed")
        step(laptop, "results", job, "--output", "copy")
        placed = Path(laptop.ask(*DEMO, "--run-name", "named")["job"]["folder"])
        self.names[PLACES] = [
            re.sub(r"job-\w+|\d{6,}", "*", str(path.relative_to(laptop.home)))
            for path in [*placed.rglob("*"), *(laptop.home / "predicted").rglob("*")]
            if path.is_file()
        ]

        running = laptop.start(
            "train", "fly.pkg.slp", "--config", CONFIG, "--output", "long", "--json"
        )
        running_id = running.event("started")["job_id"]
        waiting = laptop.start(*DEMO, "--output", "never", "--json")
        waiting_id = waiting.event("waiting")["job_id"]
        step(laptop, *DEMO, "--no-wait", title="train --no-wait when no worker is free", fails=True)
        step(laptop, "jobs")
        step(laptop, "why", waiting_id)
        self.note("train when terminated in the queue", waiting.stop(PATIENCE))
        step(laptop, "cancel", running_id)
        self.note("train when cancelled", running.wait())
        detach = "train", "fly.pkg.slp", "--config", CONFIG, "--detach"
        step(laptop, "stop", step(laptop, *detach, title="train --detach")["job_id"])

        step(laptop, "hold", "box", "--for", "1h")
        step(laptop, "hold", "box", "--end", title="hold --end")
        step(owner, "limits", "ann", "--high", "7")
        step(laptop, "usage")
        step(laptop, "history")
        step(owner, "room", "members", title="room members")
        step(self.machine("box"), "drain", "--end")
        step(laptop, "train", "missing.slp", "--runner", "demo", title="a missing file", fails=True)
        step(laptop, "discover", "--zzzzzz", title="an unknown flag", fails=True)
        step(laptop, "results", "job-aaaaaaaaaaaa", title="an unknown job", fails=True)
        with socket.socket() as silent:
            silent.bind(("127.0.0.1", 0))
            step(
                self.machine("roomless", invite=""),
                "create-room",
                "--server",
                f"http://127.0.0.1:{silent.getsockname()[1]}",
                title="a server that is down",
                fails=True,
            )
        parts = {
            "SLEAP_RTC_SERVER": self.url,
            "SLEAP_RTC_ROOM_ID": room["room_id"],
            "SLEAP_RTC_ROOM_TOKEN": room["token"],
            "SLEAP_RTC_ROOM_SECRET": room["secret"],
        }
        step(
            self.machine("parts", invite="", env=parts),
            *DEMO,
            "--dry-run",
            title="a room given by id, token and secret",
        )
        step(
            self.machine("parts", invite="", env={**parts, "SLEAP_RTC_ROOM_TOKEN": "a" * 26}),
            "discover",
            title="a wrong token",
            fails=True,
        )

        for path in "/health", "/ready", "/docs", "/no-such-route":
            route(path)
        route(f"/discover-workers?room_id={room['room_id']}", None, room["token"])
        route("/discover-workers", {"room_id": room["room_id"], "token": room["token"]})
        route("/create-room", {}, title="without credentials")
        id_token = route("/anonymous-signin", {})["id_token"]
        http_room = route("/create-room", {"name": "Other", "ttl_seconds": 3600}, id_token)
        route("/extend-room", {"room_id": http_room["room_id"], "by_seconds": 60}, id_token)
        spare = self.machine("spare", invite="").ask(*create)
        route("/delete-peer", {"room_id": spare["room_id"], "peer_id": worker_id}, spare["token"])
        route("/delete-peers-and-room", {"room_id": spare["room_id"]}, spare["token"])
        paths = self.http("/openapi.json")[1][0]["paths"]
        self.names["HTTP routes in /openapi.json"] = [
            f"{method.upper()} {path}" for path in paths for method in paths[path]
        ]
        self.names["names of metrics"] = re.findall(
            r"^# TYPE (\S+)",
            self.http("/metrics", bearer=METRICS_TOKEN)[1][0]["text"],
            re.MULTILINE,
        )
