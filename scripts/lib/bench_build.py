#!/usr/bin/python3
"""CPU time of a clean release build of this commit and of another one, for scripts/bench."""

import argparse
import os
import resource
import subprocess
import sys
import tempfile
from pathlib import Path

from bench_roll import ROOT, machine, put_part, say

LIMIT = 0.55
BEGIN, END = "<!-- build -->\n", "<!-- /build -->\n"


def git(*arguments: str) -> str:
    """What git answers in this tree."""
    return subprocess.run(["git", "-C", ROOT, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def cpu_seconds(commit: str, folder: Path, log) -> float:
    """Of `scripts/build release` in a fresh copy of the commit: one job, no ccache."""
    folder.mkdir()
    with subprocess.Popen(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE) as archive:
        subprocess.run(["tar", "-x", "-C", folder], stdin=archive.stdout, check=True)
    # An older commit may need packages that this one does not.
    subprocess.run([folder / "scripts/setup", "build"], stdout=log, stderr=log, check=True)
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run([folder / "scripts/build", "release"], stdout=log, stderr=log, check=False,
                          env=os.environ | {"CCACHE_DISABLE": "1", "DROVER_BUILD_JOBS": "1"})
    if done.returncode != 0:
        sys.exit(f"bench: {commit} does not build: see {log.name}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main() -> int:
    """Measures and prints; 1 where the limit was not kept."""
    parser = argparse.ArgumentParser(prog="scripts/bench build")
    parser.add_argument("--against", default="2683992", help="the commit to compare with")
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--log", required=True)
    arguments = parser.parse_args()
    rows = []
    with tempfile.TemporaryDirectory(prefix="drover-bench-", dir="/var/tmp") as folder, open(arguments.log, "a", encoding="utf-8") as log:
        for name in (arguments.against, "HEAD"):
            commit = git("rev-parse", "--short=7", name)
            files = sum(path.endswith(".cc") for path in git("ls-tree", "-r", "--name-only", commit).splitlines())
            rows.append((commit, files, cpu_seconds(commit, Path(folder) / str(len(rows)), log)))
            say(f"{commit}: {rows[-1][2]:.0f} s of CPU time")
    ratio = rows[1][2] / rows[0][2]
    table = "\n".join(["| commit | .cc files | CPU time, s |", "|---|---|---|", *(f"| {c} | {n} | {s:.0f} |" for c, n, s in rows),
                       "", f"This one / the other: **{ratio:.2f}** (≤ {LIMIT} {'✔' if ratio <= LIMIT else '✘'})."])
    print(machine())
    print(table)
    if arguments.record:
        put_part(BEGIN, END, "## A clean build (`scripts/bench build`)\n\n`scripts/build release`: the programs, one job, no ccache.",
                 "one run", table)
    return 0 if ratio <= LIMIT else 1


if __name__ == "__main__":
    sys.exit(main())
