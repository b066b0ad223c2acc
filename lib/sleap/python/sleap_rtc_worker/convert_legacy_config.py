"""Converts a configuration of SLEAP 1.4 or older for sleap-nn, in place. Arguments: ORDER"""

import json

from omegaconf import OmegaConf
from sleap_nn.config.training_job_config import TrainingJobConfig

from .stage_order import ConversionOrder


def main(text: str) -> None:
    path = ConversionOrder(**json.loads(text)).config
    config = OmegaConf.create(OmegaConf.to_yaml(TrainingJobConfig.load_sleap_config(path)))
    # SLEAP 1.4 has no such key, so its value is not the user's choice.
    config.data_config.pop("data_pipeline_fw", None)
    OmegaConf.save(config, path)
