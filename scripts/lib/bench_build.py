#!/usr/bin/env python3
"""CPU time of a clean release build of this commit, and optionally of another one, for scripts/bench."""

import os
import resource
import subprocess
import sys
import tempfile
from pathlib import Path

from bench_options import option_parser
from bench_report import git, report
from bench_roll import ROOT, say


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
    """Measures and prints."""
    parser = option_parser("build")
    parser.add_argument("--against", help="a commit to compare with")
    arguments = parser.parse_args()
    rows = []
    with tempfile.TemporaryDirectory(prefix="drover-bench-", dir="/var/tmp") as folder, open(arguments.log, "a", encoding="utf-8") as log:
        for name in filter(None, (arguments.against, "HEAD")):
            commit = git("rev-parse", "--short=7", name)
            files = sum(path.endswith(".cc") for path in git("ls-tree", "-r", "--name-only", commit).splitlines())
            rows.append((commit, files, cpu_seconds(commit, Path(folder) / str(len(rows)), log)))
            say(f"{commit}: {rows[-1][2]:.0f} s of CPU time")
    figures = [(f"{commit} ({files} `.cc` files), CPU seconds", f"{seconds:.0f}", "", True) for commit, files, seconds in rows]
    return report("build", "one run", figures, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
