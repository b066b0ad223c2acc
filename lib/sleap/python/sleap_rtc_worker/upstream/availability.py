"""Says which features of the inventory the installed packages allow.

If a name is missing, a shortcut turns off (`is_on`), a patch that changes no result is skipped with a
notice (`fits`), and a program that cannot be right without it fails (`must_fit`, `require_names`).
"""

import functools
import importlib
import os
import re
import sys
from importlib.util import find_spec

from .inventory import FEATURES, exists

# The worker names the shortcuts that it has turned off, with commas between them.
OFF_VARIABLE = "SLEAP_RTC_SHORTCUTS_OFF"


def module_of(feature: str) -> str:
    return FEATURES[feature].package.replace("-", "_")


def release_of(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)[:3]]


def is_prerelease(version: str) -> bool:
    """No registry has these, so they are installed from their source."""
    return re.search("[a-z]", version) is not None


@functools.cache
def is_from_archive() -> bool:
    """An installation from git or from a folder may differ from the release that it names."""
    from importlib import metadata

    origins = (one.read_text("direct_url.json") for one in metadata.distributions(name="sleap-nn"))
    return all(origin is None or "archive_info" in origin for origin in origins)


def is_turned_off(shortcut: str) -> bool:
    return shortcut in os.environ.get(OFF_VARIABLE, "").split(",")


def turn_off(shortcut: str, reason: str) -> None:
    """It stays off until the program ends."""
    print(f"[shortcut_off] {shortcut}: {reason}", file=sys.stderr, flush=True)
    os.environ[OFF_VARIABLE] = f"{os.environ.get(OFF_VARIABLE, '')},{shortcut}"


def installed_version(feature: str) -> "str | None":
    return getattr(importlib.import_module(module_of(feature)), "__version__", None)


def has_version(feature: str) -> bool:
    """A package that does not tell its version counts as newer than all that we know."""
    versions = FEATURES[feature].versions
    if versions == "any":
        return True
    installed = installed_version(feature)
    if isinstance(versions, list):
        return installed in versions and (is_prerelease(installed) or is_from_archive())
    is_reached = installed is None or release_of(installed) >= release_of(versions)
    return is_reached != versions.startswith("<")


def is_needless(shortcut: str) -> bool:
    first, installed = FEATURES[shortcut].needless_from, installed_version(shortcut)
    return None not in (first, installed) and release_of(str(installed)) >= release_of(str(first))


def missing_name(feature: str) -> "str | None":
    return next((name for name in FEATURES[feature].names if not exists(name)), None)


def can_install(shortcut: str) -> bool:
    """Leaves the version to the worker, which has chosen this shortcut."""
    if not is_turned_off(shortcut) and (name := missing_name(shortcut)):
        turn_off(shortcut, f"the installed packages lack {name}")
    return not is_turned_off(shortcut)


def is_on(shortcut: str) -> bool:
    return has_version(shortcut) and can_install(shortcut)


def describe_lack(feature: str, name: str) -> str:
    return f"The installed packages lack {name}, so {FEATURES[feature].without}"


def applies(feature: str) -> bool:
    # Without the whole package there is nothing to patch, and sleap-nn reports that if it matters.
    return find_spec(module_of(feature)) is not None and has_version(feature)


def fits(feature: str) -> bool:
    if not applies(feature):
        return False
    if name := missing_name(feature):
        print(f"[patch_skipped] {describe_lack(feature, name)}", flush=True)
    return name is None


def must_fit(feature: str) -> bool:
    """Returns whether the installed versions need a fix, and fails if it cannot be made."""
    if not applies(feature):
        return False
    require_names(feature)
    return True


def require_names(feature: str) -> None:
    if name := missing_name(feature):
        raise AttributeError(
            f"{describe_lack(feature, name)}. "
            "Run `sleap-rtc trainer install` on the worker to get the tested packages."
        )
