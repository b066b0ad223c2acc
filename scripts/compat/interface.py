"""Reads the commands, flags and settings of one version by running it."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from machines import Json, Machine, Process

# The flags and arguments of a command: name -> (takes a value, choices).
Terms = dict[str, tuple[bool, list[str]]]
SOURCES = "lib/**/*.ts", "signaling/**/*.ts"


def variables(tree: Path, *patterns: str) -> set[str]:
    text = "".join(path.read_text() for pattern in patterns for path in tree.glob(pattern))
    return set(re.findall(r"\b(?:SLEAP_RTC|COGNITO|ENABLE)_[A-Z_]+", text))


class Interface:
    """Asks a program on a machine that is in no room."""

    def __init__(self, name: str, program: list[str]) -> None:
        self._name, self.bare = f"{name}-bare", Machine(f"{name}-bare", program)
        self._help: dict[str, Process] = {}

    def help(self, command: str) -> Process:
        if command not in self._help:
            self._help[command] = self.bare.run(command, "--help", "--all")
        return self._help[command]

    def terms(self, command: str) -> Terms:
        found = {}
        for entry in re.split(r"\n  (?=\S)", self.help(command).out.split("\nExamples:")[0])[1:]:
            head = re.split(r"  |\n", entry)[0]
            listed = re.search(r"\(choices:([^)]*)\)", entry)
            choices = re.findall(r"\w[\w.-]*", listed[1]) if listed else []
            for name in re.findall(r"(?<![\w-])--?[a-zA-Z][\w-]*", head) or (
                [""] if choices else []
            ):
                found[name] = (bool(re.search(r" [A-Z]", head)), choices)
        return found

    def required(self, command: str) -> list[str]:
        return re.findall(r" (--[\w-]+)", re.findall(r"Usage:.*", self.help(command).out)[0])

    def knows(self, word: str, run: Callable[[str], Process]) -> bool:
        """Whether run(word) gets another complaint than a word that nobody knows."""

        def complaint(each: str) -> str:
            return re.sub(f"{re.escape(word)}|zzzzzz", "", run(each).err)[:40]

        return complaint(word) != complaint("zzzzzz")

    def with_setting(self, key: str) -> Process:
        machine = Machine(self._name, self.bare.program, SLEAP_RTC_CONFIG="probe.toml")
        (machine.home / "probe.toml").write_text(f"{key} = [[0]]\n")
        return machine.run("discover")

    def settings(self) -> list[str]:
        listed = re.search(r"(?:[a-z_.]+, ){5,}[a-z_.]+", self.with_setting("zzzzzz").err)
        return listed[0].split(", ") if listed else []

    def describe(self, tree: Path) -> Json:
        """Everything that a later version must still accept. `tree` holds the sources."""
        overview = self.bare.run("--help", "--all").out
        commands = re.findall(r"^  ([a-z][a-z-]+)  +\S", overview, re.MULTILINE)
        assert "train" in commands, "cannot read the old list of commands"
        documented = variables(tree, "*.md", "docs/**/*.md")
        return {
            "settings": self.settings(),
            "variables": sorted(documented & variables(tree, *SOURCES)),
            "commands": commands,
            **{
                f"{command} --help": {
                    "terms": self.terms(command),
                    "required": self.required(command),
                }
                for command in commands
            },
        }
