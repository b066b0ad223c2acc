"""Marks predictions that lack frames because their job was stopped or has failed.

The mark is a file beside them, for the later stages and the worker, and an entry in their
provenance, which stays with them under any name. `result_files.ts` has the same names.
"""

import json
from pathlib import Path
from typing import Any, TypedDict

PARTIAL_NAME = ".partial-result"
PARTIAL_KEY = "sleap_rtc_partial"


class Partial(TypedDict):
    frames: int
    frames_total: int


def mark_partial(predictions: str, partial: "Partial | None") -> None:
    path = Path(predictions).with_name(PARTIAL_NAME)
    if partial is None:
        path.unlink(missing_ok=True)
    else:
        path.write_text(json.dumps(partial))


def read_partial(predictions: str) -> "Partial | None":
    path = Path(predictions).with_name(PARTIAL_NAME)
    return json.loads(path.read_bytes()) if path.exists() else None


def with_partial(provenance: dict[str, Any], predictions: str) -> dict[str, Any]:
    """Tracking partial predictions again does not complete them."""
    inherited = provenance.get("input_provenance", {}).get(PARTIAL_KEY)
    partial = read_partial(predictions) or inherited
    return {**provenance, PARTIAL_KEY: partial} if partial else provenance
