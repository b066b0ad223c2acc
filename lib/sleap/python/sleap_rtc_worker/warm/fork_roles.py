"""Decides which programs of a batch may run in a fork that has run others."""

import enum
import sys

from ..stage.stage_order import Reuse
from ..upstream.availability import has_version, is_turned_off


class Role(enum.Enum):
    # Keeps the model and CUDA. A server has at most one.
    MODEL = enum.auto()
    # Measures and exports predictions, without a GPU.
    RESULTS = enum.auto()
    # Tracks and saves one long video, which the MODEL fork predicts.
    TRACKER = enum.auto()
    # Runs any one program, which may use the GPU.
    SINGLE = enum.auto()

    @property
    def is_reused(self) -> bool:
        return self in (Role.MODEL, Role.RESULTS)


def choose_role(reuse: "Reuse | None") -> Role:
    # If the imports have failed, the program must report that, and not the server.
    is_imported = "sleap_nn.inference.loaders" in sys.modules
    if reuse and is_imported and has_version("kept_model") and not is_turned_off("kept_model"):
        return Role.MODEL if reuse["role"] == "model" else Role.RESULTS
    return Role.SINGLE
