"""Has sleap-nn read and check the options of a prediction, so that its defaults apply."""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import click
import yaml
from sleap_nn import cli, redirect_logs_to_stderr

from ..fixes.exact_frames import LAST_FRAME
from ..fixes.lost_colour import keep_colour_for
from ..stage.stage_order import PredictionOrder

Report = Callable[[int, int], None]
SELECTIONS = ("only_labeled_frames", "only_suggested_frames", "only_predicted_frames")


def read_frames(path: str) -> Sequence[int]:
    """Reads ascending ranges, such as `0-99,150`."""
    ends = [part.split("-") for part in Path(path).read_text("ascii").split(",")]
    ranges = [range(int(one[0]), int(one[-1]) + 1) for one in ends]
    return ranges[0] if len(ranges) == 1 else [frame for one in ranges for frame in one]


def heads_of(model: str) -> dict[str, Any]:
    """sleap-nn's own reader would take a tenth of a short video's time."""
    path = Path(model, "training_config.yaml")
    config = yaml.load(path.read_bytes(), yaml.CSafeLoader) if path.exists() else {}
    heads = config.get("model_config", {}).get("head_configs", {})
    return {name: head for name, head in heads.items() if head is not None}


def default_refinement(heads: dict[str, Any], usual: str) -> str:
    """Returns the method that places a point between pixels. It must not depend on the worker.

    sleap-nn 0.4 has a new default for the second model of a pair. A model gets that only if earlier
    releases cannot run it, which a key that 0.4 adds to those heads shows.
    """
    is_new = any("probpose_head" in (head.get("confmaps") or ()) for head in heads.values())
    return usual if is_new else "integral"


class Settings:
    """An order, and the value of each of sleap-nn's options by its name."""

    def __init__(self, order: PredictionOrder, options: Sequence[str]) -> None:
        self.order, self.options = order, options
        self.frames = None if order.frames is None else read_frames(order.frames)
        self.is_of_labels = order.source.endswith(".slp")
        self._heads = {name: x for model in order.models for name, x in heads_of(model).items()}
        self.has_embedding_model = "embedding" in self._heads
        try:
            self._parse()
        except click.ClickException as error:
            print(f"Error: {error.format_message()}", file=sys.stderr)
            sys.exit(error.exit_code)
        if self["gui"]:
            redirect_logs_to_stderr()

    def __getitem__(self, name: str) -> Any:
        return self.values[name]

    @property
    def follows_labels(self) -> bool:
        """Whether the frames must be the pictures that SLEAP shows for them.

        SLEAP's window seeks as sleap-io does, so labels were drawn on those pictures, and predictions
        that the window asks for are drawn on them.
        """
        frames = self.frames
        is_from_start = frames is None or (isinstance(frames, range) and frames[0] == 0)
        is_selected = self["video_index"] is None or any(self[name] for name in SELECTIONS)
        return self.is_of_labels and (is_selected or (self["gui"] and not is_from_start))

    @property
    def saves_pictures(self) -> bool:
        return bool(self["embed"].lower() != "false")

    @property
    def wanted(self) -> Sequence[int]:
        """The requested frames of a video whose length is not known yet."""
        return self.frames or range(LAST_FRAME + 1)

    def keep_colour(self) -> None:
        if not self["ensure_grayscale"]:
            keep_colour_for(self.order.models)

    def log(self, line: str) -> None:
        """Prints where sleap-nn logs."""
        print(line, file=sys.stderr if self["gui"] else sys.stdout, flush=True)

    def window_progress(self) -> Report:
        """Prints the lines that SLEAP's window reads, if it has asked for them."""
        return cli._gui_progress_callback() if self["gui"] else lambda _done, _total: None

    def _parse(self) -> None:
        order = self.order
        words = ["--data_path", order.source, *self.options]
        with cli.predict.make_context("predict", words) as context:
            self.values = {name: x for name, x in context.params.items() if name != "data_path"}
            cli._check_tracker_flags(self.values)
            sources = {name: context.get_parameter_source(name) for name in self.values}
        self.given = {name for name, source in sources.items() if source.name == "COMMANDLINE"}
        if (name := "integral_refinement") not in self.given:
            self.values[name] = default_refinement(self._heads, self[name])
        # Whether the appearance vectors of the input are saved. By default they are if it has some.
        is_given = "save_embeddings" in self.given
        self.keeps_vectors = self["save_embeddings"] != "none" if is_given else None
        self.tracker: Any = None
        if self["tracking"] and not self.has_embedding_model and not order.only_saves:
            self.tracker = cli._build_tracker_config(self.values)
            cli._validate_tracker_config_early(
                self.tracker,
                data_path=order.source,
                model_paths=order.models,
                check_appearance=False,
            )
