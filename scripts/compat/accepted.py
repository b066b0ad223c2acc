"""Lists the differences from the last release that are intended. Empty it after each release."""

from __future__ import annotations

import re
from typing import NamedTuple

from machines import ROOT


class Difference(NamedTuple):
    """`report` is a regular expression for the failure's line, in the form `TITLE: FAULT`.

    `upgrade_step` is text from the line of docs/upgrading.md that tells users what to change.
    """

    report: str
    upgrade_step: str


ACCEPTED: list[Difference] = [
    Difference(
        r'\.expires_at_ms was "<number>", is null$',
        "Check scripts that read `expires_at_ms` of `jobs`, `why` or `clean`",
    ),
    Difference(
        # The stand-in saves the configuration's text, which has lost `seed: 42, `.
        r'(sweep|typescript).* was (237, is 227|"acd697e7856c\w*", is "3dcce065d99c\w*")$',
        "The worker now supplies the default seed",
    ),
]
_seen: set[Difference] = set()


def is_accepted(title: str, fault: str) -> bool:
    matches = {each for each in ACCEPTED if re.search(each.report, f"{title}: {fault}")}
    _seen.update(matches)
    return bool(matches)


def undocumented() -> list[str]:
    page = " ".join((ROOT / "docs/upgrading.md").read_text().split())
    return [f"it lacks {each.upgrade_step!r}" for each in ACCEPTED if each.upgrade_step not in page]


def unused() -> list[str]:
    return [f"nothing matches {each.report!r}" for each in ACCEPTED if each not in _seen]
