#!/usr/bin/env python3
"""The time of `drover host add` for one new host and for ten, for scripts/bench."""

import contextlib
import json
import os
import statistics
import sys
import time
from pathlib import Path

from bench_options import option_parser
from bench_report import Row, report
from bench_roll import BIN, lab, say
from drover_lab import network
from drover_lab.machines import owner, ssh_hosts
from drover_lab.machines.debian import HOST
from drover_lab.shell import LabError, run

MANY = 10
AIM = 3.0


def busy_seconds() -> float:
    """The CPU time of this machine, which runs all hosts."""
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text(encoding="ascii").split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def measure(count: int) -> tuple[float, float, float]:
    """Seconds: elapsed, of all CPUs, and of the CPU for drover and its ssh processes."""
    names = ssh_hosts.NAMES[:count]
    began, busy = time.monotonic(), busy_seconds()
    done = owner.script(f"TIMEFORMAT='%U %S'; time sudo drover host add --yes {' '.join(f'admin@{name}' for name in names)}")
    elapsed, busy = time.monotonic() - began, busy_seconds() - busy
    if done.returncode != 0:
        raise LabError(done.stdout + done.stderr)
    for name in names:
        ssh_hosts.CONTROL.sh(f"drover host revoke --yes {name}")
        ssh_hosts.machine(name).sh(ssh_hosts.documented("remove"))
    say(f"{count}: {elapsed:.1f} s")
    return elapsed, busy, sum(map(float, done.stderr.split()[-2:]))


def compare(label: str, runs: int) -> list[Row]:
    one, many = ([statistics.median(values) for values in zip(*(measure(count) for _ in range(runs)), strict=True)] for count in (1, MANY))
    ratio = many[0] / one[0]
    return [(f"{label}: one host, ten hosts, seconds", f"{one[0]:.1f}, {many[0]:.1f}", "", True),
            (f"{label}: ten hosts / one host", f"{ratio:.1f}", f"≤ {AIM:g}", ratio <= AIM),
            (f"{label}: CPU seconds for ten, in all and of drover with ssh", f"{many[1]:.1f}, {many[2]:.1f}", "", True)]


def limit_link(name: str) -> None:
    """Each host gets its own 100 Mbit/s."""
    peer = ssh_hosts.machine(name).sh("cat /sys/class/net/eth0/iflink")
    inside = ["nsenter", f"--net={network.namespace_path(HOST)}"]
    [link] = [link["ifname"] for link in json.loads(run([*inside, "ip", "-j", "link"]).stdout) if link["ifindex"] == int(peer)]
    run([*inside, "tc", "qdisc", "add", "dev", link, "root", "tbf", "rate", "100mbit", "burst", "256k", "latency", "200ms"])


def main() -> int:
    arguments = option_parser("hosts", runs=3).parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        lab("down", log=log)
        try:
            with contextlib.redirect_stderr(log):
                ssh_hosts.up(MANY, BIN.parent)
                ssh_hosts.CONTROL.sh("apt-get install -y /home/owner/drover*.deb")
            rows = compare("unlimited network", arguments.runs)
            ssh_hosts.each(limit_link, ssh_hosts.NAMES[:MANY])
            rows += compare("100 Mbit/s per host", arguments.runs)
        except LabError as error:
            sys.exit(f"bench: {error}")
        finally:
            lab("down", log=log)
    return report("hosts", f"median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
