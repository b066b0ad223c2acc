"""Loads a model with the options that `sleap-nn predict` would give it."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Iterator
from typing import Any

import attrs
from loguru import logger
from sleap_nn import cli
from sleap_nn.inference.predictor import Predictor

from ..hooks.saved_settings import skip_saved_settings
from ..shortcuts.kept_model import keep_model
from ..stage.gpu_unneeded import give_up_gpu
from ..stage.program_state import PROCESS
from ..stage.required_gpus import require_gpus
from .batch_size import BATCH_SIZE_MAX
from .settings import Settings
from .tuning import tune_network

# sleap-nn applies these to each call, and not to the loaded model.
REFINEMENT = ("integral_refinement", "integral_patch_size")


@contextlib.contextmanager
def without_log() -> Iterator[None]:
    logger.disable("sleap_nn")
    try:
        yield
    finally:
        logger.enable("sleap_nn")


def is_exported(models: list[str]) -> bool:
    return len(models) == 1 and bool(cli._is_export_dir(models[0]))


class Model:
    def __init__(self, settings: Settings, device: str) -> None:
        models, threshold = settings.order.models, settings["peak_threshold"]
        values = {
            **{name: value for name, value in settings.values.items() if name not in REFINEMENT},
            "model_paths": models,
            "export_dir": models[0],
            "device": device,
            "runtime": settings["runtime"].lower(),
            "emit_centroid": settings["centroid_output"],
            "filter_config": cli._build_filter_config(settings.values),
            "preprocess_config": cli._build_preprocess_config(settings.values),
        }
        load = Predictor.from_export_dir if is_exported(models) else Predictor.from_model_paths
        names = inspect.signature(load).parameters
        skip_saved_settings()
        self.predictor = load(**{x: values[x] for x in names if values.get(x) is not None})
        # The options of each call. An exported model has the others built in.
        self.overrides = {"max_instances": settings["max_instances"]}
        if not is_exported(models):
            self.overrides.update(
                {name: settings[name] for name in REFINEMENT},
                peak_threshold=threshold,
                keypoint_threshold=threshold,
                centroid_threshold=settings["centroid_peak_threshold"] or threshold,
            )
        self.network = tune_network(self.predictor, settings.order.precision)
        # The largest batch that is not known to exceed the GPU's memory.
        self.batch_size_max = BATCH_SIZE_MAX
        # With no frames, sleap-nn still checks that the tracker suits the model, and describes both.
        with without_log():
            tracking = attrs.evolve(self.predictor, tracker_config=settings.tracker)
            self.provenance: dict[str, Any] = tracking.predict(
                iter(()), **self.overrides
            ).provenance


def load_model(settings: Settings, will_predict: bool) -> Model:
    """Saving recorded frames needs the model's skeleton and classes, but no GPU."""
    if will_predict or PROCESS.is_reused or is_exported(settings.order.models):
        require_gpus()
        device = cli._resolve_device(settings["device"])
        options = {**settings.values, "precision": settings.order.precision}
        return keep_model(settings.order, options, lambda: Model(settings, device))
    if settings.order.releases_gpu:
        give_up_gpu()
    # The worker would read in the log that the job has ignored its GPU.
    with without_log():
        model = Model(settings, "cpu")
    del model.provenance["device"], model.provenance["system_info"]
    return model
