"""Converts a configuration of SLEAP 1.4 or older for sleap-nn. Arguments: SOURCE TARGET."""

from omegaconf import OmegaConf
from sleap_nn.config.training_job_config import TrainingJobConfig


def main(source: str, target: str) -> None:
    config = OmegaConf.create(OmegaConf.to_yaml(TrainingJobConfig.load_sleap_config(source)))
    # SLEAP 1.4 has no such key, so its value is not the user's choice.
    config.data_config.pop("data_pipeline_fw", None)
    OmegaConf.save(config, target)
