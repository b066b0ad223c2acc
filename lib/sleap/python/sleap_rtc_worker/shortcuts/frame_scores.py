"""Makes sleap-nn's classic tracker score a whole frame at once. It still makes every decision.

sleap-nn scores each pose against each earlier pose in a call of its own, which takes nearly all of
the tracker's time. The same functions give the same bits for whole arrays.
"""

import functools
import gc
from collections.abc import Callable
from typing import Any

from ..stage.program_state import PROCESS
from ..upstream.availability import is_needless, is_on, is_turned_off, turn_off
from ..upstream.patching import Function, intercept

# Add a method only after `frame_scores_slow_test.ts` has passed with it.
COMPARED_METHODS = (
    ("keypoints", "oks"),
    ("keypoints", "euclidean_dist"),
    ("centroids", "euclidean_dist"),
    ("bboxes", "iou"),
)
# The self-test scores so many frames both ways, because NumPy's rounding depends on its build.
TESTED_FRAMES = 8
# Earlier poses whose number of visible points is remembered.
COUNTED_POSES = 4_096
# The options with which an earlier video of this batch has passed the self-test.
PASSED_OPTIONS: list[tuple[object, ...]] = []


def score_pairs(tracker: Any, poses: list[Any], earlier: list[Any]) -> Any:
    """Returns a row for each pose, and a column for each earlier pose."""
    import numpy as np

    score = tracker._scoring_functions[tracker.scoring_method]
    if tracker.scoring_method != "oks":
        return np.array([[score(pose, other) for other in earlier] for pose in poses])
    return score(np.array(poses), np.array(earlier), stddev=tracker.oks_stddev)


def reduce_windows(tracker: Any, windows: Any) -> Any:
    """Reduces the last axis. NumPy's functions that skip NaN are slower, and otherwise equal."""
    import numpy as np

    has_nan = np.isnan(windows).any()
    if tracker.scoring_reduction == "mean":
        return (np.nanmean if has_nan else np.mean)(windows, axis=-1)
    if tracker.scoring_reduction == "max":
        return (np.nanmax if has_nan else np.max)(windows, axis=-1)
    quantile = np.nanquantile if has_nan else np.quantile
    return quantile(windows, tracker.robust_best_instance, axis=-1)


def score_frame(tracker: Any, current: Any, candidates: Any, count: Callable[[Any], int]) -> Any:
    """Returns what `Tracker.get_scores` does. `count` gives a pose's number of visible points."""
    import numpy as np

    poses = [x.feature for x in current] if tracker.is_local_queue else current.features
    tracks = tracker.candidate.current_tracks
    scores = np.full((len(poses), len(tracks)), np.nan)
    earlier: list[Any] = []
    # Padding would change the order of a sum, so only windows of one length are reduced together.
    windows: dict[int, dict[int, range]] = {}
    for column, track in enumerate(tracks if poses else []):
        start = len(earlier)
        for candidate in candidates[track]:
            if count(candidate.src_predicted_instance) > tracker.min_match_points:
                earlier.append(candidate.feature)
        if length := len(earlier) - start:
            windows.setdefault(length, {})[column] = range(start, start + length)
    if earlier:
        pairs = score_pairs(tracker, poses, earlier)
        for group in windows.values():
            # Unlike indexing, `take` keeps each window contiguous, which also decides that order.
            scores[:, list(group)] = reduce_windows(tracker, pairs.take(list(group.values()), 1))
    return scores


def has_compared_options(tracker: Any) -> bool:
    return (
        (tracker.features, tracker.scoring_method) in COMPARED_METHODS
        and tracker.scoring_reduction in ("mean", "max", "robust_quantile")
        and not getattr(tracker, "appearance_weight", 0)
    )


def scoring_options(tracker: Any) -> tuple[object, ...]:
    names = (
        "features",
        "scoring_method",
        "scoring_reduction",
        "robust_best_instance",
        "oks_stddev",
    )
    return (
        type(tracker),
        type(tracker.candidate),
        *(getattr(tracker, name, None) for name in names),
    )


def collect_garbage_rarely() -> None:
    """Saves a tracker a tenth of its time. A prediction must not do this: garbage may hold tensors."""
    gc.set_threshold(50_000)


def score_frames_at_once() -> None:
    """Patches the trackers of this process and of its later forks. The log says how they score."""
    if is_needless("fast_scoring"):
        return
    if not is_on("fast_scoring"):
        is_off = is_turned_off("fast_scoring")
        state = "turned off on this worker" if is_off else "untested with this sleap-nn"
        print(f"Scoring pose by pose: fast scoring is {state}", flush=True)
        return
    import numpy as np
    from sleap_nn.tracking.utils import count_valid_points

    count = functools.lru_cache(COUNTED_POSES)(count_valid_points)
    tested = 0
    # It is undecided during the self-test.
    is_fast: bool | None = None

    def decide(uses_fast: bool, reason: str) -> None:
        nonlocal is_fast
        is_fast = uses_fast
        manner = "whole frames" if uses_fast else "pose by pose"
        print(f"Scoring {manner}: fast scoring {reason}", flush=True)

    def compare(scores: Any, tracker: Any, current: Any, candidates: Any) -> None:
        nonlocal tested
        if not np.array_equal(
            scores, score_frame(tracker, current, candidates, count), equal_nan=True
        ):
            decide(False, "has failed its self-test")
            turn_off("fast_scoring", "its scores differ from sleap-nn's")
        elif np.isfinite(scores).any() and (tested := tested + 1) == TESTED_FRAMES:
            decide(True, "has passed its self-test")
            if PROCESS.is_reused:
                PASSED_OPTIONS.append(scoring_options(tracker))

    @intercept("sleap_nn.tracking.tracker:Tracker.get_scores")
    def get_scores(plain: Function, tracker: Any, current: Any, candidates: Any) -> Any:
        if is_fast is None and not has_compared_options(tracker):
            decide(False, "is untested with these options")
        elif is_fast is None and scoring_options(tracker) in PASSED_OPTIONS:
            decide(True, "has passed its self-test")
        if is_fast:
            return score_frame(tracker, current, candidates, count)
        scores = plain(tracker, current, candidates)
        if is_fast is None:
            compare(scores, tracker, current, candidates)
        return scores
