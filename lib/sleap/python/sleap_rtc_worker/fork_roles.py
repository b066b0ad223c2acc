"""Decides which programs of a batch may run in a fork that has run others."""

import enum
import re
import sys
from collections.abc import Sequence

from .trainer_release import is_release_among

# Add a version, a model or an option only after `kept_model_slow_test.ts` has passed with it.
COMPARED_VERSIONS = ("0.3.5",)
COMPARED_MODELS = (
    "single_instance",
    "centroid",
    "centered_instance",
    "bottomup",
    "multi_class_bottomup",
)
COMPARED_BACKBONES = ("unet",)
COMPARED_OPTIONS = (
    "--batch_size",
    "--candidates_method",
    "--data_path",
    "--device",
    "--features",
    "--filter_overlapping",
    "--filter_overlapping_method",
    "--filter_overlapping_threshold",
    "--frames",
    "--link_tracklets",
    "--max_instances",
    "--max_tracks",
    "--min_match_points",
    "--min_new_track_points",
    "--model_paths",
    "--no_empty_frames",
    "--peak_threshold",
    "--post_connect_single_breaks",
    "--robust_best_instance",
    "--scoring_method",
    "--scoring_reduction",
    "--track_matching_method",
    "--tracker",
    "--tracking",
    "--tracking_clean_instance_count",
    "--tracking_clean_iou_threshold",
    "--tracking_pre_cull_iou_threshold",
    "--tracking_pre_cull_to_target",
    "--tracking_target_instance_count",
    "--tracking_window_size",
    "--use_flow",
    "--video_index",
)
PREDICTING_PROGRAMS = ("prediction_entry", "tracking_entry", "spooled_prediction")
RESULT_PROGRAMS = ("measure_quality", "export_predictions")


class Role(enum.Enum):
    # Keeps the model and CUDA. A server has at most one.
    MODEL = enum.auto()
    # Measures and exports predictions, without a GPU.
    RESULTS = enum.auto()
    # Tracks one long video, which the MODEL fork predicts.
    TRACKER = enum.auto()
    # Runs any one program, which may use the GPU.
    SINGLE = enum.auto()

    @property
    def is_reused(self) -> bool:
        return self in (Role.MODEL, Role.RESULTS)


def module_of(program: str) -> "str | None":
    """Returns the module that a text of `programArgs` starts."""
    found = re.search(rf"^from {__package__}\.(\w+) import main$", program, re.MULTILINE)
    return found[1] if found else None


def choose_role(program: str, args: Sequence[str]) -> "tuple[Role, str | None]":
    """Also returns the option that keeps a prediction from reusing its model, if any."""
    module = module_of(program)
    # If the imports have failed, the program must report that, and not the server.
    is_imported = "sleap_nn.inference.loaders" in sys.modules
    is_compared = is_imported and is_release_among(COMPARED_VERSIONS)
    if module in RESULT_PROGRAMS and is_compared:
        return Role.RESULTS, None
    if not is_compared or module not in PREDICTING_PROGRAMS or "--model_paths" not in args:
        return Role.SINGLE, None
    for arg in args:
        if arg.startswith("--") and arg not in COMPARED_OPTIONS:
            return Role.SINGLE, arg
    return Role.MODEL, None
