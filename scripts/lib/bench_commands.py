#!/usr/bin/env python3
"""scripts/bench commands: how many sequences of tests/commands one process plays in an hour."""

import argparse
import re
import resource
import subprocess
import sys
import time

from bench_report import ROOT, add_record_option, report

AIM = 5_000


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=200)
    parser.add_argument("--log", help=argparse.SUPPRESS)
    add_record_option(parser)
    asked = parser.parse_args()
    began = time.monotonic()
    done = subprocess.run([ROOT / "build/release/bin/drover_commands", "--seeds", str(asked.seeds)],
                          capture_output=True, text=True, check=False)
    seconds, used = time.monotonic() - began, resource.getrusage(resource.RUSAGE_CHILDREN)
    counts = re.search(r"\d+ commands, \d+ rollouts", done.stdout)
    if done.returncode != 0 or counts is None:
        sys.exit(f"bench: a sequence failed:\n{done.stdout}{done.stderr}")
    per_core = asked.seeds * 3600 / (used.ru_utime + used.ru_stime)
    rows = [("sequences per hour of CPU time", f"{per_core:,.0f}", f"≥ {AIM:,}", per_core >= AIM),
            ("seconds for the sample", f"{seconds:.0f}", "", True)]
    return report("commands", f"{asked.seeds} sequences with {counts[0]}", rows, asked.record)


if __name__ == "__main__":
    sys.exit(main())
