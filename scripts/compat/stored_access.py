"""Stores and checks who may use a room: owners, workers, members, invites and removals."""

from __future__ import annotations

from machines import Json
from stored_answers import is_longer_id
from stored_room import StoredRoom, expect


def write_identities(room: StoredRoom) -> Json:
    id_token = room.post("/anonymous-signin", {})["id_token"]
    other = room.post("/create-room", {"name": "Other", "ttl_seconds": 86400}, id_token)
    workers = {name: worker.event()["peer_id"] for name, worker in room.workers.items()}
    return {"id_token": id_token, "other_room": other["room_id"], "workers": workers}


def check_identities(room: StoredRoom, facts: Json) -> None:
    room.laptop.ask("extend-room")
    room.post("/extend-room", {"room_id": facts["other_room"]}, facts["id_token"])
    for name, stored in facts["workers"].items():
        found = room.workers[name].event()["peer_id"]
        assert found == stored or is_longer_id(stored, found), f"{stored} has become {found}"


def write_members(room: StoredRoom) -> Json:
    invites = {name: room.laptop.ask("invite", "--for", name)["invite"] for name in ("ann", "ben")}
    for name, invite in invites.items():
        room.computer(name, invite).ask("discover")
    room.laptop.ask("room", "kick", "ben")
    room.laptop.ask("limits", "ann", "--high", "7")
    return invites


def check_members(room: StoredRoom, invites: Json) -> None:
    room.computer("ann", invites["ann"]).ask("discover")
    removed = room.computer("ben", invites["ben"]).run("discover")
    expect("the exit code of a removed member", removed.code, 5)
    room.computer("cleo", room.laptop.ask("invite", "--for", "cleo")["invite"]).ask("discover")


def write_rotation(room: StoredRoom) -> Json:
    closed = room.laptop.env["SLEAP_RTC_INVITE"]
    return {"closed": closed, "open": room.laptop.ask("room", "rotate")["invite"]}


def check_rotation(room: StoredRoom, invites: Json) -> None:
    room.computer("newcomer", invites["open"]).ask("discover")
    stranger = room.computer("stranger", invites["closed"]).run("discover")
    expect("the exit code of a new computer with a closed invite", stranger.code, 5)
