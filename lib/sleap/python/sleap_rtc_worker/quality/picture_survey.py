"""Looks at the frames while they are predicted, so that the quality check need not decode them again.

A jump to a frame decodes up to hundreds of others. A survey therefore has the check's evenly spaced
samples, the ranges of frames that are clearly not blank (_shown_), and the ranges of those that are
clearly not frozen either (_ordinary_).
"""

import bisect
import copy
import json
import os
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, TypedDict

import numpy as np

from ..poses.arrays import Integers, Mask, Picture
from ..stage.survey_file import SURVEY_NAME, drop_survey
from .picture_sample import (
    FLAT_LEVELS,
    FROZEN_CHANGE,
    Sample,
    decode_sample,
    encode_sample,
    even_positions,
    gray_of,
    take_sample,
)

if TYPE_CHECKING:
    from typing import NotRequired

# The side of the sparse copy of each frame. Higher: the prediction is slower.
GLANCE_PX = 256
# Covers at least as much of the picture as a pixel of a sample's thumbnail.
GLANCE_BLUR_PX = 9
# A moving animal changes some pixel by more gray levels, however small it is. Lower: an encoder that
# still refines a frozen picture passes for movement.
MOVING_LEVELS = 32


class SurveyRecord(TypedDict):
    """A survey as JSON, by frame number. A range excludes its end."""

    samples: dict[int, dict[str, Any]]
    shown: list[list[int]]
    ordinary: list[list[int]]
    # The frames that were left out. These ranges include their end.
    damaged: "NotRequired[list[list[int]]]"


EMPTY_SURVEY: SurveyRecord = {"samples": {}, "shown": [], "ordinary": []}


class Survey(NamedTuple):
    """Describes the predicted frames by their position. Both masks are false for a frame in doubt."""

    samples: dict[int, Sample]
    shown: Mask
    ordinary: Mask


def glance_at(image: Picture) -> Any:
    import cv2

    size = [min(GLANCE_PX, side) for side in image.shape[1::-1]]
    is_reversed = image.strides[-1] < 0
    few = cv2.resize(
        image[..., ::-1] if is_reversed else image, size, interpolation=cv2.INTER_NEAREST
    )
    return gray_of(few[..., ::-1] if is_reversed else few)


def judge_glance(glance: Picture, following: Any) -> dict[Literal["shown", "ordinary"], bool]:
    """Has wide margins, because a frame in doubt only costs the time to sample it."""
    import cv2

    change = cv2.norm(glance, following, cv2.NORM_L1) / glance.size
    # A recorder writes the time on a blank or frozen picture too.
    middle = slice(len(glance) // 6, len(glance) - len(glance) // 6)
    darkest, brightest, *_ = cv2.minMaxLoc(cv2.blur(glance[middle], (GLANCE_BLUR_PX,) * 2))
    # Noise must not pass for features.
    is_shown = brightest - darkest > 2 * (FLAT_LEVELS + change)
    is_changing = (
        change > 2 * FROZEN_CHANGE
        or cv2.norm(glance[middle], following[middle], cv2.NORM_INF) > MOVING_LEVELS
    )
    return {"shown": is_shown, "ordinary": is_shown and is_changing}


class Surveyor:
    def __init__(self, frames: Sequence[int]) -> None:
        """`frames` are those of the whole prediction, of which a shard sees a part."""
        self._frames, self._sampled = frames, set(even_positions(len(frames)))
        # The position, image and glance of the frame before.
        self._last: tuple[int, Any, Any] = (-2, None, None)
        self.survey = copy.deepcopy(EMPTY_SURVEY)

    def branch(self) -> "Surveyor":
        """Returns an empty one for another thread. `add` takes its survey."""
        return Surveyor(self._frames)

    def add(self, branch: "Surveyor") -> None:
        self.survey["samples"] |= branch.survey["samples"]
        self.survey["shown"] += branch.survey["shown"]
        self.survey["ordinary"] += branch.survey["ordinary"]

    def see(self, frame: int, image: Picture) -> None:
        at = bisect.bisect_left(self._frames, frame)
        if at == len(self._frames) or self._frames[at] != frame:
            return
        before, earlier, earlier_glance = self._last
        self._last = (at, image, glance := glance_at(image))
        if at == len(self._frames) - 1:
            self._sample(at, gray_of(image), None)
        if before != at - 1 or earlier.shape != image.shape:
            return
        if before in self._sampled:
            self._sample(before, gray_of(earlier), gray_of(image))
        for kind, applies in judge_glance(earlier_glance, glance).items():
            if not applies:
                continue
            ranges, start = self.survey[kind], self._frames[before]
            if not ranges or ranges[-1][1] != start:
                ranges.append([start, start])
            # The last frame has no next one to differ from.
            ranges[-1][1] = frame + (at == len(self._frames) - 1)

    def _sample(self, at: int, image: Picture, following: Any) -> None:
        self.survey["samples"][self._frames[at]] = encode_sample(take_sample(image, following))


def save_surveys(surveys: list[SurveyRecord], video: str, predictions: str) -> None:
    folder = os.path.dirname(predictions)
    try:
        with open(os.path.join(folder, SURVEY_NAME), "w", encoding="utf-8") as file:
            json.dump({os.path.realpath(video): surveys}, file)
    except OSError as error:
        # A full disk must not cost the predictions.
        if not drop_survey(error, folder):
            print(f"Cannot save the survey of the pictures: {error}", flush=True)


def read_surveys(video: str, predictions: str) -> list[Any]:
    if not os.path.exists(path := os.path.join(os.path.dirname(predictions), SURVEY_NAME)):
        return []
    with open(path, encoding="utf-8") as file:
        return list(json.load(file).get(os.path.realpath(video), []))


def join_surveys(surveys: list[Any], frames: Integers) -> Survey:
    """Joins those of all shards. The result is empty if there is none."""
    joined = Survey({}, *np.zeros((2, len(frames)), bool))
    for survey in surveys:
        for start, stop in np.searchsorted(frames, survey["ordinary"]):
            joined.ordinary[start:stop] = True
        # A shard of an earlier release lists only the ordinary frames.
        for start, stop in np.searchsorted(frames, survey.get("shown", survey["ordinary"])):
            joined.shown[start:stop] = True
        for frame, sample in survey["samples"].items():
            for at in np.flatnonzero(frames == int(frame)).tolist():
                joined.samples[at] = decode_sample(sample)
    return joined
