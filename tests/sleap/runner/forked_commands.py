"""Runs Python programs in forks, so that sleap-nn is imported once.

Each line of input is a JSON list of the arguments that follow `python -c`. The answer is a line of
JSON with the exit code and the output.
"""

import gc
import importlib
import json
import os
import sys
import tempfile
import types

gc.disable()
for name in (
    "cli",
    "inference.run",
    "inference.predictor",
    "inference.loaders",
    "tracking.tracker",
):
    importlib.import_module(f"sleap_nn.{name}")
gc.freeze()
gc.enable()
for line in sys.stdin:
    program, *args = json.loads(line)
    with tempfile.TemporaryFile("w+") as output:
        if os.fork() == 0:
            for stream in (1, 2):
                os.dup2(output.fileno(), stream)
            sys.argv = ["-c", *args]
            sys.modules["__main__"] = main = types.ModuleType("__main__")
            exec(program, vars(main))  # noqa: S102 - the program under test
            sys.stdout.flush()
            os._exit(0)
        code = os.waitstatus_to_exitcode(os.wait()[1])
        output.seek(0)
        print(json.dumps({"code": code, "output": output.read()}), flush=True)
# Python takes seconds to free PyTorch.
os._exit(0)
