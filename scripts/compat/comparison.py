"""Compares the answers of two versions and lists what a program would notice."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from machines import Json

# An exit code or HTTP status, and the JSON objects that came with it.
Answer = tuple["int | None", list[Json]]
# Events and keys whose presence depends on timing.
BY_CHANCE = re.compile(
    r"^(reading|linking|stalled|answering|output)\b|free_at_ms|\.trouble|\.left_out"
)


def gone(before: Iterable[str], now: Iterable[str]) -> list[str]:
    assert before, "found none in the old version"
    return [f"{name} is gone" for name in sorted(set(before) - set(now))]


def leaves(value: object, path: str = "") -> Iterator[tuple[str, object]]:
    """Every path in a JSON value, with what stands there."""
    yield path, value
    if isinstance(value, dict):
        for key, part in value.items():
            yield from leaves(part, f"{path}.{re.sub(r'-[a-z2-7]{10,}$', '-ID', key)}".lstrip("."))
    elif isinstance(value, list):
        for part in value:
            yield from leaves(part, path + "[]")


def shape(objects: list[Json]) -> dict[str, set[str]]:
    types: dict[str, set[str]] = {}
    for each in objects:
        for path, value in leaves(each, each.get("event", "")):
            kind = "number" if type(value) in (int, float) else type(value).__name__
            # Programs branch on these words, so the word itself must stay.
            is_word = isinstance(value, str) and re.search(
                r"(^|\.)(error|code|state|standing)$", path
            )
            types.setdefault(path, set()).update(
                [] if value is None else [repr(value) if is_word else kind]
            )
    return types


def outline(answer: Answer) -> Json:
    """The part of an answer that is compared. It holds no IDs or secrets, so it can be recorded."""
    code, objects = answer
    return {
        "code": code,
        "events": sorted({each.get("event", "") for each in objects}),
        "types": {path: sorted(kinds) for path, kinds in sorted(shape(objects).items())},
    }


def differences(before: Json, now: Answer | None) -> list[str]:
    """How an answer differs from the outline of an old one, in ways that a program would notice."""
    assert now, "the tour of the new version did not get this far"
    if before["code"] != now[0]:
        return [f"code was {before['code']}, is {now[0]} {json.dumps(now[1][-1:])[:200]}"]
    old = {path: set(kinds) for path, kinds in before["types"].items()}
    # An object that had no event may gain one.
    new = shape(
        [
            each if each.get("event") in before["events"] else {**each, "event": ""}
            for each in now[1]
        ]
    )
    faults = []
    lost: tuple[str, ...] = ()
    for path in sorted(old):
        chance = BY_CHANCE.search(path)
        if chance and (path.split(".")[0] not in new or chance.start()):
            continue
        if path not in new and not path.startswith(lost):
            faults.append(f"{path or 'the output'} is gone")
            lost += (path + ".", path + "[")
        elif old[path] and new.get(path) and not old[path] <= new[path]:
            faults.append(
                f"{path} was {'/'.join(sorted(old[path]))}, is {'/'.join(sorted(new[path]))}"
            )
    return faults


def digests(folder: Path) -> dict[str, str]:
    return {
        str(path.relative_to(folder)): hashlib.sha256(path.read_bytes()).hexdigest()[:12]
        for path in folder.rglob("*")
        if path.is_file()
    }
