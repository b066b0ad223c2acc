"""A room that was rotated before an upgrade admits and refuses the same computers after it."""

from __future__ import annotations

from job_room import JobRoom
from machines import Machine, wait_for
from stored_data import expect


def rotated_room(room: JobRoom) -> None:
    def computer(name: str, invite: str) -> Machine:
        return Machine(f"{room.name}-{name}", room.versions.laptop.program, invite)

    invites = {name: room.laptop.ask("invite", "--for", name)["invite"] for name in ("ann", "ben")}
    for name, invite in invites.items():
        computer(name, invite).ask("discover")
    room.laptop.ask("room", "kick", "ben")
    new_invite = room.laptop.ask("room", "rotate")["invite"]

    room.upgrade()
    ann = computer("ann", invites["ann"])
    wait_for(
        "both workers, whose invite is closed",
        lambda: [each["alive"] for each in ann.ask("discover")["workers"]] == [True, True],
    )
    for title, machine, is_admitted in (
        ("a computer with its own closed invite", ann, True),
        ("a removed computer", computer("ben", invites["ben"]), False),
        ("a new computer with a closed invite", computer("stranger", invites["ann"]), False),
        ("a new computer with the new invite", computer("newcomer", new_invite), True),
    ):
        code = machine.run("discover", "--json").code
        expect(f"whether the room admits {title}", code == 0, is_admitted)
        room.record_objects(title, [], code)
