#!/usr/bin/env python3
"""Times one rolling upgrade with direct endpoints and through the agents, for scripts/bench."""

import json
import re
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path
from subprocess import run
from typing import TextIO

from bench_options import option_parser
from bench_report import report
from bench_roll import BIN, FROM, HOME, HOSTS, NAME, TO, check_versions, fresh_cluster, lab, ratio_row, say

AIM = 1.05
DIRECT, AGENTS = "direct", "through the agents"


def roll(way: str, log: TextIO) -> float:
    """Seconds that `drover upgrade --yes` takes on a fresh cluster, including its plan and checks."""
    fresh_cluster(log)
    lab("drover", "up", "--bin", str(BIN), "--hosts", HOSTS, log=log)
    text = (HOME / "clusters" / f"{NAME}.yaml").read_text(encoding="utf-8")
    if way == AGENTS:
        text, count = re.subn(r"(?m)^endpoints:.*", "endpoints: {via: agents, scheme: http}", text)
        if count != 1:
            sys.exit("bench: the lab's cluster file has no endpoints line")
        for host in HOSTS.split(","):
            with open(HOME / "hosts" / host / "agent.yaml", "a", encoding="utf-8") as policy:
                policy.write("reach: [9200]\n")
    file = HOME / f"{NAME}-measured.yaml"
    file.write_text(text, encoding="utf-8")
    return timed_upgrade(file, log)


def timed_upgrade(file: Path, log: TextIO) -> float:
    """Applies the cluster file, and upgrades the cluster."""
    drover = [str(BIN / "drover"), "--address", f"unix://{HOME}/drover/control.sock"]
    run([*drover, "cluster", "apply", str(file)], stdout=log, stderr=log, check=True)
    began = time.monotonic()
    done = run([*drover, "upgrade", NAME, "--to", TO, "--yes"], stdout=log, stderr=log, check=False)
    seconds = round(time.monotonic() - began, 2)
    if done.returncode != 0:
        sys.exit(f"bench: drover upgrade ended with {done.returncode}: see {log.name}")
    check_versions(log)
    return seconds


def compare(name: str, ways: tuple[str, str], one_roll: Callable[[str, TextIO], float]) -> int:
    """Prints the JSON and the table."""
    arguments = option_parser(name, runs=3).parse_args()
    seconds: dict[str, list[float]] = {way: [] for way in ways}
    with open(arguments.log, "a", encoding="utf-8") as log:
        lab("images", FROM, TO, log=log)
        for number in range(1, arguments.runs + 1):
            # The order alternates, so that neither always has the warmer machine.
            for way in ways if number % 2 else reversed(ways):
                seconds[way].append(one_roll(way, log))
                say(f"run {number} of {arguments.runs}: {way} {seconds[way][-1]} s")
        lab("down", log=log)
    medians = {way: statistics.median(times) for way, times in seconds.items()}
    rows = [(f"{way}, seconds", f"{median:.1f}", "", True) for way, median in medians.items()]
    rows.append(ratio_row(f"{ways[1]} / {ways[0]}", medians[ways[1]] / medians[ways[0]], AIM))
    print(json.dumps(seconds, indent=1))
    return report(name, f"median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(compare("tunnel", (DIRECT, AGENTS), roll))
