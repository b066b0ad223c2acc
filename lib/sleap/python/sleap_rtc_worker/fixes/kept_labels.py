"""Keeps sleap-nn from removing a user's labels when it tracks existing predictions.

A tracker drops the poses that get no track, such as those beyond `--max_tracks`. Versions before
0.3.1 also filter the labels, between loading and tracking them.
"""

import importlib
import os
from collections.abc import Iterable
from importlib.util import find_spec
from typing import Any

from ..stage.program_state import patch

# Beside the predictions. `result_files.ts` has the same name.
WARNINGS_NAME = "sleap-rtc-warnings.txt"

Labelled = dict[tuple[int, int], list[Any]]


def labels_in(frames: Iterable[Any]) -> Labelled:
    return {(id(x.video), x.frame_idx): x.user_instances for x in frames if x.has_user_instances}


def restore(frames: Iterable[Any], labelled: Labelled) -> list[tuple[int, Any]]:
    """Returns the labels that were missing, with their frame numbers."""
    restored = []
    for frame in frames:
        kept = set(map(id, frame.instances))
        for pose in labelled.get((id(frame.video), frame.frame_idx), ()):
            if id(pose) not in kept:
                frame.instances = [*frame.instances, pose]
                restored.append((frame.frame_idx, pose))
    return restored


def restore_untracked(frames: Iterable[Any], labelled: Labelled, output: str) -> None:
    restored = restore(frames, labelled)
    if not restored:
        return
    for _, pose in restored:
        pose.track = None
    with open(os.path.join(os.path.dirname(output), WARNINGS_NAME), "a", encoding="utf-8") as file:
        file.write(
            f"The tracker gave no track to {len(restored)} of your labels, first in frame "
            f"{restored[0][0]}. They are kept without a track.\n"
        )


def keep_in_predict(output: str) -> None:
    from sleap_nn.inference import predictor

    plain = predictor.apply_tracking

    def apply_tracking(labels: Any, *args: Any, **options: Any) -> Any:
        labelled = labels_in(labels.labeled_frames)
        tracked = plain(labels, *args, **options)
        restore_untracked(tracked.labeled_frames, labelled, output)
        return tracked

    patch(predictor, apply_tracking=apply_tracking)


def keep_in_track(output: str) -> None:
    import sleap_io as sio

    # Version 0.3.0 has renamed the module.
    name = "sleap_nn.legacy_predict" if find_spec("sleap_nn.legacy_predict") else "sleap_nn.predict"
    command = importlib.import_module(name)
    plain_load, plain_track = sio.load_slp, command.run_tracker
    loaded: list[Any] = []
    labelled: Labelled = {}

    def load(*args: Any, **options: Any) -> Any:
        labels = plain_load(*args, **options)
        loaded.extend(labels.user_labeled_frames)
        labelled.update(labels_in(labels.labeled_frames))
        return labels

    def track(*args: Any, **options: Any) -> Any:
        restore(loaded, labelled)
        tracked = plain_track(*args, **options)
        restore_untracked(tracked, labelled, output)
        return tracked

    sio.load_slp = load
    vars(command).update(run_tracker=track)


def keep_labels(command: str, output: str) -> None:
    """`command` is sleap-nn's `predict` or `track`, and `output` the file that it writes."""
    try:
        (keep_in_track if command == "track" else keep_in_predict)(output)
    except (ImportError, AttributeError):
        print("[patch_skipped] This sleap-nn may drop labels that get no track", flush=True)
