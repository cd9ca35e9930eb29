#!/usr/bin/python3
"""The speed of `rollback --keep-writes` against that of _reindex, and the controller's memory."""

import json
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import TextIO

from bench_downtime import HOST
from bench_options import option_parser
from bench_report import Amount, Row, report
from bench_roll import BIN, FROM, NAME, TO, lab, ratio_row
from drover_lab import clusters, hosts, local, network, specs
from drover_lab.engine import entered
from drover_lab.shell import LabError

AIM, MEMORY_LIMIT, BATCH = 2, 1.25, 10_000
QUICK = ("--yes", "--waive", "T1", "--reason", "benchmark")


def start(*arguments: str) -> subprocess.Popen[str]:
    command = entered(network.namespace_path(HOST), [BIN / "drover", arguments[0], specs.load(NAME).folder(HOST), *arguments[1:]])
    return subprocess.Popen(command, env=hosts.environment(HOST) | local.variables(HOST), stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True)


def finish(process: subprocess.Popen[str], log: TextIO) -> float:
    """Returns the seconds from the first line of the copy to the end."""
    began = time.monotonic()
    is_copying = False
    for line in process.stdout or ():
        log.write(line)
        if "Copying the writes" in line and not is_copying:
            began, is_copying = time.monotonic(), True
    if process.wait() != 0:
        raise LabError(f"drover exited with {process.returncode}; see {log.name}")
    return time.monotonic() - began


def controller_megabytes() -> float:
    """The most that it has had."""
    pid = (local.directory(HOST) / "controller.pid").read_text().strip()
    return sum(map(int, re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="utf-8")))) / 1000


def measure(count: int, log: TextIO) -> tuple[list[Row], float]:
    """Also returns the peak memory."""
    lab("down", log=log)
    lab("up", "--hosts", "1", log=log)
    lab("images", FROM, TO, log=log)
    clusters.bring_up(NAME, FROM, [HOST], 1, "512m", "plain", None, "opensearch")
    client = specs.load(NAME).client
    for index in ("logs", "reindexed"):
        client.call("PUT", f"/{index}", {"settings": {"number_of_replicas": 0}})
    finish(start("upgrade", "--to", TO, "--accept-downtime", *QUICK), log)
    for first in range(0, count, BATCH):
        lines = ('{"index":{}}\n' + json.dumps({"n": n, "text": f"word{n % 1000} " * 20}) + "\n" for n in range(first, first + BATCH))
        client.call("POST", "/logs/_bulk?filter_path=errors", "".join(lines).encode())
    finish(start("rollback", *QUICK), log)
    copy = finish(start("rollback", "--keep-writes", "--yes"), log)
    memory = controller_megabytes()
    began = time.monotonic()
    # A direct answer has more headers than Python's client accepts.
    order = {"source": {"index": "logs"}, "dest": {"index": "reindexed"}}
    task = client.call("POST", "/_reindex?refresh&wait_for_completion=false", order)["task"]
    answer = client.call("GET", f"/_tasks/{task}?wait_for_completion=true&timeout=30m", timeout=1800)["response"]
    reindex = time.monotonic() - began
    local.remove(HOST)
    if answer["created"] != count:
        raise LabError(f"{answer['created']} of {count} documents were kept")
    label = f"{count:,} documents"
    return [(f"{label}: the copy, and _reindex, seconds", f"{copy:.1f}, {reindex:.1f}", "", True),
            ratio_row(f"{label}: copy / _reindex", copy / reindex, AIM),
            Amount(f"{label}: peak memory of the controller, MB", f"{memory:.0f}")], memory


def main() -> int:
    """Prints the table; returns 1 if a limit was exceeded."""
    arguments = option_parser("keep_writes").parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        (small, least), (large, most) = (measure(count, log) for count in (100_000, 1_000_000))
        lab("down", log=log)
    growth = Amount("peak memory, most / fewest documents", f"{most / least:.2f}", MEMORY_LIMIT)
    return report("keep_writes", "one run", [*small, *large, growth], arguments.record)


if __name__ == "__main__":
    sys.exit(main())
