"""Reports the Python and the environment in which a program, such as a wrapper script, starts sleap-nn.

The worker saves this file as `sleap_rtc_probe.py` and as `sitecustomize.py`, in a folder on
PYTHONPATH. A cluster's modules may put their own `sitecustomize` first, so Python is also made to
import the first name, as a category in PYTHONWARNINGS. A script may replace that variable instead.

The report is written when sleap-nn is imported. Other Pythons on the way, such as conda's own,
therefore write none.
"""

import json
import os
import sys
from importlib.util import find_spec

FOLDER = os.path.dirname(os.path.abspath(__file__))


class Probe(Warning):
    """The category in PYTHONWARNINGS."""


class ImportWatcher:
    def find_spec(self, name: str, *_: object) -> None:
        if name == "sleap_nn" and "--version" in sys.argv:
            sys.meta_path.remove(self)
            write_report()


def process_limits() -> "dict[str, object]":
    """Returns the limits that a child process inherits, by the command that sets each."""
    if sys.platform == "win32":
        return {}
    import resource

    kinds = sorted(name for name in vars(resource) if name.startswith("RLIMIT_"))
    return {
        "ulimit": [resource.getrlimit(getattr(resource, kind)) for kind in kinds],
        "nice": os.nice(0),
        "taskset": sorted(os.sched_getaffinity(0)) if sys.platform == "linux" else None,
    }


def write_report() -> None:
    import platform

    package = find_spec("sleap_nn")
    root = os.stat(os.sep)
    user = None if sys.platform == "win32" else os.getuid()
    report = {
        "python": sys.executable,
        "args": sys.argv[1:],
        "variables": {
            **os.environ,
            **({"PYTHONNOUSERSITE": "1"} if sys.flags.no_user_site else {}),
        },
        "system": repr([platform.node(), root.st_dev, root.st_ino, user]),
        "package": package and next(iter(package.submodule_search_locations or []), None),
        "import_path": [folder for folder in sys.path if os.path.isabs(folder)],
        "has_transformers": find_spec("transformers") is not None,
        "limits": {name: repr(value) for name, value in process_limits().items()},
    }
    with open(os.path.join(FOLDER, "report.json"), "w", encoding="ascii") as file:
        json.dump(report, file)


def run_hidden_sitecustomize() -> None:
    """Imports the module of this name that Python would have found. It may extend `sys.path`."""
    place = next(at for at, folder in enumerate(sys.path) if os.path.abspath(folder) == FOLDER)
    del sys.path[place], sys.modules[__name__]
    try:
        # If there is none, `site` ignores the error.
        __import__(__name__)
    finally:
        sys.path.insert(place, FOLDER)


if __name__ == "sitecustomize":
    __import__("sleap_rtc_probe")
    run_hidden_sitecustomize()
else:
    sys.meta_path.insert(0, ImportWatcher())
