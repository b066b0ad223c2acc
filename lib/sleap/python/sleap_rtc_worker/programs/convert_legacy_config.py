"""Converts a configuration of SLEAP 1.4 or older for sleap-nn. Arguments: ORDER"""

import json
from pathlib import Path

from omegaconf import OmegaConf
from sleap_nn.config.training_job_config import TrainingJobConfig

from ..stage.stage_order import ConversionOrder


def main(text: str) -> None:
    order = ConversionOrder(**json.loads(text))
    legacy = json.loads(Path(order.config).read_bytes())
    preprocessing = legacy.get("data", {}).get("preprocessing", {})
    # sleap-nn refuses a scale that is written as an integer, which it accepts in its own format.
    if isinstance(preprocessing.get("input_scaling"), int):
        preprocessing["input_scaling"] = float(preprocessing["input_scaling"])
    Path(order.converted).write_text(json.dumps(legacy), encoding="ascii")
    loaded = TrainingJobConfig.load_sleap_config(order.converted)
    config = OmegaConf.create(OmegaConf.to_yaml(loaded))
    # SLEAP 1.4 has no such key, so its value is not the user's choice.
    config.data_config.pop("data_pipeline_fw", None)
    OmegaConf.save(config, order.converted)
