"""Records the values that sleap-nn has derived at a training's start, and compares two starts.

The laptop fixes those that chance decides. Another release of sleap-nn may still derive others, such
as the size of its crops. Weights that continue under other values give wrong results without an error.
"""

import hashlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

KEYS = (
    "data_config.preprocessing",
    "model_config.backbone_config",
    "model_config.head_configs",
    "trainer_config.seed",
)


def leaves(key: str, value: Any) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from leaves(f"{key}.{name}", inner)
    else:
        yield key, value


def start_values(folder: Path) -> dict[str, str]:
    """Returns a digest for each key of the configuration that sleap-nn has saved in `folder`."""
    from omegaconf import OmegaConf

    config = OmegaConf.to_container(OmegaConf.load(folder / "training_config.yaml"))
    return {
        key: hashlib.sha256(json.dumps(value).encode()).hexdigest()[:12]
        for section, settings in config.items()
        for key, value in leaves(section, settings)
        if key.startswith(KEYS) and value is not None
    }


def changed_keys(earlier: dict[str, str], now: dict[str, str]) -> list[str]:
    """A key that only one side has belongs to another release. Identities must be known to be equal."""
    return [
        key
        for key, digest in now.items()
        if (key in earlier or key.endswith(".classes")) and earlier.get(key) != digest
    ]
