"""Installs the simulated GPU once sleap-nn imports its predictor. A `.pth` file imports this."""

import sys
from importlib.machinery import PathFinder
from typing import Any


class AfterImport:
    def find_spec(self, name: str, path: Any, _target: Any = None) -> Any:
        if name != "sleap_nn.inference.predictor":
            return None
        spec: Any = PathFinder.find_spec(name, path)
        plain_run = spec.loader.exec_module

        def run(module: Any) -> None:
            plain_run(module)
            from simulated_gpu import install

            install()

        spec.loader.exec_module = run
        return spec


sys.meta_path.insert(0, AfterImport())
