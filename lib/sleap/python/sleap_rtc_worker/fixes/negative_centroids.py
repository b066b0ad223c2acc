"""Lets a centroid model learn from the frames that are marked as empty.

sleap-nn's random split for this model keeps only frames with animals, even with
`use_negative_frames`. The empty ones join its training frames, so the validation frames stay the same.
sleap-nn 0.4 keeps them itself.
"""

from collections.abc import Sequence
from typing import Any

from ..stage.arguments import training_sets
from ..upstream.availability import must_fit
from ..upstream.patching import Function, intercept


def keep_negative_frames(args: Sequence[str]) -> None:
    if not (training_sets(args, "use_negative_frames") and must_fit("negative_centroids")):
        return

    @intercept("sleap_nn.training.model_trainer:ModelTrainer._split_centroid_labels")
    def split(plain: Function, trainer: Any, labels: Any, *args: Any, **options: Any) -> Any:
        training, validation = plain(trainer, labels, *args, **options)
        if trainer.config.data_config.use_negative_frames:
            kept = {id(frame) for frame in (*training, *validation)}
            training.extend([frame for frame in labels.negative_frames if id(frame) not in kept])
        return training, validation
