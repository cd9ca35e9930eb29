#!/usr/bin/env python3
"""Measures a controller that runs campaigns and has a long history. Part of scripts/bench fleet."""

import argparse
import asyncio
import contextlib
import json
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "scripts/lib"))
sys.dont_write_bytecode = True

from bench_fleet import PATIENCE, Fleet, allow_files, cpu  # noqa: E402
from bench_report import Amount, add_record_option, report  # noqa: E402
from bench_roll import BIN, say  # noqa: E402
from operate import FAULTS, Planned, Stage  # noqa: E402

HANGING_CALLS = 50
ENDED_CALLS = "Calls that had stopped hanging by then"
SAMPLES = 20
# Description, result, unit, limit.
Row = tuple[str, float, str, float | None]


def command(fleet: Fleet, *words: str) -> list[str]:
    return [str(BIN / "drover"), "--address", f"unix://{fleet.socket}", *words]


def query(fleet: Fleet, *words: str) -> dict:
    return json.loads(subprocess.check_output(command(fleet, *words, "-o", "json")))


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(0.2)


def status_ms(fleet: Fleet) -> float:
    wait_until("all agents", lambda: all(host.get("connected") for host in query(fleet, "host", "ls")["hosts"]))
    return 1000 * statistics.median(fleet.drover("status") for _ in range(SAMPLES))


def scrape_cpu_ms(fleet: Fleet) -> float:
    before = cpu(fleet.controller.pid)
    for _ in range(SAMPLES):
        fleet.drover("metrics")
    return 1000 * (cpu(fleet.controller.pid) - before) / SAMPLES


def run_campaign(fleet: Fleet, *words: str) -> float:
    """Returns its duration in seconds. Fails unless every cluster succeeds."""
    say(f"campaign: {' '.join(words)}")
    return fleet.drover(*words, "--waves", "1,rest", "--soak", "0s", "--at-once", "50", "--yes")


def extend_history(fleet: Fleet, total: int) -> None:
    """Copies the stored rollouts, with their plans, checks and events, until there are `total`."""
    fleet.controller.terminate()
    fleet.controller.wait()
    with contextlib.closing(sqlite3.connect(fleet.data / "drover.db")) as db, db:
        # IDs have a fixed length, so the encoded messages stay valid.
        db.create_function("with_id", 3, lambda data, old, new: data.replace(old.encode(), new.encode()))
        originals = db.execute("SELECT number, id FROM rollouts").fetchall()
        for number in range(len(originals) + 1, total + 1):
            source, old = originals[number % len(originals)]
            for rows in (
                "plans (id, data) SELECT :new, with_id(data, :old, :new) FROM plans WHERE id = :old",
                "rollouts SELECT :number, :new, :new, cluster, ended_as, with_id(state, :old, :new) FROM rollouts WHERE id = :old",
                "rollout_checks SELECT :number, data FROM rollout_checks WHERE rollout = :source",
                "records (at_ms, rollout, data) SELECT at_ms, :number, data FROM records WHERE rollout = :source",
            ):
                db.execute(f"INSERT INTO {rows}", {"source": source, "old": old, "number": number, "new": f"{number:08x}"})
    fleet.start()


