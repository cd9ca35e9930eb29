#!/usr/bin/env python3
"""Measures one drover-controller with many agents that are played on this machine, for scripts/bench."""

import contextlib
import json
import math
import os
import re
import resource
import signal
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from bench_options import option_parser
from bench_report import Amount, Row, report
from bench_roll import BIN, ROOT, say

PLAYERS = BIN / "drover_bench_fleet"
# What is asked for with 10,000 agents; CPU and memory hold for any number.
ALL = 10_000
LIMITS = {"host ls": 0.5, "cluster discover": 3.0, "back": 90.0, "cpu": 5.0, "memory": 145.0, "question": 50.0}
# Open files of a process beside its connections.
SPARE_FILES = 500
PATIENCE = 300


def cpu(pid: int) -> float:
    """Seconds of CPU that a process has used."""
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def resident(pid: int) -> int:
    """Its memory, in KB."""
    match = re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="ascii"))
    return int(match.group(1)) if match else 0


def free_port() -> int:
    """A port of 127.0.0.1 that nobody uses now."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Fleet:
    """A controller with a folder of its own, and the agents that are played."""

    def __init__(self, folder: Path, hosts: int) -> None:
        self.folder, self.hosts = folder, hosts
        self.address = f"127.0.0.1:{free_port()}"
        self.identities, self.data, self.socket = folder / "hosts", folder / "data", folder / "control.sock"
        self.controller: subprocess.Popen | None = None
        self.players: subprocess.Popen | None = None

    def enrol(self) -> None:
        """Makes the hosts known before the controller starts."""
        subprocess.run([PLAYERS, "enrol", self.identities, self.data, str(self.hosts)], check=True)

    def start(self) -> None:
        """Starts the controller, and waits until it serves."""
        settings = self.folder / "controller.yaml"
        settings.touch()
        log = self.folder / "controller.log"
        with open(log, "w", encoding="utf-8") as output:
            self.controller = subprocess.Popen(
                [BIN / "drover-controller", "--config", settings, "--data-folder", self.data, "--socket", self.socket,
                 "--listen", self.address, "--advertise", self.address], stderr=output)
        while "serves agents" not in log.read_text(encoding="utf-8"):
            if self.controller.poll() is not None:
                sys.exit(f"bench: the controller ended: {log.read_text(encoding='utf-8')}")
            time.sleep(0.01)

    def play(self) -> None:
        """Starts the agents; all dial at once."""
        with open(self.folder / "players.log", "w", encoding="utf-8") as log:
            self.players = subprocess.Popen([PLAYERS, "play", self.identities, self.address], stdout=subprocess.PIPE,
                                            stderr=log, text=True)

    def hear(self, word: str) -> float:
        """Waits until the players say it, and returns at which second of theirs."""
        signal.alarm(PATIENCE)
        for line in self.players.stdout:
            said, seconds = line.split()
            if said == word:
                signal.alarm(0)
                return float(seconds)
        sys.exit(f"bench: the players ended: {(self.folder / 'players.log').read_text(encoding='utf-8')}")

    def drover(self, *words: str) -> float:
        """Runs a command of an operator; how many seconds it took."""
        began = time.monotonic()
        subprocess.run([BIN / "drover", "--address", f"unix://{self.socket}", *words], stdout=subprocess.DEVNULL,
                       stderr=subprocess.DEVNULL, check=True)
        return time.monotonic() - began

    def ask(self, seconds: int) -> list[float]:
        """p50, p99 and the longest of questions over agents, in ms."""
        done = subprocess.run([PLAYERS, "ask", self.identities, self.socket, str(seconds)], stdout=subprocess.PIPE, text=True,
                              check=True)
        return [float(word) for word in done.stdout.split()]

    def events(self, after: int) -> tuple[int, int]:
        """How many events came after that one, and in how many commits."""
        with contextlib.closing(sqlite3.connect(f"file:{self.data}/drover.db?mode=ro", uri=True)) as db:
            return db.execute("SELECT count(*), count(DISTINCT at_ms) FROM records WHERE sequence > ?", (after,)).fetchone()

    def newest_event(self) -> int:
        """Its sequence."""
        with contextlib.closing(sqlite3.connect(f"file:{self.data}/drover.db?mode=ro", uri=True)) as db:
            return db.execute("SELECT coalesce(max(sequence), 0) FROM records").fetchone()[0]

    def stop(self) -> None:
        """Ends both."""
        for process in (self.players, self.controller):
            if process is not None and process.poll() is None:
                process.kill()
                process.wait()


@contextlib.contextmanager
def beside(fleet: Fleet, *words: str) -> Iterator[None]:
    """The same command of an operator over and over, meanwhile."""
    command = [str(BIN / "drover"), "--address", f"unix://{fleet.socket}", *words]
    loop = subprocess.Popen(["bash", "-c", 'while "$@"; do :; done', "loop", *command], stdout=subprocess.DEVNULL,
                            stderr=subprocess.DEVNULL, start_new_session=True)
    try:
        time.sleep(0.5)
        yield
    finally:
        os.killpg(loop.pid, signal.SIGKILL)
        loop.wait()


def connect(fleet: Fleet) -> dict[str, float]:
    """All agents dial at once; time, CPU and memory for each."""
    fleet.start()
    pid = fleet.controller.pid
    empty, before = resident(pid), cpu(pid)
    fleet.play()
    found = {"connected": fleet.hear("all"), "connect cpu": (cpu(pid) - before) * 1000 / fleet.hosts}
    # Each has sent a report, and what the handshakes needed is free again.
    time.sleep(40)
    return found | {"memory": (resident(pid) - empty) / fleet.hosts}


def operate(fleet: Fleet) -> dict[str, float]:
    """What operators wait for."""
    found = {}
    for words in (("host", "ls"), ("status",), ("cluster", "discover")):
        before = cpu(fleet.controller.pid)
        found[" ".join(words)] = statistics.median(fleet.drover(*words) for _ in range(3))
        found[" ".join(words) + " cpu"] = (cpu(fleet.controller.pid) - before) / 3
    found["question alone"] = fleet.ask(10)[1]
    with beside(fleet, "cluster", "discover"):
        found["question"] = fleet.ask(15)[1]
    return found


def come_back(fleet: Fleet) -> dict[str, float]:
    """kill -9 of the controller, and a new one at once."""
    fleet.controller.kill()
    fleet.controller.wait()
    fleet.start()
    lost, back = fleet.hear("lost"), fleet.hear("all")
    return {"back": back - lost, "cpu": cpu(fleet.controller.pid) * 1000 / fleet.hosts}


def lose(fleet: Fleet) -> dict[str, float]:
    """All hosts go at once."""
    time.sleep(2)
    newest = fleet.newest_event()
    fleet.players.kill()
    fleet.players.wait()
    began = time.monotonic()
    while fleet.events(newest)[0] < fleet.hosts:
        if time.monotonic() - began > PATIENCE:
            sys.exit("bench: the controller has not noticed that all hosts are gone")
        time.sleep(0.05)
    return {"lost": time.monotonic() - began, "commits": fleet.events(newest)[1]}


def measure(hosts: int, folder: Path) -> dict[str, float]:
    """All figures of a fleet of that size."""
    fleet = Fleet(folder, hosts)
    found = {}
    try:
        say(f"enrolling {hosts} hosts")
        fleet.enrol()
        for part in (connect, operate, come_back, lose):
            found |= part(fleet)
            say(f"{part.__name__}: {json.dumps({name: round(value, 3) for name, value in found.items()})}")
    finally:
        fleet.stop()
    return found


def rows(found: dict[str, float], hosts: int) -> list[Row]:
    """The commits depend on the time, so they have only an aim."""
    table = (("All agents connect at once", "connected", "s"), ("CPU per connection", "connect cpu", "ms"),
             ("Memory per agent", "memory", "KB"), ("`drover host ls`", "host ls", "s"), ("`drover status`", "status", "s"),
             ("`drover cluster discover`", "cluster discover", "s"), ("CPU for `discover`", "cluster discover cpu", "s"),
             ("Agent query, p99", "question alone", "ms"), ("Agent query during repeated `discover`, p99", "question", "ms"),
             ("All agents reconnect after SIGKILL", "back", "s"), ("CPU per reconnection", "cpu", "ms"),
             ("Recording the loss of all hosts", "lost", "s"), ("Commits for that", "commits", ""))
    per_agent = ("memory", "cpu")
    # One for all that are lost within 100 ms.
    limits = LIMITS | {"commits": math.ceil(found["lost"] * 10) + 1}
    result = []
    for what, name, unit in table:
        limit = limits.get(name) if hosts == ALL or name in per_agent else None
        figure = f"{found[name]:.{0 if name == 'commits' else 2 if found[name] < 10 else 0}f} {unit}".strip()
        if name == "memory":
            result.append(Amount(what, figure, limit))
            continue
        result.append((what, figure, "" if limit is None else f"≤ {limit:g} {unit}".strip(), limit is None or found[name] <= limit))
    return result


def allow_files(hosts: int) -> None:
    """Each played agent is a connection of this program's children."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard != resource.RLIM_INFINITY and hard < hosts + SPARE_FILES:
        sys.exit(f"bench: {hosts} agents need {hosts + SPARE_FILES} open files, and this shell allows {hard}: ulimit -Hn")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def main() -> int:
    """Measures and prints; 1 where a limit was not kept."""
    parser = option_parser("fleet")
    parser.add_argument("--hosts", type=int, default=ALL)
    parser.add_argument("--folder", default="/var/tmp", help="on the disk that the controller writes to")
    parser.add_argument("--only", choices=("agents", "history"), help="run one of the two parts")
    parser.add_argument("--clusters", type=int, default=200, help="for the history part")
    parser.add_argument("--rollouts", type=int, default=10_000, help="for the history part")
    arguments = parser.parse_args()
    history = 0
    if arguments.only != "agents":
        options = [f"--{name}={getattr(arguments, name)}" for name in ("clusters", "rollouts", "folder")]
        history = subprocess.call([ROOT / "tests/bench/fleet/history.py", *options, *(["--record"] if arguments.record else [])])
    if arguments.only == "history":
        return history
    allow_files(arguments.hosts)
    with tempfile.TemporaryDirectory(prefix="drover-bench-", dir=arguments.folder) as folder:
        found = measure(arguments.hosts, Path(folder))
    return report("fleet", f"{arguments.hosts:,} agents, one run", rows(found, arguments.hosts), arguments.record) or history


if __name__ == "__main__":
    sys.exit(main())
