#!/usr/bin/env python3
"""Measures what a waiting rollout fetches from a mock of 100 nodes and 30,000 shards, for scripts/bench."""

import asyncio
import json
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, TextIO

from bench_options import option_parser, positive
from bench_report import Amount, report
from bench_roll import BIN, FROM, ROOT, TO

sys.path.insert(0, str(ROOT / "tests/bench/fleet"))

from large_cluster import NODES, LargeCluster  # noqa: E402
from operate import Stage  # noqa: E402
from rest import listen  # noqa: E402

NAME = "large"
PATIENCE = 600


class Members:
    """In the place of operate.Planned: one node on each host."""

    def __init__(self, cluster: Any) -> None:
        self.names = list(cluster.nodes)

    def lines(self) -> str:
        return "".join(f"{host} {NAME} {node} {FROM}\n" for host, node in enumerate(self.names))


def cluster_file(port: int) -> str:
    members = "".join(f"  - {{host: docker-{host:05}, project: {NAME}, service: opensearch}}\n" for host in range(NODES))
    return (f"name: {NAME}\nendpoints: [http://127.0.0.1:{port}]\nsnapshot: {{repository: backups, upgrade_folder: auto}}\n"
            f"rules: {{min_healthy_time: 0s}}\nmembers:\n{members}")


async def drover(stage: Any, log: TextIO, *words: str) -> str:
    command = [str(BIN / "drover"), "--address", f"unix://{stage.fleet.socket}", *words]
    done = await asyncio.to_thread(subprocess.run, command, stdout=subprocess.PIPE, stderr=log, text=True)
    if done.returncode != 0:
        sys.exit(f"bench: drover {' '.join(words)} ended with {done.returncode}: see {log.name}\n{done.stdout}")
    return str(done.stdout)


async def roll(stage: Any, cluster: Any, log: TextIO) -> None:
    """Returns when the second batch has waited at its gate."""
    while (await drover(stage, log, "host", "ls", "--output", "json")).count('"connected": true') < NODES:
        await asyncio.sleep(1)
    await drover(stage, log, "cluster", "apply", str(stage.folder / "cluster.yaml"))
    await drover(stage, log, "upgrade", NAME, "--to", TO, "--yes", "--detach")
    while not cluster.restarted or time.time() < cluster.waits()["closed gate"] + cluster.seconds:
        await asyncio.sleep(1)
    shown = await drover(stage, log, "rollout", "ls", "--output", "json")
    if "may not stop yet: P42" not in shown:
        sys.exit(f"bench: the rollout does not wait at the gate: {json.loads(shown)['rollouts'][0].get('wait')}")


async def measure(directory: Path, seconds: int, log: TextIO) -> tuple[dict[str, float], float]:
    """KB per second during each wait, and the controller's peak memory in MB."""
    cluster = LargeCluster(NAME, FROM, seconds)
    stage = Stage(directory, 0, NODES)
    stage.planned, stage.played = [Members(cluster)], {NAME: cluster}
    server, port = await listen(cluster)
    (directory / "cluster.yaml").write_text(cluster_file(port), encoding="utf-8")
    try:
        await asyncio.to_thread(stage.fleet.enrol)
        await asyncio.to_thread(stage.fleet.start)
        await stage.play_hosts()
        following = asyncio.create_task(stage.follow())
        try:
            await asyncio.wait_for(roll(stage, cluster, log), 4 * seconds + PATIENCE)
        finally:
            following.cancel()
            log.write((directory / "controller.log").read_text(encoding="utf-8"))
        status = Path(f"/proc/{stage.fleet.controller.pid}/status").read_text(encoding="ascii")
    finally:
        await stage.end_hosts()
        stage.fleet.stop()
        server.close()
    rates = {}
    for wait, began in cluster.waits().items():
        requests = [(at - began, path, size) for at, path, size in cluster.sent if began <= at < began + seconds]
        log.writelines(f"{wait}: {after:5.1f} s {size:9} bytes {path}\n" for after, path, size in requests)
        rates[wait] = sum(size for _, _, size in requests) / seconds / 1000
    return rates, int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) * 1024 / 1e6


def main() -> int:
    """Prints the table; returns 1 if a limit was exceeded."""
    parser = option_parser("polling")
    parser.add_argument("--seconds", type=positive, default=30)
    arguments = parser.parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log, tempfile.TemporaryDirectory(prefix="drover-polling-") as directory:
        rates, memory = asyncio.run(measure(Path(directory), arguments.seconds, log))
    rows = [Amount(f"{wait}, KB/s", f"{rate:.1f}") for wait, rate in rates.items()]
    rows.append(Amount("controller, peak resident MB", f"{memory:.0f}"))
    return report("polling", f"{arguments.seconds} s for each wait", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
