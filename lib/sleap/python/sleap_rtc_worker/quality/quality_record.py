"""The record of a quality measurement. `quality_record.ts` explains its fields."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypedDict

if TYPE_CHECKING:
    from typing import NotRequired


class Stretches(TypedDict):
    frames: int
    ranges: list[list[int]]


class PeakedStretches(Stretches):
    peak: int


class AnimalCount(PeakedStretches):
    animals: int
    peak_at_most: int
    peak_at_least: int


class Jumps(PeakedStretches):
    steps: int


class TrackBreaks(Stretches):
    covered: float
    least_covered: float


class Dropped(TypedDict):
    detections: int
    detected_counts: list[AnimalCount]


class NamedTrack(TypedDict):
    index: int
    name: str


class SwapPlace(TypedDict):
    kind: str
    range: list[int]
    frame: int
    tracks: list[NamedTrack]
    rank: int
    likely: NotRequired[list[int]]


class PossibleSwaps(TypedDict):
    count: int
    frames: int
    places: list[SwapPlace]
    likely: NotRequired[PeakedStretches]


class PictureMeasures(TypedDict):
    width: int
    height: int
    brightness: float
    sharpness: float
    blank: Stretches
    frozen: Stretches


class CoverageMeasures(TypedDict):
    frames_expected: int
    frames_read: int
    stop: int
    is_file_cut: bool
    damaged: Stretches


class AnimalMeasures(TypedDict):
    animals_per_frame: int
    animal_counts: list[AnimalCount]
    missing_points: float | None
    score_mean: float | None
    score_p5: float | None
    low_scores: PeakedStretches
    body_px: float | None


class TrackMeasures(TypedDict):
    tracks: int
    jumps: Jumps | None
    track_breaks: TrackBreaks | None
    dropped: Dropped | None
    possible_swaps: PossibleSwaps | None


class VideoMeasures(CoverageMeasures, AnimalMeasures, TrackMeasures):
    picture: PictureMeasures | None
    counts_all_animals: bool
    counts_every_frame: bool
    max_tracks: int | None
    target_animals: int | None


class VideoRecord(VideoMeasures):
    name: str
    index: int
