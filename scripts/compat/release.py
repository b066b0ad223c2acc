"""Reads the commands, flags and settings of one version by running it."""

from __future__ import annotations

import functools
import re
from collections.abc import Callable
from pathlib import Path

from machines import TEMP, Machine, Process, build_program


class Version:
    def __init__(self, name: str, tree: Path) -> None:
        self.name, self.tree = name, tree
        self.program = build_program(tree, TEMP / f"{name}-bundle")
        self.bare = Machine(f"{name}-bare", self.program)
        self._help: dict[str, Process] = {}
        self.protocol = self.bare.ask("version")["protocol"]
        self.commands = re.findall(
            r"^  ([a-z][a-z-]+)  +\S", self.bare.run("--help").out, re.MULTILINE
        )

    def help(self, command: str) -> Process:
        if command not in self._help:
            self._help[command] = self.bare.run(command, "--help")
        return self._help[command]

    def terms(self, command: str) -> dict[str, tuple[bool, list[str]]]:
        """The flags and arguments in a command's help: name -> (takes a value, choices)."""
        found = {}
        for entry in re.split(r"\n  (?=\S)", self.help(command).out.split("\nExamples:")[0])[1:]:
            head = re.split(r"  |\n", entry)[0]
            listed = re.search(r"\(choices:([^)]*)\)", entry)
            # Earlier releases end a long list with "...", which is no choice.
            choices = re.findall(r"\w[\w.-]*", listed[1]) if listed else []
            for name in re.findall(r"(?<![\w-])--?[a-zA-Z][\w-]*", head) or (
                [""] if choices else []
            ):
                found[name] = (bool(re.search(r" [A-Z]", head)), choices)
        return found

    def has(self, command: str, *words: str) -> bool:
        """Whether it has that command, and each flag among the words."""
        flags = {word for word in words if word.startswith("--")}
        return command in self.commands and flags <= set(self.terms(command))

    def knows(self, word: str, run: Callable[[str], Process]) -> bool:
        """Whether run(word) gets another complaint than a word that nobody knows."""

        def complaint(each: str) -> str:
            return re.sub(f"{re.escape(word)}|zzzzzz", "", run(each).err)[:40]

        return complaint(word) != complaint("zzzzzz")

    def with_setting(self, key: str) -> Process:
        machine = Machine(f"{self.name}-bare", self.program, SLEAP_RTC_CONFIG="probe.toml")
        (machine.home / "probe.toml").write_text(f"{key} = [[0]]\n")
        return machine.run("discover")

    def settings(self) -> list[str]:
        listed = re.search(r"(?:[a-z_.]+, ){5,}[a-z_.]+", self.with_setting("zzzzzz").err)
        return listed[0].split(", ") if listed else []

    def variables(self, *patterns: str) -> set[str]:
        text = "".join(path.read_text() for pattern in patterns for path in self.tree.glob(pattern))
        return set(re.findall(r"\b(?:SLEAP_RTC|COGNITO|ENABLE)_[A-Z_]+", text))


def command_faults(old: Version, new: Version, command: str) -> list[str]:
    assert new.help(command).code == 0, "the command is gone"
    before, now = old.terms(command), new.terms(command)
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

    def required(version: Version) -> set[str]:
        return set(
            re.findall(r" (--[\w-]+)", re.findall(r"Usage:.*", version.help(command).out)[0])
        )

    return faults + [f"{flag} is now required" for flag in required(new) - required(old)]
