#!/usr/bin/env python3
"""The downtime of a rollback after a rolling upgrade on three hosts, from the volume backups and from the snapshot."""

import json
import statistics
import sys
from datetime import datetime
from subprocess import check_output, run
from typing import TextIO

from bench_data import LargeData
from bench_keep_writes import INDEX, QUICK, SIZES, bulk, change, downtime_row, printed_seconds, searching, verify
from bench_options import option_parser
from bench_report import Row, report
from bench_roll import BIN, FROM, HOME, HOSTS, NAME, TO, fresh_cluster, lab, ratio_row, say
from drover_lab.shell import LabError

SIZE_AIM, SNAPSHOT_AIM, ADDED_SECONDS = 1.25, 0.33, 1
DROVER = (str(BIN / "drover"), "--address", f"unix://{HOME}/drover/control.sock")
CHANGES = SIZES["small"]
WAYS = {"volume backups": "2", "snapshot": "3"}


def drover(log: TextIO, *arguments: str) -> None:
    if status := run([*DROVER, *arguments], stdout=log, stderr=log, check=False).returncode:
        raise LabError(f"drover {arguments[0]} exited with {status}; see {log.name}")


def linking_seconds() -> float:
    """The first upgrade takes its volume backups in the first node's step FLUSH. That is so much longer than the other nodes'."""
    events = map(json.loads, check_output([*DROVER, "events", "--output", "ndjson"], text=True).splitlines())
    steps = [(one["fields"]["to"], datetime.fromisoformat(one["time"]).timestamp()) for one in events if one["kind"] == "member.step"]
    began, ended = ([at for step, at in steps if step == name] for name in ("FLUSH", "STOP"))
    first, *others = (end - start for start, end in zip(began, ended, strict=True))
    return first - statistics.mean(others)


def measure(gigabytes: float, log: TextIO) -> tuple[list[Row], dict[str, float]]:
    """Also returns the downtime of each way."""
    lab("down", log=log)
    data = LargeData(NAME, gigabytes, HOME)
    fresh_cluster(log, data)
    lab("drover", "up", "--bin", str(BIN), "--hosts", HOSTS, log=log)
    drover(log, "cluster", "apply", str(HOME / "clusters" / f"{NAME}.yaml"))
    rows: list[Row] = []
    downtimes: dict[str, float] = {}
    for way, tier in WAYS.items():
        data.call("DELETE", f"/{INDEX}?ignore_unavailable=true")
        data.call("PUT", f"/{INDEX}", {"settings": {"number_of_shards": 3}})
        bulk("index", range(CHANGES.before))
        data.call("GET", "/_cluster/health?wait_for_status=green&wait_for_no_relocating_shards=true&timeout=20m")
        drover(log, "upgrade", NAME, "--to", TO, *QUICK)
        if not rows:
            added = linking_seconds()
            rows.append((f"{gigabytes:g} GB: added to the upgrade, seconds", f"{added:.1f}", f"≤ {ADDED_SECONDS}", added <= ADDED_SECONDS))
        change(CHANGES)
        client = searching()
        drover(log, "rollback", NAME, "--tier", tier, *QUICK)
        stopped, opened = client.longest_gap()
        verify(CHANGES)
        downtimes[way] = opened - stopped
        say(f"{gigabytes:g} GB, from the {way}: down for {downtimes[way]:.1f} s")
        rows.append(downtime_row(f"{gigabytes:g} GB, from the {way}", downtimes[way], printed_seconds(log, "for about")))
    return rows, downtimes


def main() -> int:
    """Prints the table."""
    parser = option_parser("rollback")
    parser.add_argument("--gigabytes", type=float, nargs="+", default=[0.5, 5])
    arguments = parser.parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        lab("images", FROM, TO, log=log)
        results = [measure(gigabytes, log) for gigabytes in sorted(arguments.gigabytes)]
        lab("down", log=log)
    (smallest, _), (largest, snapshot) = results[0][1].values(), results[-1][1].values()
    rows = [*(row for some, _ in results for row in some),
            ratio_row("from the volume backups: largest / smallest data", largest / smallest, SIZE_AIM),
            ratio_row("largest data: volume backups / snapshot", largest / snapshot, SNAPSHOT_AIM)]
    return report("rollback", "one run", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
