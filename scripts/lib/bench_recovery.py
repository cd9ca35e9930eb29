#!/usr/bin/env python3
"""Runs the lab's case that kills the controller at each step of an upgrade, for scripts/bench: prints how soon it acts again."""

import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from bench_options import option_parser
from bench_report import report
from bench_roll import BIN

CASE = [BIN / "drover_lab_test", "--gtest_filter=ControllerKillTest.AtEachStepOfOneUpgrade"]
LIMIT_MS = 5000


def measure(runs: int, log) -> list:
    """The rows of all runs: aimed_at, stood_at, action_ms, recovered_ms, all_agents_ms."""
    rows = []
    for number in range(1, runs + 1):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder) / "rows.json"
            done = subprocess.run(CASE, stdout=log, stderr=log, env=os.environ | {"DROVER_RECOVERY_FILE": str(path)},
                                  check=False)
            if done.returncode != 0:
                sys.exit(f"bench: {CASE[0].name} ended with {done.returncode}: see {log.name}")
            rows += json.loads(path.read_text(encoding="utf-8"))
        print(f"bench: run {number} of {runs}", file=sys.stderr, flush=True)
    return rows


def figures(rows: list) -> list:
    """The median and maximum time to each milestone."""
    found = []
    for what, key, limit in (("next action", "action_ms", LIMIT_MS), ("rollouts recovered", "recovered_ms", None),
                             ("all agents connected", "all_agents_ms", None)):
        values = [r[key] for r in rows if key in r]
        found.append((f"{what}, ms", f"{statistics.median(values):.0f}, at most {max(values)}", f"≤ {limit}" if limit else "",
                      limit is None or max(values) <= limit))
    return found


def main() -> int:
    """Measures and prints."""
    arguments = option_parser("recovery", runs=1).parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        rows = measure(arguments.runs, log)
    print(json.dumps(rows, indent=1))
    return report("recovery", f"{len(rows)} kills", figures(rows), arguments.record)


if __name__ == "__main__":
    sys.exit(main())
