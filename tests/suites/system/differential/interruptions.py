"""Draws the interruptions of a prediction, and holds the worker's programs at their moments.

Run in the folder of a project of `recordings.py`, once sleap-nn's results are arranged:

    draw SEED ARGS...    plans interruptions of `sleap-rtc ARGS...`, and prints them as JSON
    check                prints the faults of the laptop's partial results, as JSON

Step N waits in `steps/N.json`. The first process that reaches its moment names itself in
`steps/N.held`, and waits until the step's file is removed. Only then can the next step begin.
"""

from __future__ import annotations

import collections
import functools
import json
import os
import random
import select
import signal
import sys
from collections.abc import Callable
from operator import attrgetter
from pathlib import Path
from typing import Any

import sleap_io as sio

STEPS = "steps"
CRASHES = ["SIGSEGV", "SIGKILL"]
SINGLE = ["stop", "stop", "shutdown", "power cut", "killed worker", *CRASHES]
PAIRS = [
    ["stop", "shutdown"],
    ["stop", "shutdown"],
    ["shutdown", "stop"],
    *(pair for crash in CRASHES for pair in (["stop", crash], [crash, "stop"])),
]
SEQUENCES = [[], [], [], *([action] for action in SINGLE), *PAIRS]
# With these limits, a worker treats our videos as it does those of hours. It saves a checkpoint after
# each batch, and another process tracks and saves in blocks.
LONG_VIDEO = {
    "checkpoints.FIRST_SAVE_S": 1e-6,
    "checkpoints.SAVE_EVERY_S": 2e-6,
    "follower.LONG_FRAMES_MIN": 8,
    "result.LONG_FRAMES_MIN": 8,
    "result.BLOCK_FRAMES": 8,
}
POLL_S = 0.02


def draw(seed: int, args: list[str]) -> dict[str, Any]:
    chance = random.Random(f"interruptions {seed}")
    is_long = chance.random() < 0.6
    # The drop-in has no `--resume`.
    actions = chance.choice([one for one in SEQUENCES if args[0] == "track" or "stop" not in one])
    has_shards = "--shards" in args and args[args.index("--shards") + 1] != "off"
    moments = [
        *["the prediction"] * 3,
        *["a checkpoint"] * is_long,
        *["the merge"] * 4 * has_shards,
        *["the tracking"] * 2 * ("--tracking" in args),
        "the save",
        *["the export"] * 2 * any(Path("reference").rglob("*.nwb")),
    ]
    frames = min(map(len, results_in(Path("reference")).values()))
    steps: list[dict[str, Any]] = []
    for action in actions:
        # A pair begins early enough for its second step to have a moment.
        is_early = len(actions) == 2 and not steps
        moment = chance.choice(moments[: moments.index("the save")] if is_early else moments)
        # After a stop, fewer frames are left.
        share = 0 if steps else chance.uniform(0, 0.8)
        steps.append({"action": action, "moment": moment, "share": share, "frames": frames})
        moments = moments[len(moments) - moments[::-1].index(moment) :]
    Path(STEPS).mkdir()
    for number, step in enumerate(steps):
        Path(STEPS, f"{number}.json").write_text(json.dumps(step))
    if is_long:
        Path(STEPS, "long").touch()
    return {"steps": steps, "is_long": is_long}


def results_in(folder: Path) -> dict[str, Any]:
    paths = (path for path in folder.rglob("*.slp") if path.name != "labels.slp")
    return {
        str(path.relative_to(folder)): sio.load_slp(str(path), open_videos=False)
        for path in paths
        if ".earlier." not in path.name
    }


def poses_in(labels: Any) -> list[tuple[int, int, str]]:
    """Omits the tracks, which the gaps between stopped shards may change."""
    return [
        (
            labels.videos.index(frame.video),
            frame.frame_idx,
            str(sorted(str((one.score, one.points.tolist())) for one in frame)),
        )
        for frame in labels
    ]


