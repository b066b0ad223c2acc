"""The JSON orders of a task's stages. `stage_order.ts` declares and explains the same fields.

The orders that `warm_client.py` reads stay dictionaries, because it cannot afford to import `typing`.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal, TypedDict


class Reuse(TypedDict):
    role: Literal["model", "results"]


class OptionalStage(TypedDict, total=False):
    loss: str
    warnings: str
    outcomes: str
    scratch: str


class StageOrder(TypedDict, total=False):
    """Omits the fields that only `job-stages` reads."""

    title: str
    announcement: str
    executable: str
    args: list[str]
    reuse: Reuse
    optional: OptionalStage


class Notices(TypedDict):
    rerun: str
    killed: str
    failed: str
    stopped: str


class TaskOrder(TypedDict):
    server: str
    output: str | None
    stages: list[StageOrder]
    notices: Notices


@dataclass(frozen=True)
class ConversionOrder:
    config: str
    converted: str


class ShardOrder(TypedDict):
    index: int
    count: int
    batch_size: int | None


@dataclass(frozen=True)
class PredictionOrder:
    source: str
    models: list[str]
    predictions: str
    records: str
    frames: str | None = None
    shard: ShardOrder | None = None
    merged: list[str] = field(default_factory=list)
    only_saves: bool = False
    releases_gpu: bool = False
    cores: int | None = None
    precision: Literal["fp32", "fp16"] = "fp32"
    digests: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class AccuracyOrder:
    source: str
    predictions: str
    record: str
    scratch: str
    video_index: int | None
    ranges: list[list[int]] | None
    has_tracker: bool


@dataclass(frozen=True)
class RestoreOrder:
    folder: str


@dataclass(frozen=True)
class ExportOrder:
    file_format: str
    source: str
    predictions: str
    names: str
    scratch: str
    warnings: str
    outcomes: str
    reading: Literal["count", "seek"]


@dataclass(frozen=True)
class QualityOrder:
    range: tuple[int, int | None] | None
    source: str
    predictions: str
    names: str
    record: str
    keeps_empty_frames: bool = False
    tracks_labels: bool = False
    may_omit_frames: bool = False
    target_animals: int | None = None
    max_tracks: int | None = None
