"""Lets a release write a lab's folders, and saves them with their facts in tests/fixtures/stored.

Usage: deno task freeze COMMIT [PART...]

With parts, it writes only those, into a second fixture of that release.
"""

from __future__ import annotations

import json
import lzma
import re
import sys
import time
from pathlib import Path

from frozen_lab import FROZEN, archive, given_program, run_inside
from machines import DENO, DENO_DIR, GIVEN_FOLDER, ROOT, TEMP
from release import Release, Version
from stored_parts import PARTS
from stored_room import StoredRoom

BOOT_ID = "00000000-0000-4000-8000-000000000001"


def write_lab(release: str, *wanted: str) -> None:
    room = StoredRoom(Version(release, TEMP, given_program()), {})
    created = room.create()
    parts = {name: part.write(room) for name, part in PARTS.items() if name in wanted}
    invites = {name: each.env["SLEAP_RTC_INVITE"] for name, each in room.machines.items()}
    room.shut_down()
    facts = {"frozen_at_ms": int(time.time() * 1000), **created, "invites": invites, "parts": parts}
    (FROZEN / f"{release}.json").write_text(json.dumps(facts, indent=2) + "\n")
    archive(release, [machine.home for machine in room.machines.values()])


def traces(release: str) -> list[str]:
    """Returns the paths of this computer that the fixture contains."""
    packed = lzma.decompress((FROZEN / f"{release}.tar.xz").read_bytes())
    contents = packed + (FROZEN / f"{release}.json").read_bytes()
    own = map(str, (ROOT, TEMP, f"{Path.home()}/", DENO, DENO_DIR))
    return [path for path in own if path.encode() in contents]


def freeze(commit: str, *parts: str) -> None:
    if unknown := set(parts) - PARTS.keys():
        sys.exit(f"stored_parts.py has no part named {', '.join(sorted(unknown))}.")
    name = f"{commit}.more" if parts else commit
    if (FROZEN / f"{name}.json").exists():
        sys.exit(f"{name} is already frozen, and its fixture must stay as it is.")
    if run_inside(__file__, [name, *(parts or PARTS)], Release(commit).program, BOOT_ID) != 0:
        sys.exit(f"{commit} could not write its folders.")
    if found := traces(name):
        sys.exit(f"Do not commit the fixture: it contains {', '.join(found)}.")


if __name__ == "__main__":
    if len(sys.argv) < 2 or not re.fullmatch(r"[\w.]+", sys.argv[1]):
        sys.exit(__doc__)
    (write_lab if GIVEN_FOLDER else freeze)(*sys.argv[1:])
