"""Runs each scenario on the old release and on rooms with the new one, and compares the two."""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import scenarios
from job_room import JobRoom, Versions
from machines import ROOT
from release import Version
from stand_in import FIXTURES, INPUTS, PROGRAMS
from transcript import Entry, Transcript, entry_changes
from verdict import FAULTS, check, fault_text

Scenario = Callable[[JobRoom], None]

RECORDINGS = FIXTURES / "release_answers"
SCENARIO_SCRIPTS = "job_room.py", "machines.py", "scenarios.py", "stand_in.py", "transcript.py"
# A room is idle about half of the time, so this many fill two cores.
ROOMS_AT_ONCE = 4


class Group(NamedTuple):
    """`needs` are commands with flags, or files. `rooms` are the versions of laptop, a and b."""

    scenario: Scenario
    needs: tuple[str, ...]
    rooms: tuple[str, ...] = ("new new new",)
    gpus: int = 1


SPLIT_JOBS = ("track --shards --after", "train --sweep --sequential")
# The slowest come first.
GROUPS = {
    "detached": Group(scenarios.detached, (*SPLIT_JOBS, "logs")),
    "upgraded": Group(scenarios.upgraded, SPLIT_JOBS, ("old old old",), gpus=4),
    "typescript": Group(scenarios.typescript_api, ("mod.ts",)),
    "cancelled": Group(scenarios.cancelled, (*SPLIT_JOBS, "rerun")),
    "followed": Group(scenarios.followed, SPLIT_JOBS),
    "mixed": Group(scenarios.followed, SPLIT_JOBS, ("old new new", "new old old")),
    "python": Group(scenarios.python_api, (*SPLIT_JOBS, "logs", "rerun")),
    "stopped": Group(scenarios.stopped, SPLIT_JOBS),
    "failed": Group(scenarios.failed, (*SPLIT_JOBS, "rerun")),
    "keepers": Group(scenarios.failover, ("track --after",), ("new old new", "new new old")),
}


class Outcome(NamedTuple):
    """`faults` says why the scenario ended early, if it did."""

    transcript: Transcript
    faults: list[str]


def play(group: Group, room: JobRoom) -> Outcome:
    faults = []
    try:
        room.open(group.gpus)
        group.scenario(room)
    except FAULTS as error:
        faults.append(fault_text(error))
    finally:
        room.close()
    return Outcome(room.transcript(), faults)


def scenario_digest() -> str:
    """The release's answers depend on nothing but its commit, the scenarios and their inputs."""
    here = Path(__file__).parent
    scripts = [here / name for name in SCENARIO_SCRIPTS]
    programs = sorted(path for path in PROGRAMS.iterdir() if path.is_file())
    digest = hashlib.sha256()
    for path in [*scripts, *programs, *(FIXTURES / name for name in INPUTS)]:
        digest.update(path.read_bytes())
    return digest.hexdigest()


def reference(group: Group, baseline: Version, folder: Path, is_cached: bool) -> Outcome:
    """Returns the scenario's outcome in a room of the old release, and records it if it is new."""
    name, digest = group.scenario.__name__, scenario_digest()
    file = folder / f"{name}.json"
    saved = json.loads(file.read_text()) if is_cached and file.exists() else {}
    if saved.get("scenarios") == digest:
        return Outcome({title: Entry(*entry) for title, entry in saved["steps"].items()}, [])
    outcome = play(group, JobRoom(f"{name}-old", Versions.all(baseline), baseline, baseline))
    if not outcome.faults:
        folder.mkdir(parents=True, exist_ok=True)
        partial = file.with_suffix(f".{os.getpid()}")
        steps = ",\n".join(
            f"{json.dumps(title)}: {json.dumps(entry)}"
            for title, entry in outcome.transcript.items()
        )
        partial.write_text(f'{{"scenarios": "{digest}", "steps": {{\n{steps}\n}}}}\n')
        partial.replace(file)
        print(f"       (recorded {file.relative_to(ROOT)})")
    return outcome


def compare(title: str, old: Outcome, new: Outcome) -> None:
    if not check(f"{title}: the old release runs the scenario", lambda: old.faults):
        return
    is_whole = check(f"{title}: the scenario runs to its end", lambda: new.faults)
    for step, entry in old.transcript.items():
        if is_whole or step in new.transcript:
            check(f"{title}: {step}", entry_changes, entry, new.transcript.get(step))


def has(version: Version, need: str) -> bool:
    return (version.tree / need).is_file() or version.has(*need.split())


def job_checks(
    names: list[str], baseline: Version, current: Version, commit: str, is_cached: bool
) -> None:
    versions, folder = {"old": baseline, "new": current}, RECORDINGS / commit[:8]
    references: dict[Scenario, Future[Outcome]] = {}
    comparisons: list[tuple[str, Future[Outcome], Future[Outcome]]] = []
    with ThreadPoolExecutor(ROOMS_AT_ONCE) as pool:
        for name in names:
            group = GROUPS[name]
            if lacking := [need for need in group.needs if not has(baseline, need)]:
                print(f"skip   {name}: the old release has no `{lacking[0]}`")
                continue
            if group.scenario not in references:
                references[group.scenario] = pool.submit(
                    reference, group, baseline, folder, is_cached
                )
            for index, machines in enumerate(group.rooms):
                laptop, a, b = machines.split()
                mix = Versions(versions[laptop], versions[a], versions[b])
                room = JobRoom(f"{name}-new{index}", mix, baseline, current)
                title = (
                    f"{name} ({laptop} laptop, {a} and {b} worker)"
                    if len(group.rooms) > 1
                    else name
                )
                comparisons.append(
                    (title, references[group.scenario], pool.submit(play, group, room))
                )
        for title, old, new in comparisons:
            compare(title, old.result(), new.result())
