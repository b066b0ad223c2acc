"""Lists the shortcuts, which give sleap-nn's results in less time or memory, and says which are on."""

import functools
import os

# The versions of sleap-nn with whose results each shortcut was compared. Add a version only after
# the test beside it has passed with it. `shortcut.ts` has the same names.
COMPARED_VERSIONS = {
    # The worker applies these three itself. The first two replace none of sleap-nn's computations,
    # so it uses them with every version.
    "warm_fork": ("0.3.5",),  # warm_batch_slow_test.ts
    "frame_cache": ("0.3.5",),  # frame_cache_slow_test.ts
    "parallel_tracking": ("0.3.3", "0.3.4", "0.3.5"),  # spooled_tracking_slow_test.ts
    # These ask `is_on`.
    "kept_model": ("0.3.5",),  # kept_model_slow_test.ts
    "fast_feeding": ("0.3.5",),  # fast_feeding_slow_test.ts
    "streamed_saving": ("0.3.5",),  # fast_feeding_slow_test.ts
    "fast_scoring": ("0.3.3", "0.3.4", "0.3.5"),  # frame_scores_slow_test.ts
    "sparse_targets": ("0.3.5",),  # sparse_targets_slow_test.ts
}
# The same for sleap-io.
COMPARED_IO_VERSIONS = {
    "streamed_export": ("0.9.5",),  # streamed_export_slow_test.ts
}
# The worker names the shortcuts that it has turned off, with commas between them.
OFF_VARIABLE = "SLEAP_RTC_SHORTCUTS_OFF"


@functools.cache
def is_from_archive() -> bool:
    """An installation from git or from a folder may differ from the release that it names."""
    from importlib import metadata

    origins = (one.read_text("direct_url.json") for one in metadata.distributions(name="sleap-nn"))
    return all(origin is None or "archive_info" in origin for origin in origins)


def is_turned_off(shortcut: str) -> bool:
    return shortcut in os.environ.get(OFF_VARIABLE, "").split(",")


def is_on(shortcut: str) -> bool:
    import sleap_nn

    is_compared = getattr(sleap_nn, "__version__", None) in COMPARED_VERSIONS[shortcut]
    return is_compared and not is_turned_off(shortcut) and is_from_archive()
