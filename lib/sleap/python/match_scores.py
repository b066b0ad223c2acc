"""Lets shards do most of the tracker's work, which is to score each pose against each track.

Identities depend on all earlier frames, but a score depends only on a pose and a track's last poses.
Each shard therefore runs a tracker of its own, and saves the scores under a digest of their inputs.
The merge's tracker still makes every decision. It computes any score whose digest it does not find,
as in the first frames of a shard, so its tracks are those of a single run.

Each line of a file is the JSON `[FRAME, {DIGEST: SCORES}]`, with one entry for each track.
"""

import atexit
import hashlib
import json
import os
from collections.abc import Iterator
from typing import Any, TextIO

SCORE_SETTINGS = (
    "scoring_method",
    "scoring_reduction",
    "robust_best_instance",
    "oks_stddev",
    "min_match_points",
)


def score_digests(tracker: Any, current: Any, candidates: Any) -> tuple[int, list[str]]:
    """Returns the frame, and a digest of all that `Tracker.get_scores` reads for each track."""
    if tracker.is_local_queue:
        frame, features = current[0].frame_idx if current else -1, [x.feature for x in current]
    else:
        frame, features = current.frame_idx, current.features
    settings = [len(features), *(getattr(tracker, name) for name in SCORE_SETTINGS)]
    shared = b"".join([repr(settings).encode(), *(feature.tobytes() for feature in features)])
    digests = []
    for track in tracker.candidate.current_tracks:
        digest = hashlib.blake2b(shared, digest_size=16)
        for earlier in candidates[track]:
            points = earlier.src_predicted_instance.points
            for values in (earlier.feature, points["xy"], points["visible"]):
                digest.update(values.tobytes())
        digests.append(digest.hexdigest())
    return int(frame), digests


def record_scores(file: TextIO) -> None:
    """Makes the trackers of this process write their scores."""
    from sleap_nn.tracking.tracker import Tracker

    plain_scores = Tracker.get_scores

    def get_scores(tracker: Any, current: Any, candidates: Any) -> Any:
        scores = plain_scores(tracker, current, candidates)
        if scores.size > 0:
            frame, digests = score_digests(tracker, current, candidates)
            print(json.dumps([frame, dict(zip(digests, scores.T.tolist()))]), file=file)
        return scores

    Tracker.get_scores = get_scores


def read_scores(paths: list[str]) -> Iterator[Any]:
    for path in paths:
        with open(path, encoding="utf-8") as file:
            # A shard whose tracker was killed may leave half a line.
            yield from (json.loads(line) for line in file if line.endswith("\n"))


def reuse_scores(paths: list[str]) -> None:
    """Makes one tracker in each later fork use the scores in these files, as far as they exist."""
    from sleap_nn.tracking.tracker import Tracker

    paths = [path for path in paths if os.path.exists(path)]
    if not paths:
        return
    plain_scores, lines = Tracker.get_scores, read_scores(paths)
    saved: dict[str, list[float]] = {}
    saved_frame, reused, total = -1, 0, 0

    def get_scores(tracker: Any, current: Any, candidates: Any) -> Any:
        nonlocal saved, saved_frame, reused, total
        frame, digests = score_digests(tracker, current, candidates)
        while saved_frame < frame:
            saved_frame, saved = next(lines, (frame, {}))
        tracks = zip(tracker.candidate.current_tracks, digests)
        # A track without candidates costs nothing to score.
        rest: dict[int, list[Any]] = {
            track: [] if digest in saved else candidates[track] for track, digest in tracks
        }
        scores = plain_scores(tracker, current, rest)
        for column, digest in enumerate(digests):
            if digest in saved:
                scores[:, column] = saved[digest]
                reused += len(scores)
        total += scores.size
        return scores

    def report() -> None:
        if total > 0:
            print(f"The shards had computed {reused} of the tracker's {total} scores", flush=True)

    Tracker.get_scores = get_scores
    atexit.register(report)
