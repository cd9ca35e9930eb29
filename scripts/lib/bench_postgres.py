#!/usr/bin/env python3
"""Times one rolling upgrade with a controller on SQLite and on PostgreSQL, for scripts/bench."""

import contextlib
import json
import sys
from subprocess import run
from typing import TextIO

from bench_roll import BIN, HOME, HOSTS, NAME, ROOT, fresh_cluster, lab
from bench_tunnel import compare, timed_upgrade

sys.path.append(str(ROOT / "tests/postgres"))
from server import Server, wait_until

SQLITE, POSTGRES = "SQLite", "PostgreSQL"


def use_postgres(stack: contextlib.ExitStack, log: TextIO) -> None:
    """Configures the lab's controller for a new server with a synchronous replica."""
    primary = stack.enter_context(Server(durable=True))
    primary.sql("CREATE DATABASE drover OWNER drover")
    stack.enter_context(Server(primary))
    primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")
    primary.sql("SELECT pg_reload_conf()")
    wait_until(lambda: primary.sql("SELECT sync_state FROM pg_stat_replication") == "sync", "the replica")
    config = HOME / "drover/controller.yaml"
    config.parent.mkdir(exist_ok=True)
    database = {"url": f"postgresql://drover@/drover?host={primary.directory}", "fleet_key_file": str(config.parent / "fleet.key")}
    config.write_text(json.dumps({"database": database, "data_folder": str(config.parent / "controller")}), encoding="utf-8")
    run([BIN / "drover-controller", "--config", config, "init"], stdout=log, stderr=log, check=True)


def roll(way: str, log: TextIO) -> float:
    """Seconds that `drover upgrade --yes` takes on a fresh cluster, including its plan and checks."""
    fresh_cluster(log)
    with contextlib.ExitStack() as stack:
        if way == POSTGRES:
            use_postgres(stack, log)
        lab("drover", "up", "--bin", str(BIN), "--hosts", HOSTS, log=log)
        if (HOME / "drover/controller/drover.db").exists() != (way == SQLITE):
            sys.exit(f"bench: the lab's controller does not run on {way}")
        seconds = timed_upgrade(HOME / "clusters" / f"{NAME}.yaml", log)
    return seconds


if __name__ == "__main__":
    sys.exit(compare("postgres", (SQLITE, POSTGRES), roll))
