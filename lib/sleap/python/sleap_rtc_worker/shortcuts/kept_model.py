"""Makes sleap-nn load each network once in this process.

Only the networks are kept, which a prediction does not change. sleap-nn still builds everything
else for each video: configurations, preprocessing, skeletons and the tracker.
"""

import functools
import hashlib
import json
import os
from typing import Any

from ..stage.program_state import retire_process
from ..upstream.patching import intercept, keep_patches, patch

# Add a model only after `kept_model_slow_test.ts` has passed with it.
COMPARED_MODELS = (
    "single_instance",
    "centroid",
    "centered_instance",
    "bottomup",
    "multi_class_bottomup",
)
COMPARED_BACKBONES = ("unet",)
CONFIG_NAME = "training_config.yaml"
MODEL_FILES = ("best.ckpt", CONFIG_NAME)
# The digests of uploaded checkpoints, by path. The worker has verified them.
DIGESTS_VARIABLE = "SLEAP_RTC_DIGESTS"
BLOCK_BYTES = 2**20
# Files whose digests are remembered.
DIGESTS_MAX = 64


class KeptModel:
    def __init__(self) -> None:
        self._digests: dict[tuple[int, ...], str] = {}
        # The key, network and backbone of each type of model.
        self._networks: dict[str, tuple[object, Any, str]] = {}
        # The configurations of those models, by their digests.
        self._configs: dict[str, Any] = {}

    def install(self) -> None:
        from sleap_nn.inference import loaders

        self._read_config = loaders._load_training_config
        patch("sleap_nn.system_info:get_nvidia_driver_version", functools.cache)
        patch("sleap_nn.system_info:get_package_info", functools.cache)
        patch(
            "sleap_nn.inference.loaders:_load_training_config", lambda _plain: self._shared_config
        )
        intercept("sleap_nn.inference.loaders:_load_lightning_module")(self._load)
        keep_patches()

    def _shared_config(self, folder: str) -> Any:
        """sleap-nn reads it four times only for the model's type. `_load` returns a copy instead."""
        path = os.path.join(folder, CONFIG_NAME)
        known = self._configs.get(self._digest(path)) if os.path.isfile(path) else None
        return known or self._read_config(folder)

    def _load(self, plain: Any, kind: type, folder: str, **options: Any) -> Any:
        name, paths = options["model_type"], [os.path.join(folder, one) for one in MODEL_FILES]
        if name not in COMPARED_MODELS or not all(map(os.path.isfile, paths)):
            retire_process("keeping this kind of model is untested")
            return plain(kind, folder, **options)
        # Each task has the model at another path, and one on shared storage may be replaced.
        key = (kind, options, [self._digest(path) for path in paths])
        if name not in self._networks:
            network, config, backbone = plain(kind, folder, **options)
            if backbone not in COMPARED_BACKBONES:
                retire_process(f"keeping a model with the backbone {backbone} is untested")
            self._networks[name] = (key, network, backbone)
            self._configs[self._digest(paths[-1])] = self._read_config(folder)
            return network, config, backbone
        kept_key, network, backbone = self._networks[name]
        if key != kept_key:
            retire_process("the model has changed")
            self._configs.clear()
            return plain(kind, folder, **options)
        print(f"Reusing the loaded {name} model", flush=True)
        return network, self._read_config(folder)[0], backbone

    def _digest(self, path: str) -> str:
        uploaded: dict[str, str] = json.loads(os.environ.get(DIGESTS_VARIABLE, "{}"))
        if known := path.endswith(".ckpt") and uploaded.get(os.path.realpath(path)):
            return known
        with open(path, "rb") as file:
            status = os.fstat(file.fileno())
            identity = (status.st_dev, status.st_ino, status.st_size, status.st_ctime_ns)
            if identity not in self._digests:
                if len(self._digests) == DIGESTS_MAX:
                    self._digests.clear()
                digest = hashlib.sha256()
                while block := file.read(BLOCK_BYTES):
                    digest.update(block)
                self._digests[identity] = digest.hexdigest()
        return self._digests[identity]
