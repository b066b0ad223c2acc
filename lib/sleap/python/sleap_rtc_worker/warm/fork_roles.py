"""Decides which programs of a batch may run in a fork that has run others."""

import enum
import sys

from ..stage.stage_order import Reuse
from ..upstream.availability import has_version, is_turned_off, missing_name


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


def choose_role(reuse: "Reuse | None") -> "tuple[Role, str | None]":
    """Also returns the option that keeps a prediction from reusing its model, if any."""
    # If the imports have failed, the program must report that, and not the server.
    is_imported = "sleap_nn.inference.loaders" in sys.modules
    if (
        reuse is None
        or not is_imported
        or not has_version("kept_model")
        or is_turned_off("kept_model")
    ):
        return Role.SINGLE, None
    if name := missing_name("kept_model"):
        return Role.SINGLE, f"a sleap-nn that lacks {name}"
    if "obstacle" in reuse:
        return Role.SINGLE, reuse["obstacle"]
    return (Role.MODEL if reuse["role"] == "model" else Role.RESULTS), None
