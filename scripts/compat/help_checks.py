"""Checks that every command, flag, choice and setting of a release is still accepted."""

from __future__ import annotations

import functools

from comparison import gone
from interface import SOURCES, Interface, variables
from machines import Json
from recording import SCRIPTS
from release import Release, Version
from verdict import check


def command_faults(old: Json, new: Interface, command: str) -> list[str]:
    assert new.help(command).code == 0, "the command is gone"
    before, now = old["terms"], new.terms(command)
    faults: list[str] = []
    assert before or command == "completion", "cannot read the old help"
    for name, (has_value, choices) in before.items():
        if name and name not in now:
            # The last word is never valid, so a probe starts nothing.
            probe = new.bare.run(command, name, *(choices or ["1"])[:has_value], "--end-of-probe")
            faults += [] if "--end-of-probe" in probe.err else [f"{name} is refused"]
        elif name and now[name][0] != has_value:
            faults.append(f"{name} {'no longer takes' if has_value else 'now needs'} a value")
        elif name in now and now[name][1]:
            # A command that needs a room stops by itself here, since it is given none.
            choose = functools.partial(new.bare.run, command, *filter(None, [name]))
            faults += [
                f"{name} {word} is refused"
                for word in choices
                if word not in now[name][1] and not ("--room-id" in now and new.knows(word, choose))
            ]
    added = set(new.required(command)) - set(old["required"])
    return faults + [f"{flag} is now required" for flag in added]


def help_checks(release: Release, current: Version) -> None:
    recording = release.recording("help", [SCRIPTS / "interface.py"])
    old = recording.read() or recording.write(
        Interface(release.name, release.program).describe(release.tree)
    )
    new = Interface(current.name, current.program)
    listed, used = new.settings(), variables(current.tree, *SOURCES)

    def lost_settings(keys: list[str]) -> list[str]:
        known = [key for key in keys if key in listed or new.knows(key, new.with_setting)]
        return gone(keys, known)

    for command in old["commands"]:
        title = f"command and flags of {command}"
        check(title, command_faults, old[f"{command} --help"], new, command)
    check("TOML keys", lost_settings, old["settings"])
    check("documented environment variables are still in the source", gone, old["variables"], used)
