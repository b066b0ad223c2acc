"""Compares what two runs of a scenario have printed and saved, value by value.

The new run may add keys and event types. IDs, times and message texts are compared by type only.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from machines import Json


class Entry(NamedTuple):
    """One command's exit code and JSON objects, or other facts without an exit code."""

    code: int | None
    objects: list[Json]


Transcript = dict[str, Entry]

VARYING_TEXT = (
    (r"\b[ab]-[a-z2-7]{20}\b", "<worker>"),
    (r"job-[a-z2-7]{12}", "<another job>"),
    (r"run(\d+)[a-z2-7]{6}\b", r"run\1"),
    (r"\d{6}_\d{6}", "<time>"),
    (r"\d{14}-\d+\.log", "<name>.log"),
)
VARYING_KEY = re.compile(
    r"\w+_ms|submitted_at|modified|pid|available|replicated|sleap_rtc_version|worker_name"
    r"|owner|position|waiting|tasks_ahead|message|reason|failure"
)
# Keys whose value, and whether it is null, depends on timing.
TIMED_KEYS = {"free_at_ms", "turn_at"}
# Events that repeat a varying number of times, and their keys that vary. The last one is compared.
PROGRESS = {
    "worker_chosen": (),
    "linked": ("rtc", "path"),
    "leased": (),
    "uploaded": ("bytes", "bytes_max", "bytes_had"),
    "handed_over": (),
    "waiting": ("workers",),
    "shards": ("done", "running"),
    "downloaded": ("bytes",),
}
# Progress events that have no fixed place among the others.
UNORDERED = {"linked", "uploaded", "waiting", "shards"}
# Events that appear only if something is slow.
OCCASIONAL = {"reading", "linking", "stalled", "answering", "worker_lost", "gathered", "paused"}
WORKER_KEYS = "worker_name", "gpu_model", "gpu_memory_mb", "sleap_nn_version"


def type_name(value: object) -> str | None:
    if value is None:
        return None
    return "<number>" if type(value) in (int, float) else f"<{type(value).__name__}>"


def masked(value: object) -> object:
    """Replaces the values that differ between two runs of one version."""
    if isinstance(value, list):
        return list(map(masked, value))
    if not isinstance(value, dict):
        return value
    if "metadata" in value:
        # The tour compares all keys of a worker.
        properties = value["metadata"].get("properties", {})
        value = {
            "peer_id": value.get("peer_id"),
            **{key: properties.get(key) for key in WORKER_KEYS},
        }
    varying = set(PROGRESS.get(event_of(value), ()))
    if str(value.get("path")).endswith("sweep.csv"):
        varying |= {"bytes", "sha256"}
    if value.get("state") in ("running", "cancelled") or value.get("downloaded") is False:
        varying.add("epochs")  # As many as the laptop had heard of when it stopped listening.
    if "free_at_ms" in value:
        varying.add("name")
    if event_of(value) == "output" and not is_from_trainer(value):
        varying.add("text")

    def mask(key: str, part: object) -> object:
        # A job of several tasks names a worker only if they all happen to run there.
        if key in TIMED_KEYS or (key == "worker" and value.get("tasks")):
            return "<any>"
        # Workers release a job some time after its download.
        if key in ("keepers", "expires_at_ms") and value.get("downloaded"):
            return "<any>"
        if key == "keepers" and isinstance(part, list):
            return part[:1]  # The second keeper follows in its own time.
        return type_name(part) if key in varying or VARYING_KEY.fullmatch(key) else masked(part)

    return {key: mask(key, part) for key, part in value.items()}


def normalize(entry: Entry, names: dict[str, str]) -> Entry:
    """Replaces each text in `names`, and everything else that varies."""
    text = json.dumps(list(map(masked, entry.objects)))
    for found, name in names.items():
        text = text.replace(found, name)
    for pattern, name in VARYING_TEXT:
        text = re.sub(pattern, name, text)
    return Entry(entry.code, json.loads(text))


def value_changes(path: str, old: object, new: object) -> Iterator[str]:
    if isinstance(old, dict) and isinstance(new, dict):
        for key, part in old.items():
            if key in new:
                yield from value_changes(f"{path}.{key}", part, new[key])
            else:
                added = sorted(set(new) - set(old))
                hint = f" (new keys: {', '.join(added)})" if added else ""
                yield f"{path}.{key} is gone{hint}; it was {json.dumps(part)[:200]}"
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, (one, other) in enumerate(zip(old, new)):
            yield from value_changes(f"{path}[{index}]", one, other)
    elif old != new or type_name(old) != type_name(new):
        yield f"{path} was {json.dumps(old)}, is {json.dumps(new)}"


def is_from_trainer(line: Json) -> bool:
    """Other lines of a log are message texts, which may change."""
    return "text" not in line or line["text"].startswith("stand-in:")


def streams(objects: list[Json]) -> dict[str, list[Json]]:
    """Separates the events of each video, since the videos of a batch run at the same time."""
    found: dict[str, list[Json]] = {}
    for each in objects:
        is_log = each.get("event") == "output"
        if each.get("event") in OCCASIONAL or (is_log and not is_from_trainer(each)):
            continue
        # The two output streams and the training log are read independently.
        name = f"{each.get('video', '')} {each.get('stream', '') if is_log else ''}".strip()
        found.setdefault(name, []).append(each)
    return found


def event_of(each: Json) -> str:
    return str(each.get("event", "answer"))


def order_of(events: list[Json], types: set[str]) -> list[str]:
    """Lists the events of those types, and a progress event only where it first appears."""
    order: list[str] = []
    for name in map(event_of, events):
        if name in types - UNORDERED and not (name in PROGRESS and name in order):
            order.append(name)
    return order


def stream_changes(old: list[Json], new: list[Json]) -> Iterator[str]:
    types = set(map(event_of, old))
    before, now = order_of(old, types), order_of(new, types)
    if before != now:
        yield f"the events were [{' '.join(before)}], are [{' '.join(now)}]"
    for name in sorted(types):
        ones, others = ([each for each in side if event_of(each) == name] for side in (old, new))
        if name in PROGRESS:
            ones, others = ones[-1:], others[-1:]
        if not others and name in UNORDERED - {"waiting"}:
            yield f"the event {name} is gone"
        for index, (one, other) in enumerate(zip(ones, others)):
            yield from value_changes(f"{name}[{index}]" if len(ones) > 1 else name, one, other)


def entry_changes(old: Entry, new: Entry | None) -> list[str]:
    """Lists the differences that a program would notice."""
    if new is None:
        return ["the scenario did not get this far"]
    faults = []
    if old.code != new.code:
        faults.append(f"the exit code was {old.code}, is {new.code}")
    last, last_now = (event_of((each.objects or [{}])[-1]) for each in (old, new))
    if last in ("done", "error", "detached") and last != last_now:
        faults.append(f"the last line was {last}, is {last_now}")
    now = streams(new.objects)
    for name, events in streams(old.objects).items():
        changes = stream_changes(events, now.get(name, []))
        faults += [f"{name}: {change}" if name else change for change in changes]
    return faults
