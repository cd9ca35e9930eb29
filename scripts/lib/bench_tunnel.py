#!/usr/bin/python3
"""Times one rolling upgrade with direct endpoints and through the agents, for scripts/bench."""

import json
import re
import statistics
import sys
import time
from subprocess import run
from typing import TextIO

from bench_options import option_parser
from bench_roll import BIN, FROM, HOME, HOSTS, NAME, TO, check_versions, fresh_cluster, lab, put_part, say, table

LIMIT = 1.05
DIRECT, AGENTS = "direct", "through the agents"
BEGIN, END = "<!-- tunnel -->\n", "<!-- /tunnel -->\n"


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
    drover = [str(BIN / "drover"), "--address", f"unix://{HOME}/drover/control.sock"]
    run([*drover, "cluster", "apply", str(file)], stdout=log, stderr=log, check=True)
    began = time.monotonic()
    done = run([*drover, "upgrade", NAME, "--to", TO, "--yes"], stdout=log, stderr=log, check=False)
    seconds = round(time.monotonic() - began, 2)
    if done.returncode != 0:
        sys.exit(f"bench: drover upgrade ended with {done.returncode}: see {log.name}")
    check_versions(log)
    return seconds


def measure(runs: int, log: TextIO) -> dict[str, list[float]]:
    """The times of each way. The order alternates, so that neither always has the warmer machine."""
    seconds: dict[str, list[float]] = {DIRECT: [], AGENTS: []}
    lab("images", FROM, TO, log=log)
    for number in range(1, runs + 1):
        for way in (DIRECT, AGENTS) if number % 2 else (AGENTS, DIRECT):
            seconds[way].append(roll(way, log))
            say(f"run {number} of {runs}: {way} {seconds[way][-1]} s")
    return seconds


def main() -> int:
    """Prints the JSON and the table; returns 1 if the limit was exceeded."""
    arguments = option_parser("tunnel", runs=3).parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        seconds = measure(arguments.runs, log)
        lab("down", log=log)
    medians = {way: statistics.median(times) for way, times in seconds.items()}
    ratio = medians[AGENTS] / medians[DIRECT]
    text = table([*((f"{way}, seconds", f"{median:.1f}", "", True) for way, median in medians.items()),
                  (f"{AGENTS} / {DIRECT}", f"{ratio:.2f}", f"≤ {LIMIT}", ratio <= LIMIT)])
    print(json.dumps(seconds, indent=1))
    print(text)
    if arguments.record:
        head = ("## REST through the agents (`scripts/bench tunnel`)\n\n"
                "The upgrade of `scripts/bench roll`, with a list of endpoints and with `endpoints: {via: agents}`.")
        put_part(BEGIN, END, head, f"median of {arguments.runs}", text)
    return 0 if ratio <= LIMIT else 1


if __name__ == "__main__":
    sys.exit(main())
