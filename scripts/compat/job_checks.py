"""Runs each scenario on each old release and on rooms with the new one, and compares the two."""

from __future__ import annotations

import itertools
import json
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

import scenarios
from job_room import JobRoom, Versions
from machine_fault import machine_fault
from machines import Json, wait_for
from recording import SCRIPTS
from release import Release, Version
from stand_in import FIXTURES, INPUTS, PROGRAMS
from stored_access import rotated_room
from stored_data import STAND_INS, InstalledRoom, stored
from stored_records import QUALITY, STAGES, ProofreadingRoom, records
from stored_study import exported_study
from transcript import Entry, Transcript, entry_changes, type_name
from verdict import FAULTS, fault_text

Scenario = Callable[[JobRoom], None]

SCENARIO_SCRIPTS = "job_room.py", "machines.py", "scenarios.py", "stand_in.py", "transcript.py"
SCENARIO_SOURCES = (
    *(SCRIPTS / name for name in SCENARIO_SCRIPTS),
    *sorted(path for path in PROGRAMS.iterdir() if path.is_file()),
    *(FIXTURES / name for name in INPUTS),
)
# A room is idle about half of the time, so this many fill two cores.
ROOMS_AT_ONCE = 4
PATCH_NOTICE = "[patch_skipped] "


class Group(NamedTuple):
    """`needs` are commands with flags, or files. `rooms` are the versions of laptop, a and b.

    `sources` are further files on which the answers depend. `wrong_in` are the releases whose answers
    were wrong, and so bind nobody.
    """

    scenario: Scenario
    needs: tuple[str, ...]
    rooms: tuple[str, ...] = ("new new new",)
    gpus: int = 1
    room_type: type[JobRoom] = JobRoom
    sources: tuple[Path, ...] = ()
    wrong_in: tuple[str, ...] = ()


class RequeuingRoom(JobRoom):
    """Restarted workers queue their stored jobs again. Until then, those have no position."""

    def upgrade(self) -> None:
        super().upgrade()
        queued = [each.job for each in self._projects if each.name.startswith("queued ")]
        wait_for(
            "the stored jobs to be queued again",
            lambda: all(self.laptop.ask("why", job)["position"] is not None for job in queued),
        )


