"""Runs the command lines of the guides through the real parser. Usage: guides_test.py BIN-DIRECTORY"""

import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BIN = Path(sys.argv.pop(1)).resolve()
GUIDES = [ROOT / "README.md", *sorted(ROOT.glob("docs/getting-started/*.md")), *sorted(ROOT.glob("docs/how-to/*.md"))]
COMMAND_LINE = re.compile(r"^\s*(?:\$ )?(?:sudo )?(?:[A-Z_]+=\S+ )*drover ([a-z-].*)", re.MULTILINE)
# An unknown context ends a command after parsing, before it has any effect.
PARSED = re.compile(r"(error|failed): (no context `unknown`|(--local|the path \S+) selects single-host mode)")


def command_lines(page):
    for block in re.findall(r"^ *```.*?\n(.*?)^ *```", page.read_text(), re.MULTILINE | re.DOTALL):
        for line in COMMAND_LINE.findall(block.replace("\\\n", " ")):
            yield shlex.split(re.split(r" (?:[|>]|&&) ", line)[0], comments=True)


def complaint(words):
    with tempfile.TemporaryDirectory() as home:
        Path(home, "shop.txt").write_text("GET /_search\n")  # --searches reads it with the command line
        done = subprocess.run([BIN / "drover", "--context=unknown", *words], cwd=home, env={"HOME": home}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=30, check=False)
    return "" if done.returncode == 0 or PARSED.match(done.stderr) else done.stderr


class GuidesTest(unittest.TestCase):
    def test_every_command_line_parses(self):
        lines = [(page, words) for page in GUIDES for words in command_lines(page)]
        self.assertGreater(len(lines), 40)
        for page, words in lines:
            with self.subTest(page=page.name, command=shlex.join(words)):
                self.assertEqual(complaint(words), "")

    def test_commands_within_sentences_exist(self):
        """These may lack arguments."""
        for page in GUIDES:
            for line in re.findall(r"`(?:sudo )?drover\s([a-z-][^`…]*)[`…]", page.read_text()):
                with self.subTest(page=page.name, command=line):
                    self.assertNotRegex(complaint(shlex.split(line)), "unknown (option|command)")

    def test_a_wrong_line_is_noticed(self):
        for line in ("upgrade . --too 2.19", "rollout undo search", "status search logs"):
            self.assertNotEqual(complaint(line.split()), "")


if __name__ == "__main__":
    unittest.main()
