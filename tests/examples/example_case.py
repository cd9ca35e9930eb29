"""Compares the block after <!-- output: NAME --> in the manual with a real screen. DROVER_UPDATE_GOLDEN=1 rewrites the blocks."""

import os
import re
import shlex
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/lab"), str(ROOT / "tests/web")]

from drover_lab import terminal  # noqa: E402

BIN = Path(sys.argv.pop(1)).resolve()
os.environ["DROVER_BIN"] = str(BIN)
COLUMNS = 100
# What depends on timing; then IDs, and words with a digit: counts, sizes, times, nodes and hosts.
VARIES = re.compile("|".join([
    r", and has restarted (?:once|\d+ times)", r"\w+ is up on 3 of 3 nodes; \d+ shards? ha\w+ one copy",
    r"\b(?:now|ago|yellow|green)\b", r"Duration about .*", "✔(?= Trial start)",
    r"\b[0-9a-f]{8}\b", r"\S*\d\S*(?: (?:min|s|[kMG]?B)\b)?", r"…|\n"]).replace(" ", r"\s+"), re.MULTILINE)
# Only a slow machine shows these.
WAITS = re.compile(r"^    .*\bwaits .*\n(    .*\n)*", re.MULTILINE)


def stale_phrases(block, screen):
    """The phrases of the block that the screen lacks. Their order and the line breaks may differ."""
    return [phrase for phrase in VARIES.split(block) if " ".join(phrase.split()) not in " ".join(screen.split())]


class ExampleCase(unittest.TestCase):
    address = ""

    def screen(self, command, status=0):
        """The command line, and what a terminal shows after it."""
        environment = os.environ | {"PATH": f"{BIN}:{os.environ['PATH']}", "DROVER_ADDRESS": self.address}
        actual, screen = terminal.on_terminal(shlex.split(command), ROOT, environment, COLUMNS)
        screen = f"$ {command}\n{screen}"
        print(screen, file=sys.stderr)
        self.assertEqual(actual, status, command)
        return screen

    def assert_shown(self, page, name, screen):
        screen = re.sub(r"(?m) +$|\.dirty", "", WAITS.sub("", screen)).strip("\n") + "\n"
        fence = f"<!-- output: {name} -->\n```\n"
        before, rest = (ROOT / page).read_text(encoding="utf-8").split(fence)
        block, after = rest.split("```", 1)
        if os.environ.get("DROVER_UPDATE_GOLDEN"):
            (ROOT / page).write_text(f"{before}{fence}{screen}```{after}", encoding="utf-8")
            return
        with self.subTest(page=page, block=name):
            self.assertTrue(block)
            self.assertEqual(stale_phrases(block, screen), [], "DROVER_UPDATE_GOLDEN=1 rewrites the block")
