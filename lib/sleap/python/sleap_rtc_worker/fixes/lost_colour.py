"""Gives a model that takes colour the colour of each picture.

sleap-io keeps only the red channel of a whole video if its first frame is grey or black, and labels
remember that. Here each picture decides for itself, so grey ones stay as small and fast as they were.
"""

import json
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ..poses.arrays import Picture
from ..stage.arguments import training_sets
from ..upstream.availability import fits, must_fit
from ..upstream.patching import Function, intercept, once_per_program
from .general_reads import use_general_reads

# Decoders round the channels of a grey picture differently, by up to so many levels.
ROUNDING_LEVELS = 3
# One in so many rows is examined. Codecs spread a colour further. Lower: grey video is slower.
ROW_STEP = 4
# A saved configuration has only the backbone that it uses.
THREE_CHANNELS = re.compile(rb'\bin_channels"?\s*:\s*3\b')


def has_colour(picture: Picture) -> bool:
    import cv2

    if picture.shape[-1] != 3:
        return False
    if picture.dtype != "uint8":
        return bool((picture[..., 1:] != picture[..., :1]).any())
    # OpenCV's pictures are reversed views, which are slow to copy.
    first, *others = cv2.split(picture[::ROW_STEP, :, :: -1 if picture.strides[-1] < 0 else 1])
    return any(cv2.norm(first, other, cv2.NORM_INF) > ROUNDING_LEVELS for other in others)


def takes_colour(model: Path) -> bool:
    """`model` is a model's folder, or a file in it."""
    folder = model if model.is_dir() else model.parent
    if (path := folder / "training_config.yaml").exists():
        return THREE_CHANNELS.search(path.read_bytes()) is not None
    # SLEAP 1.4 does not record the channels of its network. sleap-nn gives it those that it takes.
    if (path := folder / "training_config.json").exists():
        data = json.loads(path.read_bytes()).get("data", {})
        return not data.get("preprocessing", {}).get("ensure_grayscale")
    return False


class ColourKeeper:
    def __init__(self) -> None:
        self.is_on = False
        # Whether one batch may have both grey and colour pictures.
        self.can_mix = True
        self._starts_grey: dict[object, bool] = {}

    def doubts(self, backend: Any) -> bool:
        """Returns whether only its first frame makes a video grey. Otherwise the user chose that."""
        if not (self.is_on and backend.grayscale):
            return False
        # A package lacks the first frame, and stores colour only if that is what made it grey.
        if getattr(getattr(backend, "inner", backend), "has_embedded_images", False):
            return True
        name = backend.filename[0] if isinstance(backend.filename, list) else backend.filename
        if (key := (name, getattr(backend, "dataset", None))) not in self._starts_grey:
            first = backend.read_test_frame()
            self._starts_grey[key] = bool((first[..., 0] == first[..., -1]).all())
        return self._starts_grey[key]

    def start(self) -> None:
        if not self.is_on and must_fit("lost_colour"):
            use_general_reads()
            intercept("sleap_io.io.video_reading:VideoBackend.get_frame")(self._get_frame)
            self.is_on = True

    def _get_frame(
        self, plain: Function, backend: Any, frame: int, *args: Any, **options: Any
    ) -> Any:
        """sleap-io 0.10 may ask for a smaller picture, but takes one of the full size too."""
        if not (backend.has_frame(frame) and self.doubts(backend)):
            return plain(backend, frame, *args, **options)
        picture = backend._read_frame(frame)
        if has_colour(picture):
            return picture
        return picture[..., [0] if self.can_mix else [0, 0, 0]]


colour_keeper = once_per_program(ColourKeeper)


def keep_colour_for(models: Sequence[str]) -> None:
    """Applies the fix if one of a prediction's models takes colour."""
    if any(takes_colour(Path(model)) for model in models):
        colour_keeper().start()


def keep_colour_in_training(args: Sequence[str]) -> None:
    may_take_colour = training_sets(args, r"ensure_rgb|pre_?trained\w*|base_checkpoint")
    if not (must_fit if may_take_colour else fits)("colour_training"):
        return

    @intercept("sleap_nn.training.model_trainer:ModelTrainer._verify_model_input_channels")
    def verify(plain: Function, trainer: Any) -> None:
        # It sets `ensure_rgb` for weights that were trained in colour.
        plain(trainer)
        if trainer.config.data_config.preprocessing.ensure_rgb:
            colour_keeper().start()
