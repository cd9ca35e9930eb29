#!/usr/bin/env python3
"""Times a takeover and a hand-over between two controllers on PostgreSQL with mock agents, for scripts/bench."""

import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench_fleet import PLAYERS, allow_files
from bench_options import option_parser, positive
from bench_report import report
from bench_roll import ROOT, say

sys.path += [str(ROOT / "tests/bench/fleet"), str(ROOT / "tests/postgres")]
from server import Server, wait_until
from standbys import LEADS, Controller, FleetWithStandby

TAKEOVER, HAND_OVER = "the leader's machine is lost", "`drover controller hand-over`"
AIMS = {TAKEOVER: 15.0, HAND_OVER: 3.0}
PATIENCE = 300
# Each agent has a connection to both controllers and a journal.
FILES_PER_AGENT = 6


def connections(controller: Controller) -> int:
    """The TCP connections that it has accepted."""
    port = f":{int(controller.address.rpartition(':')[2]):04X}"
    rows = (line.split() for line in Path("/proc/net/tcp").read_text(encoding="ascii").splitlines())
    return sum(row[1].endswith(port) and row[3] == "01" for row in rows)


def connected(controller: Controller) -> int:
    """The hosts that have connected to it in its latest term."""
    term = controller.log.read_text(encoding="utf-8").rpartition("stands by")[2]
    return len({line.split()[-2] for line in term.splitlines() if line.endswith(" connected")})


def time_change(fleet: FleetWithStandby, leader: Controller, standby: Controller, change: Callable[[], object]) -> tuple[float, float]:
    """Seconds from `change` until the standby leads, and until it has all agents."""
    wait_until(lambda: connected(leader) == fleet.hosts <= connections(standby), "agents reach both controllers", PATIENCE)
    # An accepted connection may still be in its handshake.
    time.sleep(fleet.hosts / 100)
    terms = standby.said(LEADS)
    began = time.monotonic()
    change()
    wait_until(lambda: standby.said(LEADS) > terms, "the standby leads", PATIENCE)
    leads = time.monotonic() - began
    wait_until(lambda: connected(standby) == fleet.hosts, "all agents connect", PATIENCE)
    return leads, time.monotonic() - began


def play(fleet: FleetWithStandby) -> None:
    """Starts the agent's real session and journal for each host."""
    members = fleet.folder / "members"
    members.write_text("".join(f"{host} search-{host // 3} node-{host} 2.17.1\n" for host in range(fleet.hosts)), encoding="ascii")
    with open(fleet.folder / "players.log", "w", encoding="utf-8") as log:
        addresses = f"{fleet.first.address},{fleet.second.address}"
        fleet.players = subprocess.Popen([PLAYERS, "work", fleet.identities, addresses, members, fleet.folder / "hosts.d"],
                                         stdout=log, stderr=log)


def measure(fleet: FleetWithStandby, runs: int) -> dict[str, list[tuple[float, float]]]:
    """In each run the first controller is lost, comes back, and gets the lead handed back."""
    first, second = fleet.first, fleet.second
    found: dict[str, list[tuple[float, float]]] = {TAKEOVER: [], HAND_OVER: []}
    fleet.enrol()
    fleet.start()
    play(fleet)
    for number in range(1, runs + 1):
        found[TAKEOVER].append(time_change(fleet, first, second, first.lose_machine))
        first.start("stands by")
        found[HAND_OVER].append(time_change(fleet, second, first, lambda: second.cli("controller", "hand-over").check_returncode()))
        say(f"run {number} of {runs}: " + "; ".join(f"{what}: {times[-1][0]:.1f} s, {times[-1][1]:.1f} s" for what, times in found.items()))
    return found


def main() -> int:
    """Prints the table."""
    parser = option_parser("failover", runs=3)
    parser.add_argument("--hosts", type=positive, default=1_000)
    arguments = parser.parse_args()
    allow_files(FILES_PER_AGENT * arguments.hosts)
    with tempfile.TemporaryDirectory(prefix="drover-bench-") as directory, Server(durable=True) as server:
        fleet = FleetWithStandby(Path(directory), arguments.hosts, server)
        try:
            found = measure(fleet, arguments.runs)
        finally:
            fleet.stop()
    rows = []
    for what, times in found.items():
        for until, seconds in zip(("a controller leads", "all agents are connected"), zip(*times, strict=True), strict=True):
            rows.append((f"{what}: {until}", f"{statistics.median(seconds):.1f} s, at most {max(seconds):.1f} s",
                         f"≤ {AIMS[what]:g} s", max(seconds) <= AIMS[what]))
    return report("failover", f"{arguments.hosts:,} agents, median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
