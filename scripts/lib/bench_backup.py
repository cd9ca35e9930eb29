#!/usr/bin/env python3
"""The downtime of `drover backup`, what a second one sends, and Drover's memory during a backup and a restore."""

import contextlib
import os
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import TextIO

from bench_data import INDEXES, LargeData
from bench_downtime import HOST, RESTART, Client, disk_bytes, upgrade
from bench_options import option_parser
from bench_report import Amount, Row, report
from bench_roll import BIN, FROM, NAME, lab, ratio_row, say
from drover_lab import clusters, hosts, local, network, processes, sftp, specs
from drover_lab.engine import entered
from drover_lab.shell import LabError

STORAGE = "h2"
DOWNTIME_AIM, SENT_LIMIT, MEMORY_LIMIT = 1.25, 1.25, 1.25
CHANGED_BYTES = 20_000_000
BACKUP = ["backup", "--accept-downtime"]


def peak_megabytes() -> float:
    """The sum of the peaks of Drover's running programs. restic is not one of them."""
    total = 0
    for pid in processes.in_namespace(network.namespace_path(HOST)):
        with contextlib.suppress(OSError):  # it has exited
            found = re.match(r"Name:\s+drover.*VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="utf-8"), re.DOTALL)
            total += int(found[1]) if found else 0
    return total * 1024 / 1e6


def drover(arguments: list[str], tools: Path, log: TextIO) -> tuple[float, float]:
    """Returns its seconds and its megabytes of memory."""
    environment = hosts.environment(HOST) | local.variables(HOST) | {
        "RESTIC_REPOSITORY": f"sftp:storage:{tools.parent}/repository", "RESTIC_PASSWORD": "bench",
        "RESTIC_CACHE_DIR": str(tools.parent / "cache")}
    environment["PATH"] += os.pathsep + str(tools)
    command = entered(network.namespace_path(HOST), [BIN / "drover", *arguments, "--yes", specs.load(NAME).folder(HOST)])
    start, peak = time.monotonic(), 0.0
    with subprocess.Popen(command, env=environment, stdout=log, stderr=log) as process:
        while process.poll() is None:
            peak = max(peak, peak_megabytes())
            time.sleep(0.25)
    if process.returncode != 0:
        raise LabError(f"drover exited with {process.returncode}; see {log.name}")
    return time.monotonic() - start, peak


def measure(gigabytes: float, runs: int, tools: Path, log: TextIO) -> tuple[list[Row], float]:
    """Also returns the peak of memory."""
    clusters.bring_up(NAME, FROM, [HOST], 1, "256m", "plain", None, "opensearch")
    data, repository = LargeData(NAME, gigabytes, tools), str(tools.parent / "repository")
    settings = {"number_of_replicas": 0, "merge.policy.segments_per_tier": 10_000}
    for index in INDEXES:
        data.call("PUT", f"/{index}", {"settings": settings, "mappings": {"enabled": False}})
    data.write(data.size, seed=0)
    first, peak = drover(BACKUP, tools, log)
    samples = []
    for number in range(1, runs + 1):
        data.write(CHANGED_BYTES, seed=number)
        os.sync()
        restart = sum(upgrade(RESTART, FROM, log))
        before, client = disk_bytes(repository), Client()
        client.start()
        seconds, memory = drover(BACKUP, tools, log)
        start, end = client.longest_gap()
        peak = max(peak, memory)
        samples.append((restart, end - start, seconds, disk_bytes(repository) - before))
        say(f"{gigabytes:g} GB, run {number} of {runs}: down for {end - start:.2f} s, a restart {restart:.2f} s")
    restore, memory = drover(["restore"], tools, log)
    restart, down, later, sent = (statistics.median(column) for column in zip(*samples, strict=True))
    label, peak = f"{gigabytes:g} GB", max(peak, memory)
    return [(f"{label}: downtime of a backup, and of {RESTART}, seconds", f"{down:.2f}, {restart:.2f}", "", True),
            ratio_row(f"{label}: downtime, backup / plain restart", down / restart, DOWNTIME_AIM),
            Amount(f"{label}: a later backup, bytes sent / bytes indexed since", f"{sent / CHANGED_BYTES:.2f}", SENT_LIMIT),
            (f"{label}: first backup, later backup, restore, seconds", f"{first:.0f}, {later:.0f}, {restore:.0f}", "", True),
            Amount(f"{label}: peak memory of Drover's programs, MB", f"{peak:.0f}")], peak


def main() -> int:
    """Prints the table; returns 1 if a limit was exceeded."""
    parser = option_parser("backup", runs=3)
    parser.add_argument("--gigabytes", type=float, nargs="+", default=[0.4, 4])
    arguments = parser.parse_args()
    rows, peaks = [], []
    with open(arguments.log, "a", encoding="utf-8") as log:
        for size in sorted(arguments.gigabytes):
            lab("down", log=log)
            lab("up", "--hosts", "2", log=log)
            lab("images", FROM, log=log)
            with sftp.server(STORAGE) as tools:
                measured, peak = measure(size, arguments.runs, tools, log)
            local.remove(HOST)
            rows += measured
            peaks.append(peak)
        lab("down", log=log)
    rows.append(Amount("peak memory, largest / smallest data", f"{peaks[-1] / peaks[0]:.2f}", MEMORY_LIMIT))
    return report("backup", f"median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