def check() -> list[str]:
    wanted, faults = results_in(Path("reference")), []
    for name, labels in results_in(Path("laptop")).items():
        if ("partial." in name) != ("sleap_rtc_partial" in labels.provenance):
            faults.append(f"the name and the provenance of {name} disagree on whether it is whole")
        whole = collections.Counter(poses_in(wanted[name.replace("partial.", "")]))
        others = collections.Counter(poses_in(labels)) - whole
        faults += [f"{name} has a wrong or doubled frame: {frame}" for frame in others]
    return faults


def after(owner: Any, name: str, watch: Callable[..., None]) -> None:
    plain = getattr(owner, name)

    @functools.wraps(plain)
    def watched(*args: Any, **options: Any) -> Any:
        result = plain(*args, **options)
        watch(*args)
        return result

    setattr(owner, name, watched)


def hold(step: Path, awaits_stop: bool) -> None:
    """The program's own handlers get each signal."""
    signals, wakeup = os.pipe2(os.O_NONBLOCK)
    usual = signal.set_wakeup_fd(wakeup)
    try:
        with step.with_suffix(".held").open("x") as file:
            print(json.dumps({"pid": os.getpid(), "live": os.environ["SLEAP_RTC_LIVE"]}), file=file)
        while step.exists():
            is_signalled = bool(select.select([signals], [], [], POLL_S)[0])
            if is_signalled and os.read(signals, 1)[0] == signal.SIGINT and awaits_stop:
                step.unlink()
    except FileExistsError:
        return
    finally:
        signal.set_wakeup_fd(usual)
        os.close(signals)
        os.close(wakeup)


def watch_predictions(folder: Path) -> None:
    """Prepares a process of the worker, whose forks may serve several projects in `folder`."""
    sys.path.append(os.environ["SLEAP_RTC_PYTHON_PACKAGE"])
    from sleap_io.io import slp
    from sleap_nn.tracking.tracker import Tracker
    from sleap_rtc_worker import prediction
    from sleap_rtc_worker.prediction import job, recording, records
    from sleap_rtc_worker.stage import progress

    steps, calls = folder / STEPS, collections.Counter[str]()
    reported = {"merging": "the merge", "exporting": "the export"}

    def reach(moment: str, is_due: Callable[[dict[str, Any]], bool] = lambda _step: True) -> None:
        for path in sorted(steps.glob("*.json"))[:1]:
            try:
                step = json.loads(path.read_text())
            except FileNotFoundError:
                return
            if step["moment"] == moment and is_due(step):
                hold(path, awaits_stop=step["action"] == "stop")

    def note(name: str, lines: list[Any]) -> None:
        if steps.exists():
            with (steps / name).open("a") as file:
                file.write("".join(f"{line}\n" for line in lines))

    def on_report(report: Any, done: int) -> None:
        if moment := reported.get(report._phase):
            reach(moment, lambda step: done >= step["share"] * report._total)

    def on_track(*_args: Any) -> None:
        calls["track"] += 1
        reach("the tracking", lambda step: calls["track"] >= step["share"] * step["frames"])

    def on_save(_path: str, labels: Any) -> None:
        # A result in blocks first saves empty labels, as a template.
        reach("the save", lambda _step: "frame_selection" in labels.provenance)

    def on_add(all_records: Any, record: Any) -> None:
        # The others come from checkpoints and shards.
        if calls.pop("pack", 0):
            note("predicted", record.keys.tolist())
            reach("the prediction", lambda step: all_records.is_done.mean() >= step["share"])

    usual = {name: attrgetter(name)(prediction) for name in LONG_VIDEO}

    def on_order(*_args: Any) -> None:
        calls.clear()
        for name, value in (LONG_VIDEO if (steps / "long").exists() else usual).items():
            module, constant = name.split(".")
            setattr(getattr(prediction, module), constant, value)

    after(job, "Settings", on_order)
    after(progress.Progress, "report", on_report)
    after(os, "fsync", lambda *_args: reach("a checkpoint"))
    after(Tracker, "track", on_track)
    after(slp, "write_metadata", on_save)
    after(recording, "pack_batch", lambda *_args: calls.update(["pack"]))
    after(records.Records, "add", on_add)
    after(prediction.follower, "Follower", lambda *_args: note("followed", []))


if __name__ == "__main__":
    print(json.dumps(draw(int(sys.argv[2]), sys.argv[3:]) if sys.argv[1] == "draw" else check()))