def with_hanging_calls(fleet: Fleet, cluster: Planned) -> list[Row]:
    """Aborts a rollout whose cluster accepts connections but no longer replies."""
    fleet.drover("restart", cluster.name, "--yes", "--detach")
    fleet.drover("rollout", "pause", cluster.name)
    with socket.create_server(("127.0.0.1", 0), backlog=1024) as dead, contextlib.ExitStack() as cleanup:
        file = fleet.folder / "dead.yaml"
        file.write_text(cluster.file(dead.getsockname()[1]), encoding="utf-8")
        fleet.drover("cluster", "apply", str(file))
        check = command(fleet, "cluster", "check", cluster.name)
        calls = []

        def all_hang() -> bool:
            calls[:] = [call for call in calls if call.poll() is None]
            while len(calls) < HANGING_CALLS:
                calls.append(cleanup.enter_context(subprocess.Popen(check, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)))
                cleanup.callback(calls[-1].kill)
            # One line for the listener, and one for each accepted connection.
            return Path("/proc/net/unix").read_bytes().count(bytes(fleet.socket)) > HANGING_CALLS

        wait_until("the calls to connect", all_hang)
        during = f"while {HANGING_CALLS} calls hang"
        return [
            (f"`drover host ls` {during}", 1000 * fleet.drover("host", "ls"), "ms", 1000),
            (f"`drover rollout abort` {during}", 1000 * fleet.drover("rollout", "abort", cluster.name), "ms", 1000),
            (ENDED_CALLS, sum(call.poll() is not None for call in calls), "", 0),
            (f"`drover status` {during}", 1000 * fleet.drover("status"), "ms", None),
        ]


def measure(stage: Stage, rollouts: int) -> list[Row]:
    fleet = stage.fleet
    stage.apply()
    empty = status_ms(fleet)
    before = cpu(fleet.controller.pid)
    rows: list[Row] = [
        ("A campaign that upgrades every cluster", run_campaign(fleet, "upgrade", "--all", "--to", "2.19.4"), "s", None),
        ("CPU for that campaign", cpu(fleet.controller.pid) - before, "s", None),
        ("CPU per metrics scrape after it", scrape_cpu_ms(fleet), "ms", 50),
    ]
    extend_history(fleet, rollouts)
    full = status_ms(fleet)
    run_campaign(fleet, "restart", "--selector", "ring=early")
    return [
        *rows,
        ("CPU per scrape with the history, after another campaign", scrape_cpu_ms(fleet), "ms", 50),
        ("`drover status` without history", empty, "ms", None),
        ("`drover status` with the history", full, "ms", None),
        ("Ratio of the two", full / empty, "", 2),
        ("`drover rollout ls`", 1000 * fleet.drover("rollout", "ls"), "ms", None),
        *with_hanging_calls(fleet, stage.planned[0]),
    ]


async def run(folder: Path, clusters: int, rollouts: int) -> list[Row]:
    hosts = max(3, clusters)
    allow_files(hosts + 3 * clusters)
    stage = Stage(folder, 0, hosts)
    stage.planned = [Planned(max(FAULTS) + 1 + number, hosts) for number in range(clusters)]
    async with contextlib.AsyncExitStack() as cleanup:
        cleanup.push_async_callback(stage.end_hosts)
        cleanup.callback(stage.fleet.stop)
        stage.fleet.enrol()
        await stage.open_clusters()
        stage.fleet.start()
        await stage.play_hosts()
        cleanup.callback(asyncio.create_task(stage.follow()).cancel)
        return await asyncio.to_thread(measure, stage, rollouts)


def main() -> int:
    """Prints the results. Returns 1 if one exceeds its limit."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clusters", type=int, default=200)
    parser.add_argument("--rollouts", type=int, default=10_000)
    parser.add_argument("--folder", default="/var/tmp")
    add_record_option(parser)
    arguments = parser.parse_args()
    if not 1 <= arguments.clusters <= arguments.rollouts:
        parser.error("--clusters must be at least 1 and at most --rollouts")
    with tempfile.TemporaryDirectory(prefix="drover-bench-", dir=arguments.folder) as folder:
        rows = asyncio.run(run(Path(folder), arguments.clusters, arguments.rollouts))
    figures = [
        Amount(what, str(result), limit) if what == ENDED_CALLS else
        (what, f"{round(result, 1):g} {unit}".strip(), "" if limit is None else f"≤ {limit}", limit is None or result <= limit)
        for what, result, unit, limit in rows
    ]
    return report("history", f"{arguments.clusters} clusters, {arguments.rollouts:,} rollouts, one run", figures, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
