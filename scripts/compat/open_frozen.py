"""Opens a release's frozen folders with this checkout, and checks them against their facts.

Usage: python3 -B scripts/compat/open_frozen.py RELEASE
"""

from __future__ import annotations

import json
import sys

from frozen_lab import FROZEN, clock_variables, given_program, run_inside, unpack
from machines import GIVEN_FOLDER, ROOT
from release import Checkout, Version
from stored_parts import PARTS
from stored_room import StoredRoom
from verdict import check, finish

BOOT_ID = "00000000-0000-4000-8000-000000000002"
# How long the lab was off. Rooms, invites and results all last longer.
OFF_MS = 5 * 60_000


def open_lab(release: str) -> None:
    facts = json.loads((FROZEN / f"{release}.json").read_text())
    unpack(release)
    clock = clock_variables(facts["frozen_at_ms"] + OFF_MS)
    room = StoredRoom(Version("new", ROOT, given_program()), clock)
    if check("the server and the workers start", room.reopen, facts):
        for name, invite in facts["invites"].items():
            room.computer(name, invite)
        for name, stored in reversed(facts["parts"].items()):
            check(name, PARTS[name].check, room, stored)
    finish()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if GIVEN_FOLDER:
        open_lab(sys.argv[1])
    sys.exit(run_inside(__file__, sys.argv[1:], Checkout().program, BOOT_ID))
