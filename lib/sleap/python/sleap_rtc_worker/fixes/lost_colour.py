"""Warns if a colour model has got only the red channel of a colour video.

sleap-io reads a whole video as grey if its first frame is. The points stay those of sleap-nn.
"""

import json
from collections.abc import Sequence
from pathlib import Path

from ..poses.arrays import Picture
from ..stage.arguments import value_of
from ..stage.job_warnings import warn_beside
from .exact_frames import ExactVideo

WARNING = (
    "The colour model got only the red channel of this colour video, because its first frame is "
    "black or grey. Add the video to a SLEAP project as RGB and track that project, or cut off the "
    "frames without colour."
)
# One in so many frames is examined. Lower: the prediction is slower.
FRAME_STEP = 8
# The rows and columns that are examined. Lower: a small coloured mark is missed.
PIXEL_LINES = 256
# The channels of a grey scene differ by less, despite the codec.
COLOUR_LEVELS = 24


def has_colour(picture: Picture) -> bool:
    step = -(-max(picture.shape) // PIXEL_LINES)
    red, *others = picture[::step, ::step].transpose(2, 0, 1).astype("int16", order="C")
    return any(abs(red - other).max() > COLOUR_LEVELS for other in others)


def takes_colour(model: Path) -> bool:
    """`model` is a model's folder, or a file in it."""
    import yaml

    folder = model if model.is_dir() else model.parent
    if (path := folder / "training_config.yaml").exists():
        backbones = yaml.safe_load(path.read_bytes())["model_config"]["backbone_config"]
        return any(one and one.get("in_channels") == 3 for one in backbones.values())
    # SLEAP 1.4 does not record the channels of its network.
    if (path := folder / "training_config.json").exists():
        return bool(json.loads(path.read_bytes())["data"]["preprocessing"].get("ensure_rgb"))
    return False


class ColourWatch:
    def __init__(self, video: ExactVideo) -> None:
        self._video = video
        self._seen = 0
        self._is_lost = False
        video.on_read_as_grey = self._see

    def _see(self, picture: Picture) -> None:
        self._seen += 1
        if not self._is_lost and (self._seen < FRAME_STEP or self._seen % FRAME_STEP == 0):
            self._is_lost = has_colour(picture)

    def warn(self, args: Sequence[str]) -> None:
        """Call it after the prediction with these arguments."""
        # If the first frame has colour, the user has chosen grey in the labels.
        if not self._is_lost or "--ensure_grayscale" in args or has_colour(self._video.read(0)):
            return
        models = [Path(path) for option, path in zip(args, args[1:]) if option == "--model_paths"]
        if any(map(takes_colour, models)):
            warn_beside(value_of(args, "-o") or "", WARNING)
