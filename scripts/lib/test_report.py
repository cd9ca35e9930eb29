#!/usr/bin/env python3
"""Counts what ctest reported, for scripts/test: `count BUILD` prints one line, `record BUILD SECONDS` writes a page, and `failed BUILD
[MOST]` prints the lab and browser cases whose last result is no success, as ctest's -R takes them; none where they are more than MOST."""

import os
import re
import sys
import time
import xml.etree.ElementTree as xml
from fnmatch import fnmatchcase
from pathlib import Path

ALLOWED_SKIPS = Path(__file__).resolve().parents[2] / "tests/allowed_skips.txt"
UNLISTED = "skipped, which counts as failed"
RETRIED = "failed, then passed"
SLOWEST = 20
FINDING = re.compile(r"\S+: runtime error: .*|(?<=SUMMARY: )\w+Sanitizer: .*")


def may_skip(name: str) -> bool:
    """In CI, only a test that is listed with a reason."""
    if os.environ.get("CI", "") in ("", "0", "false"):
        return True
    patterns = re.findall(r"^([^#\s]+) +\S", ALLOWED_SKIPS.read_text(encoding="utf-8"), re.MULTILINE)
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def read(build: Path, part: str) -> list:
    """(name, result, seconds, commit) of each test in one report; result is passed, failed, skipped or UNLISTED."""
    commit = (build / f"junit-{part}.commit").read_text(encoding="utf-8").strip()
    found = []
    for case in xml.parse(build / f"junit-{part}.xml").getroot().iter("testcase"):
        status, skipped = case.get("status"), case.find("skipped")
        result = {"run": "passed", "fail": "failed"}.get(status, "skipped" if skipped is not None else "failed")
        # ctest calls a test without its program "notrun" as well: that is no skip that somebody chose.
        text = (skipped.get("message") or "") if skipped is not None else ""
        if result == "skipped" and not text.startswith("SKIP_"):
            result = "failed"
        # Python's unittest exits with 0 if it skipped some of its cases.
        if result == "passed" and re.search(r"^OK \(skipped=", case.findtext("system-out", ""), re.MULTILINE):
            result = "skipped"
        if result == "skipped" and not may_skip(case.get("name")):
            result = UNLISTED
        found.append((case.get("name"), result, float(case.get("time") or 0), commit))
    if not found:
        raise OSError(f"no test ran in the part '{part}'")
    return found


def parts(build: Path) -> list:
    """The names of the reports, oldest first."""
    reports = sorted(build.glob("junit-*.xml"), key=lambda path: path.stat().st_mtime)
    if not reports:
        raise OSError(f"{build} has no report")
    return [report.stem.removeprefix("junit-") for report in reports]


def read_parallel(build: Path) -> list:
    """The tests that are never retried."""
    return [case for part in parts(build) if not part.startswith("serial") for case in read(build, part)]


def read_serial(build: Path) -> list:
    """The lab and browser cases, each with its last result, or RETRIED if it passed after a failure."""
    cases = {}
    for part in parts(build):
        for name, result, seconds, commit in read(build, part) if part.startswith("serial") else []:
            if name in cases and "failed" in cases[name][0]:
                result = {"passed": RETRIED, "skipped": cases[name][0]}.get(result, result)
            cases[name] = (result, seconds, commit)
    return [(name, *rest) for name, rest in cases.items()]


def failed(build: Path, most: int = sys.maxsize) -> int:
    """Prints a regular expression of what has not passed; 1 where everything has, or more than `most` have not."""
    names = [name for name, result, _, _ in read_serial(build) if result.endswith("failed")]
    if not 0 < len(names) <= most:
        return 1
    print("^(" + "|".join(map(re.escape, names)) + ")$")
    return 0


def findings(build: Path) -> dict[str, list[str]]:
    """What the sanitizers say in the output of each failed test."""
    found: dict[str, list[str]] = {}
    for part in parts(build):
        for case in xml.parse(build / f"junit-{part}.xml").getroot().iterfind(".//testcase[@status='fail']"):
            found.setdefault(case.get("name", ""), []).extend(FINDING.findall(case.findtext("system-out", ""))[:1])
    return found


def count(build: Path) -> int:
    """Prints the summary line; 1 if a test failed or a report is missing."""
    try:
        serial = read_serial(build)
        cases = [*read_parallel(build), *serial]
    except (OSError, xml.ParseError) as e:
        print(f"test: no report of a part: {e}", file=sys.stderr)
        print("0 passed, 1 failed, 0 skipped")
        return 1
    if serial:
        print(f"test: {sum(took for _, _, took, _ in serial) / 60:.0f} min in lab and browser; the slowest cases:", file=sys.stderr)
        for name, _, took, _ in sorted(cases, key=lambda case: -case[2])[:SLOWEST]:
            print(f"{took:7.0f} s  {name}", file=sys.stderr)
    found = findings(build)
    for name, result, _, _ in cases:
        if result == UNLISTED:
            print(f"test: {name} was skipped: make it run, or give the reason in tests/allowed_skips.txt", file=sys.stderr)
        elif result == "failed":
            print(": ".join([f"test: {name} failed", *found.pop(name, [])]), file=sys.stderr)
    if retried := [name for name, result, _, _ in cases if result == RETRIED]:
        print(f"test: {len(retried)} more passed only on retry: {', '.join(retried)}")
    results = ["failed" if result == UNLISTED else result for _, result, _, _ in cases]
    print(", ".join(f"{results.count(kind)} {kind}" for kind in ("passed", "failed", "skipped")))
    return 1 if "failed" in results else 0


def record(build: Path, seconds: int) -> int:
    """Writes report.md into the build folder."""
    lab, quick = read_serial(build), read_parallel(build)
    commits = sorted({commit for *_, commit in [*lab, *quick]})
    lines = ["# The latest recorded run of the tests", "",
             f"{time.strftime('%Y-%m-%d')}, commit {', '.join(commits)}; the last part took {seconds // 60} min {seconds % 60} s. "
             "Written by `scripts/test --record`.", "", "## In the lab or a browser", "",
             f"{len(lab)} cases, {sum(took for _, _, took, _ in lab) / 60:.0f} min.", ""]
    lines += ["| case | result | time | commit |", "|---|---|---|---|"] if len(commits) > 1 else ["| case | result | time |", "|---|---|---|"]
    for name, result, took, commit in lab:
        lines.append(f"| {name} | {result} | {took:.1f} s |" + (f" {commit} |" if len(commits) > 1 else ""))
    bad = [name for name, result, _, _ in quick if result != "passed"]
    lines += ["", "## Other tests", "", f"{len(quick)} cases in {sum(t for _, _, t, _ in quick):.0f} s of test time; "
              + (f"not passed: {', '.join(bad)}" if bad else "all passed") + "."]
    page = build / "report.md"
    page.write_text("\n".join(lines) + "\n", encoding="utf-8")
    print(f"test: wrote {page}", file=sys.stderr)
    return 0


def main(arguments) -> int:
    """Runs `count BUILD`, `failed BUILD [MOST]` or `record BUILD SECONDS`."""
    build = Path(arguments[1])
    if arguments[0] == "record":
        return record(build, int(arguments[2]))
    return failed(build, *map(int, arguments[2:])) if arguments[0] == "failed" else count(build)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
