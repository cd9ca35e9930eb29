"""Finds the commands in Drover's output, and follows them as a person with one goal would."""

import re
from collections.abc import Hashable, Iterable
from typing import NamedTuple

from ..shell import LabError

COMMAND = re.compile(
    r"\bdrover (?P<words>(?:--local )?(?:rollout |cluster )?"
    r"(?P<verb>resume|approve|adopt|upgrade|pause|abort|rollback|revert|watch|check|plan|apply) (?:(?:[0-9a-f]{8}|scenario)\b|\.(?!\S))"
    r"(?: --(?:tier|to|strategy|image|skip|waive|reason) \S*\w| --[a-z-]+)*)"
)
FORWARD = ("resume", "approve", "adopt", "upgrade", "apply")
BACKWARD = ("abort", "rollback", "revert", "pause")
INFORMATIVE = ("watch", "check", "plan")


class Command(NamedTuple):
    verb: str
    words: tuple[str, ...]

    def __str__(self) -> str:
        return f"drover {' '.join(self.words)}"


def commands(output: str) -> list[Command]:
    """In the order printed, without those that have a placeholder or give up a node."""
    found = (Command(match["verb"], tuple(match["words"].split())) for match in COMMAND.finditer(" ".join(output.split())))
    return list(dict.fromkeys(c for c in found if "--skip" not in c.words and not any(word.isupper() for word in c.words)))


class Follower:
    """Chooses the next command. A `situation` is any value that differs once something has changed."""

    def __init__(self, goal: str) -> None:
        self._order = [goal, *(FORWARD + BACKWARD if goal in FORWARD else BACKWARD + FORWARD), *INFORMATIVE]
        self._typed: dict[Hashable, list[Command]] = {}
        self._refused: list[Command] = []  # in a row
        self._advice: list[Command] = []

    def note(self, situation: Hashable, command: Command, refused: bool, output: str) -> None:
        self._typed.setdefault(situation, []).append(command)
        self._refused = [*self._refused, command] if refused else []
        informs = command.verb in INFORMATIVE or "--plan" in command.words
        self._advice = [other for other in commands(output) if other != command] if refused or informs else []
        if command.verb == "watch":  # what was refused as too early can be typed again
            self._typed[situation], self._advice = [command], []

    def choose(self, situation: Hashable, offered: Iterable[Command]) -> Command:
        """What the last command advised, or else the best offer that is new in this situation."""
        typed = self._typed.get(situation, [])
        advice = self._ranked(self._advice) if typed else []
        if advice and advice[0] in self._refused and advice[0] in typed:
            raise LabError(f"the refusals form a circle: {' -> '.join(map(str, [*self._refused, advice[0]]))}")
        for command in (*advice, *self._ranked(offered)):
            if command not in typed:
                return command
        raise LabError(f"no printed command leads on; tried: {', '.join(map(str, typed)) or 'none'}")

    def _ranked(self, found: Iterable[Command]) -> list[Command]:
        return sorted(found, key=lambda command: self._order.index(command.verb))
