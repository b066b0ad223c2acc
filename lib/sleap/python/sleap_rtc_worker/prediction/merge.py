"""Reads what the shards of a video have left, so that a prediction can continue from their records."""

from __future__ import annotations

import itertools
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..fixes.exact_frames import note_on_frames
from ..stage.job_warnings import warn_beside, warnings_in
from ..stage.progress import Progress
from ..stage.stage_order import PredictionOrder
from .shard import DESCRIPTION_NAME, Description

# What may differ between shards, and is listed for each.
OWN_ENTRIES = ("device", "network", "inference_runtime_seconds")
# These name the batch size.
NETWORK_ENTRIES = ("inference_config", "network")


def doubt_about(one: Description, other: Description) -> str | None:
    """Returns why a shard may not continue the one before it."""
    if one["length"] != other["length"]:
        return "two workers count the video's frames differently"
    if "predicted" in one:
        return None
    if not one["next"] or not other["first"]:
        return f"frame {other['start']}, where two shards join, does not decode"
    if one["stop"] != other["start"]:
        return "two workers divide the video differently"
    if one["next"] != other["first"]:
        return f"two workers decode frame {other['start']} differently"
    return None


class Merge:
    """Takes the shards from the first, for as long as they join. Without shards, it is empty."""

    def __init__(self, order: PredictionOrder) -> None:
        folders = list(map(Path, order.merged))
        all_shards = [json.loads((folder / DESCRIPTION_NAME).read_bytes()) for folder in folders]
        self.is_stopped = any("predicted" in shard for shard in all_shards)
        self.shards: list[Description] = []
        self._records: list[Path] = []
        for folder, shard in zip(folders, all_shards):
            if shard["start"] == shard["stop"]:
                continue
            if self.shards and (doubt := doubt_about(self.shards[-1], shard)):
                note_on_frames(f"The shards from frame {shard['start']} on are not used: {doubt}.")
                break
            self.shards.append(shard)
            self._records.append(folder / Path(order.records).name)
        for line in dict.fromkeys(line for folder in folders for line in warnings_in(folder)):
            warn_beside(order.predictions, line)
            print(line, file=sys.stderr)

    @property
    def lost(self) -> set[int]:
        ranges = (one for shard in self.shards for one in shard.get("damaged", []))
        return {frame for first, last in ranges for frame in range(first, last + 1)}

    def record_files(self) -> Iterator[Path]:
        """Reports the progress of reading them. A shard that has failed at once has none."""
        sizes = [shard.get("predicted", shard["stop"] - shard["start"]) for shard in self.shards]
        progress = Progress("merging", sum(sizes))
        for done, path in zip(itertools.accumulate(sizes), self._records):
            if path.exists():
                yield path
            progress.report(done)

    def repeat_notes(self, own: list[str]) -> None:
        for note in dict.fromkeys(note for shard in self.shards for note in shard.get("notes", [])):
            if note not in own:
                note_on_frames(note)

    def describe(self, own: dict[str, Any]) -> dict[str, Any]:
        """Adds the provenance that all shards have in common, and a list of what differs."""
        records = [shard.get("provenance", {}) for shard in self.shards]
        if not records:
            return own
        for device in sorted({record["device"] for record in records if "device" in record}):
            print("Shards were predicted on", device, flush=True)
        common = {k: v for k, v in records[0].items() if all(x.get(k) == v for x in records)}
        listed = [
            {"frames": [shard["start"], shard["stop"] - 1]}
            | {key: record[key] for key in OWN_ENTRIES if key in record}
            for shard, record in zip(self.shards, records)
        ]
        if len({str(record.get("network")) for record in records}) > 1:
            own = {key: value for key, value in own.items() if key not in NETWORK_ENTRIES}
        return {**own, **common, "shards": listed}
