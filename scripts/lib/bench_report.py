"""Prints a benchmark's figures, and records them in the table of docs/internals/benchmarks.md."""

import argparse
import math
import os
import re
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/internals/benchmarks.md"
BEGIN, END = "<!-- figures -->\n", "<!-- /figures -->\n"
HEADER = "| Benchmark | Measurement | Result | Aim or limit |\n|---|---|---|---|\n"
# Recording figures, and committing them, must not make another commit of the measured code.
CODE = ("--", ".", ":!docs", ":!*.md", ":!tests/long_cases.tsv")
HEADROOM = 1.3


@dataclass(frozen=True)
class Amount:
    """Bytes, memory or a count. Unlike a time, it depends little on the machine, so it has a limit."""

    what: str
    result: str  # begins with the number
    most: float = math.inf  # holds whatever is recorded

    def limit(self, recorded: str | None) -> float:
        return self.most if recorded is None else min(self.most, round(HEADROOM * number_in(recorded), 2))


# The tuple is only reported: measurement, result, aim, and whether the aim was met.
Row = tuple[str, str, str, bool] | Amount


def number_in(result: str) -> float:
    return float(result.split(maxsplit=1)[0])


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", "-C", ROOT, *arguments], text=True).strip()


def machine() -> str:
    model = re.search(r"model name\s*:\s*(.+)", Path("/proc/cpuinfo").read_text(encoding="utf-8"))
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    return f"{os.cpu_count()} cores ({model[1].strip() if model else 'unknown'}), {memory / 2**30:.0f} GiB"


class Record(argparse.Action):
    """--record: stores the words that name the commit and the machine, before anything is measured."""

    def __call__(self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, *_: object, **__: object) -> None:
        if git("status", "--porcelain", "--untracked-files=no", *CODE):
            parser.error("--record: commit the changes to the code first, so that the figures belong to a commit")
        namespace.record = f"commit {git('log', '-1', '--format=%H', *CODE)[:8]} on {machine()}"


def add_record_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--record", action=Record, nargs=0, help=f"write the figures to {PAGE.relative_to(ROOT)}")


def cells(row: Row, recorded: dict[str, str]) -> str:
    if isinstance(row, Amount):
        limit = row.limit(recorded.get(row.what))
        return f"{row.what} | {row.result} | " + (f"limit {limit:g}" if limit < math.inf else "no limit until it is recorded")
    what, result, aim, met = row
    return f"{what} | {result} | {aim and 'aim ' + aim}{'' if met else ', missed'}"


def report(name: str, sample: str, rows: Sequence[Row], record: str | None) -> int:
    """Returns 1 if an amount exceeds its limit. `record` is the value of --record; it replaces the benchmark's rows, and so its limits."""
    recorded = dict(re.findall(rf"(?m)^\| `{re.escape(name)}` \| (.*?) \| (.*?) \|", PAGE.read_text(encoding="utf-8")))
    amounts = [row for row in rows if isinstance(row, Amount)]
    excesses = [row for row in amounts if number_in(row.result) > row.limit(recorded.get(row.what))]
    basis = {row.what: row.result for row in amounts} if record else recorded
    table: list[Row] = [("sample", f"{sample}; {record}" if record else sample, "", True), *rows]
    lines = [f"| `{name}` | {cells(row, basis)} |\n" for row in table]
    print(f"{machine()}\n{HEADER}{''.join(lines)}", end="")
    for row in excesses:
        print(f"Above the limit: {cells(row, recorded)}")
    if record:
        before, old, after = re.split(f"{BEGIN}|{END}", PAGE.read_text(encoding="utf-8"))
        lines += [line for line in old.splitlines(keepends=True) if line.startswith("| `") and not line.startswith(f"| `{name}` |")]
        lines.sort(key=lambda line: line.split("`")[1])
        PAGE.write_text(f"{before}{BEGIN}{HEADER}{''.join(lines)}\n{END}{after}", encoding="utf-8")
    return 1 if excesses else 0
