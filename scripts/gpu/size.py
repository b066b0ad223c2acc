"""The sizes of the inputs and trainings, for a real GPU and for a rehearsal without one."""

from typing import Any, NamedTuple


class Size(NamedTuple):
    pixels: int
    # The length of the long video. Tracking overlaps with predicting from 1,000 frames on.
    frames: int
    # The videos of the batch that is timed.
    videos: int
    # The epochs after which a model finds the animals.
    epochs: int
    # The steps of an epoch that is timed.
    timed_steps: int
    # Changes to the default configurations, for all trainings and for those that must learn.
    network: dict[str, Any]
    learning: dict[str, Any]


REAL = Size(
    pixels=1024,
    frames=18_000,
    videos=50,
    epochs=10,
    timed_steps=30,
    network={},
    learning={"trainer_config.optimizer.lr": 0.0005},
)
REHEARSAL = Size(
    pixels=160,
    frames=1500,
    videos=2,
    epochs=4,
    timed_steps=3,
    network={"model_config.backbone_config.unet.filters": 8},
    learning={"trainer_config.optimizer.lr": 0.002, "trainer_config.min_train_steps_per_epoch": 80},
)
