#!/usr/bin/env python3
"""Times what single-host mode adds before a plan appears, for scripts/bench."""

import json
import os
import shutil
import signal
import statistics
import sys
import time
from pathlib import Path
from subprocess import run
from typing import TextIO

from bench_options import option_parser
from bench_report import report
from bench_roll import BIN, FROM, HOME, LAB, NAME, TO, lab, say

AIM_SECONDS = 3.0
STATE = HOME / "hosts/h1/local"
FIRST, LATER, FLEET = "first use", "later use, nothing running", "a running controller, cluster registered"


def plan(arguments: list[str], log: TextIO) -> float:
    """Seconds until `drover plan` has printed a plan that can start."""
    command = [str(LAB), "host", "exec", "h1", "--", str(BIN / "drover"), "plan", *arguments, "--to", TO, "--strategy", "full"]
    began = time.monotonic()
    done = run(command, env=os.environ | {"DROVER_LOCAL_DIR": str(STATE)}, stdout=log, stderr=log, check=False)
    if done.returncode != 0:
        sys.exit(f"bench: drover plan ended with {done.returncode}: see {log.name}")
    return round(time.monotonic() - began, 3)


def stop_supervisor() -> None:
    pid = int((STATE / "supervisor.pid").read_text(encoding="ascii"))
    os.kill(pid, signal.SIGTERM)
    run(["flock", "--timeout", "60", str(STATE / "supervisor.lock"), "true"], check=True)


def measure(runs: int, log: TextIO) -> dict[str, list[float]]:
    lab("down", log=log)
    lab("up", "--hosts", "1", log=log)
    lab("images", FROM, TO, log=log)
    lab("cluster", "up", NAME, "--version", FROM, "--hosts", "h1", "--members-per-host", "2", "--style", "plain", log=log)
    project = str(Path(HOME, "hosts/h1/projects", NAME))
    seconds: dict[str, list[float]] = {FIRST: [], LATER: [], FLEET: []}
    # Run 0 warms up the nodes' JVMs and is not counted.
    for number in range(runs + 1):
        shutil.rmtree(STATE, ignore_errors=True)
        times = {FIRST: plan([project], log)}
        stop_supervisor()
        times[LATER] = plan([project], log)
        times[FLEET] = plan([NAME, "--address", f"unix://{STATE}/control.sock"], log)
        stop_supervisor()
        say(f"run {number} of {runs}: {times}")
        for way in times if number > 0 else ():
            seconds[way].append(times[way])
    return seconds


def main() -> int:
    """Prints the JSON and the table."""
    arguments = option_parser("local", runs=5).parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        seconds = measure(arguments.runs, log)
        lab("down", log=log)
    medians = {way: statistics.median(times) for way, times in seconds.items()}
    added = {way: medians[way] - medians[FLEET] for way in (FIRST, LATER)}
    rows = [(f"{way}, seconds", f"{median:.2f}", "", True) for way, median in medians.items()]
    rows += [(f"added on {way}, seconds", f"{extra:.2f}", f"≤ {AIM_SECONDS:g}", extra <= AIM_SECONDS) for way, extra in added.items()]
    print(json.dumps(seconds, indent=1))
    return report("local", f"median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
