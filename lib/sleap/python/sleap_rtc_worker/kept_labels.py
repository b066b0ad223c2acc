"""Keeps the overlap filter of `sleap-nn track` from removing a user's labels.

Versions before 0.3.1 filter existing predictions themselves, between loading and tracking them.
"""

import importlib
from importlib.util import find_spec
from typing import Any


def keep_labels() -> None:
    import sleap_io as sio

    # Version 0.3.0 has renamed the module.
    name = "sleap_nn.legacy_predict" if find_spec("sleap_nn.legacy_predict") else "sleap_nn.predict"
    command = importlib.import_module(name)
    plain_load, plain_track = sio.load_slp, command.run_tracker
    labelled: list[tuple[Any, list[Any]]] = []

    def load(*args: Any, **options: Any) -> Any:
        labels = plain_load(*args, **options)
        labelled.extend((frame, frame.user_instances) for frame in labels.user_labeled_frames)
        return labels

    def track(*args: Any, **options: Any) -> Any:
        for frame, poses in labelled:
            kept = set(map(id, frame.instances))
            frame.instances = [*frame.instances, *(x for x in poses if id(x) not in kept)]
        return plain_track(*args, **options)

    sio.load_slp = load
    vars(command).update(run_tracker=track)
