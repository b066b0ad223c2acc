"""A program for the Python package of the last release. Arguments: HELD_FILE PROGRAM...

It prints what each call returns. Do not adapt it to a later release.
"""

from __future__ import annotations

import dataclasses
import json
import sys
import threading
from concurrent.futures import CancelledError
from pathlib import Path
from typing import Any

from sleap_rtc_client import Room, SleapRtcError

HELD = Path(sys.argv[1])


def report(call: str, **facts: object) -> None:
    print(json.dumps({"event": call, **facts}, default=str), flush=True)


def describe(result: Any) -> dict[str, object]:
    return {**dataclasses.asdict(result), "models": result.models, "predicted": result.predictions}


def start_held(room: Any, name: str) -> Any:
    """Starts a training, and returns when it is held after its first epoch."""
    HELD.touch()
    trained = threading.Event()
    job = room.train(
        "flies.pkg.slp",
        config="centroid.yaml",
        run_name=name,
        on_event=lambda event: trained.set() if event["event"] == "epoch" else None,
    )
    job.add_done_callback(lambda _: trained.set())
    trained.wait()
    return job


def main() -> None:
    room = Room(program=sys.argv[2:])
    report(
        "workers", rows=sorted((w.name, w.status, w.gpu, w.gpu_memory_mb) for w in room.workers())
    )

    pair = room.train("flies.pkg.slp", config=["centroid.yaml", "centered.yaml"], output="pair")
    report("train", **describe(pair.result()), history=pair.epochs, id=pair.id, status=pair.status)
    report("logs", lines=[line for line in pair.logs() if line.text.startswith("stand-in:")])
    shards = room.track("clip.mp4", model=pair.result(), shards=2, output="shards")
    report("track", **describe(shards.result()))

    results = room.map(["clip.mp4", "broken.mp4"], model="model", output="mapped")
    first = next(results)
    report("map", **describe(first))
    try:
        next(results)
    except SleapRtcError as error:
        report("failed video", kind=error.kind)
    batch = first.job_id.removesuffix("t1")
    report("tasks", rows=[(row.id, row.state, row.input, row.mine) for row in room.jobs(batch)])
    why = room.why(batch)
    report("why", state=why.state, failed=[(each.job_id, each.log) for each in why.failures])

    job = start_held(room, "stopped")
    report("running", state=job.why().state, done=job.done())
    job.stop()
    report("stop", **describe(job.result()))

    job = start_held(room, "cancelled")
    report("cancel", answer=job.cancel(), raises=isinstance(job.exception(), CancelledError))
    HELD.unlink()
    report("rerun", **describe(room.rerun(job.id, output="again").result()))

    job = start_held(room, "detached")
    job_id = job.detach()
    report("detach", kind=job.exception().kind)
    HELD.unlink()
    report("follow", **describe(room.follow(job_id).result()))

    missing = room.train("missing.slp").exception()
    assert isinstance(missing, SleapRtcError)
    report("missing file", kind=missing.kind, exit_code=missing.exit_code)
    report(
        "jobs", rows=[(row.state, row.name, row.input, row.tasks) for row in room.jobs(mine=True)]
    )


main()
