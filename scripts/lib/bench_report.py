"""Prints a benchmark's figures, and records them in the table of docs/internals/benchmarks.md."""

import argparse
import os
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/internals/benchmarks.md"
BEGIN, END = "<!-- figures -->\n", "<!-- /figures -->\n"
HEADER = "| Benchmark | Measurement | Result | Limit |\n|---|---|---|---|\n"
# Recording figures, and committing them, must not make another commit of the measured code.
CODE = ("--", ".", ":!docs", ":!*.md", ":!tests/long_cases.tsv")
# Measurement, result, limit, and whether the limit was kept.
Row = tuple[str, str, str, bool]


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


def report(name: str, sample: str, rows: list[Row], record: str | None) -> int:
    """Returns 1 if a limit was missed. `record` is the value of --record; the benchmark's earlier rows are replaced."""
    lines = [f"| `{name}` | {what} | {result} | {limit} |\n"
             for what, result, limit, _ in [("sample", f"{sample}; {record}" if record else sample, "", True), *rows]]
    print(f"{machine()}\n{HEADER}{''.join(lines)}", end="")
    for what, result, limit, kept in rows:
        if not kept:
            print(f"Outside the limit: {what}: {result}, limit {limit}")
    if record:
        before, old, after = re.split(f"{BEGIN}|{END}", PAGE.read_text(encoding="utf-8"))
        lines += [line for line in old.splitlines(keepends=True) if line.startswith("| `") and not line.startswith(f"| `{name}` |")]
        lines.sort(key=lambda line: line.split("`")[1])
        PAGE.write_text(f"{before}{BEGIN}{HEADER}{''.join(lines)}\n{END}{after}", encoding="utf-8")
    return 0 if all(kept for *_, kept in rows) else 1
