#!/usr/bin/env python3
"""Keeps tests/long_cases.tsv, the last pass of each long case, for scripts/test.

`order BUILD` prints a pattern for ctest's -R for each case, the stalest first. `record BUILD` enters the passes in BUILD's reports.
`count BUILD` says how many have not passed since the last release.
"""

import json
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

import test_report

ROOT = Path(__file__).resolve().parents[2]
TABLE = ROOT / "tests/long_cases.tsv"


class Pass(NamedTuple):
    case: str
    commit: str
    time: str  # in UTC, so that it sorts
    seconds: str


def read_table() -> dict[str, Pass]:
    rows = (Pass(*line.split("\t")) for line in TABLE.read_text(encoding="utf-8").splitlines()[1:])
    return {row.case: row for row in rows}


def long_cases(build: Path) -> list[str]:
    """Without the fixtures, which ctest adds to the cases that need them."""
    listing = subprocess.check_output(["ctest", "--show-only=json-v1", "-L", "^lab-all$"], cwd=build)
    return [test["name"] for test in json.loads(listing)["tests"]
            if not any(one["name"] in ("FIXTURES_SETUP", "FIXTURES_CLEANUP") for one in test["properties"])]


def order(build: Path) -> None:
    table = read_table()
    for case in sorted(long_cases(build), key=lambda case: table[case].time if case in table else ""):
        print(f"^{re.escape(case)}$")


def count(build: Path) -> None:
    """The changelog begins with the next release. A pass on the day of the last one does not count."""
    version, day = re.findall(r"(?m)^## (\S+) \((.*)\)$", (ROOT / "CHANGELOG.md").read_text(encoding="utf-8"))[1]
    table, cases = read_table(), long_cases(build)
    stale = sum(case not in table or table[case].time.partition("T")[0] <= day for case in cases)
    print(f"{stale} of {len(cases)} long cases have not passed since {version}" + ("; run scripts/test --oldest MINUTES" if stale else ""))


def record(build: Path) -> None:
    """A pass counts only on committed code, and only if the case has not failed on that commit. Rows of deleted cases are dropped."""
    table = read_table()
    failed = set()
    for part in test_report.parts(build):
        report = (build / f"junit-{part}.xml").stat()
        if not report.st_size:  # its run was interrupted
            continue
        ended = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(report.st_mtime))
        for case, result, seconds, commit in test_report.read(build, part):
            if result == "failed":
                failed.add((case, commit))
            counts = result == "passed" and not commit.endswith("-dirty") and (case, commit) not in failed
            if counts and (case not in table or table[case].time <= ended):
                table[case] = Pass(case, commit, ended, f"{seconds:.0f}")
    rows = [Pass._fields, *(table[case] for case in sorted(table.keys() & long_cases(build)))]
    TABLE.write_text("".join("\t".join(row) + "\n" for row in rows), encoding="utf-8")


if __name__ == "__main__":
    {"order": order, "count": count, "record": record}[sys.argv[1]](Path(sys.argv[2]))