SPLIT_JOBS = ("track --shards --after", "train --sweep --sequential")
# The slowest come first.
GROUPS = {
    "detached": Group(scenarios.detached, (*SPLIT_JOBS, "logs")),
    "upgraded": Group(
        scenarios.upgraded, SPLIT_JOBS, ("old old old",), gpus=4, room_type=RequeuingRoom
    ),
    "stored": Group(
        stored,
        ("models", "trainer", "top --share", "track --watch"),
        ("old old old",),
        room_type=InstalledRoom,
        sources=(SCRIPTS / "stored_data.py", *sorted(STAND_INS.glob("*.*"))),
    ),
    "records": Group(
        records,
        ("review --swaps",),
        ("old old old",),
        room_type=ProofreadingRoom,
        sources=(SCRIPTS / "stored_records.py", STAGES, QUALITY),
    ),
    "study": Group(
        exported_study,
        ("export --combined",),
        ("old old old",),
        room_type=ProofreadingRoom,
        sources=(SCRIPTS / "stored_study.py", STAGES, QUALITY),
    ),
    # `--output` is that of `room rotate`. Releases before `mod.ts` cannot run a `JobRoom`.
    "rotated": Group(
        rotated_room,
        ("room --output", "mod.ts"),
        ("old old old",),
        sources=(SCRIPTS / "stored_access.py",),
    ),
    "typescript": Group(scenarios.typescript_api, ("mod.ts",)),
    "cancelled": Group(scenarios.cancelled, (*SPLIT_JOBS, "rerun")),
    "followed": Group(scenarios.followed, SPLIT_JOBS),
    "mixed": Group(scenarios.followed, SPLIT_JOBS, ("old new new", "new old old")),
    "python": Group(scenarios.python_api, (*SPLIT_JOBS, "logs", "rerun")),
    "stopped": Group(scenarios.stopped, SPLIT_JOBS),
    "failed": Group(scenarios.failed, (*SPLIT_JOBS, "rerun")),
    "keepers": Group(scenarios.failover, ("track --after",), ("new old new", "new new old")),
    "fault": Group(
        machine_fault, SPLIT_JOBS, sources=(SCRIPTS / "machine_fault.py",), wrong_in=("c3b8740e",)
    ),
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


def reference(group: Group, old: Release) -> Outcome:
    """Returns the scenario's outcome in a room of the old release, and records it if it is new."""
    name = group.scenario.__name__
    recording = old.recording(name, (*SCENARIO_SOURCES, *group.sources))
    if (steps := recording.read()) is not None:
        return Outcome({title: Entry(*entry) for title, entry in steps.items()}, [])
    outcome = play(group, group.room_type(f"{name}-{old.name}", Versions.all(old), old, old))
    if not outcome.faults:
        recording.write(outcome.transcript)
    return outcome


def with_model_streams(entry: Entry) -> Entry:
    """The models of a pair or sweep train at the same time, so each gets a stream as a video does."""

    def in_stream(each: Json) -> Json:
        if each.get("type", each.get("event")) != "model":
            return each
        return {**each, "video": f"{each.get('video', '')} model {each.get('index')}"}

    return Entry(entry.code, list(map(in_stream, entry.objects)))


def with_masked_inodes(entry: Entry) -> Entry:
    """Provenance records have the inode of each input, which differs between two runs."""

    def mask(each: Json) -> Json:
        return {**each, "inode": type_name(each["inode"])} if "inode" in each else each

    return Entry(entry.code, json.loads(json.dumps(entry.objects), object_hook=mask))


def without_patch_notices(value: Any) -> Any:
    """The stand-in lacks most of sleap-nn, so its log says which of our patches were skipped."""
    if isinstance(value, dict):
        return {key: without_patch_notices(part) for key, part in value.items()}
    if not isinstance(value, list):
        return value
    kept = [each for each in value if not (isinstance(each, str) and each.startswith(PATCH_NOTICE))]
    return list(map(without_patch_notices, kept))


def step_changes(old: Entry, new: Entry | None) -> list[str]:
    def comparable(entry: Entry) -> Entry:
        masked = with_masked_inodes(with_model_streams(entry))
        return Entry(masked.code, without_patch_notices(masked.objects))

    return entry_changes(comparable(old), comparable(new) if new else None)


def compare(release: Release, title: str, old: Outcome, new: Outcome) -> None:
    if not release.check(f"{title}: the old release runs the scenario", lambda: old.faults):
        return
    is_whole = release.check(f"{title}: the scenario runs to its end", lambda: new.faults)
    for step, entry in old.transcript.items():
        if is_whole or step in new.transcript:
            release.check(f"{title}: {step}", step_changes, entry, new.transcript.get(step))


def has(release: Release, need: str) -> bool:
    return (release.tree / need).is_file() or release.has(*need.split())


def job_checks(names: list[str], releases: list[Release], current: Version) -> None:
    references: dict[tuple[Scenario, Release], Future[Outcome]] = {}
    # A room without an old machine is the same for all releases, so it is played once.
    plays: dict[tuple[Scenario, Versions], Future[Outcome]] = {}
    comparisons: list[tuple[Release, str, Future[Outcome], Future[Outcome]]] = []
    with ThreadPoolExecutor(ROOMS_AT_ONCE) as pool:
        for name, old in itertools.product(names, releases):
            group, versions = GROUPS[name], {"old": old, "new": current}
            scenario = group.scenario
            if lacking := [need for need in group.needs if not has(old, need)]:
                print(f"skip   {old.name} {name}: the old release has no `{lacking[0]}`")
                continue
            if old.name in group.wrong_in:
                print(f"skip   {old.name} {name}: the old release answers wrongly")
                continue
            if (scenario, old) not in references:
                references[scenario, old] = pool.submit(reference, group, old)
            for machines in group.rooms:
                laptop, a, b = machines.split()
                mix = Versions(versions[laptop], versions[a], versions[b])
                if (scenario, mix) not in plays:
                    room = group.room_type(f"{name}-{len(plays)}", mix, old, current)
                    plays[scenario, mix] = pool.submit(play, group, room)
                title = (
                    f"{name} ({laptop} laptop, {a} and {b} worker)"
                    if len(group.rooms) > 1
                    else name
                )
                comparisons.append((old, title, references[scenario, old], plays[scenario, mix]))
        for old, title, before, now in comparisons:
            compare(old, title, before.result(), now.result())
