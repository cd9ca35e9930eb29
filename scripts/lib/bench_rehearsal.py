#!/usr/bin/env python3
"""The time, disk space and memory of one node's rehearsal, and the live node's search latency meanwhile."""

import contextlib
import json
import statistics
import subprocess
import sys
import time
from typing import TextIO

from bench_backup import peak_megabytes
from bench_data import INDEXES, LargeData
from bench_downtime import HOST, answers, disk_bytes
from bench_options import option_parser
from bench_report import Amount, Row, report
from bench_roll import BIN, FROM, HOME, NAME, TO, lab, ratio_row
from drover_lab import clusters, hosts, local, network, specs
from drover_lab.engine import entered
from drover_lab.shell import LabError, wait_until

SPACE_LIMIT, MEMORY_LIMIT, AIM_IN_BOOTS = 1.01, 1.25, 3


def search_milliseconds() -> float:
    start = time.monotonic()
    if not answers():
        raise LabError("the live node failed a search")
    return 1000 * (time.monotonic() - start)


def median_and_worst(latencies: list[float]) -> str:
    return f"{statistics.median(latencies):.0f}, at most {max(latencies):.0f}"


def measure(gigabytes: float, log: TextIO) -> tuple[list[Row], float]:
    """Also returns the peak memory."""
    lab("down", log=log)
    lab("up", "--hosts", "1", log=log)
    lab("images", FROM, TO, log=log)
    clusters.bring_up(NAME, FROM, [HOST], 1, "256m", "plain", None, "opensearch")
    data = LargeData(NAME, gigabytes, HOME)
    for index in INDEXES:
        settings = {"number_of_replicas": 0, "merge.policy.segments_per_tier": 10_000}
        data.call("PUT", f"/{index}", {"settings": settings, "mappings": {"enabled": False}})
    data.write(data.size, seed=0)
    container = json.loads(hosts.docker(HOST, "inspect", *hosts.docker(HOST, "ps", "-q").split()))[0]
    [volume] = [mount["Source"] for mount in container["Mounts"] if mount["Destination"].endswith("/data")]
    hosts.docker(HOST, "pull", "-q", container["Config"]["Image"].replace(FROM, TO))
    hosts.compose(HOST, NAME, "stop")
    start = time.monotonic()
    hosts.compose(HOST, NAME, "start")
    wait_until("the node", answers, 300, every=0.1)
    boot = time.monotonic() - start
    at_rest = [search_milliseconds() for _ in range(200)][100:]

    before = disk_bytes(volume)
    command = entered(network.namespace_path(HOST), [BIN / "drover", "rehearse", specs.load(NAME).folder(HOST), "--to", TO])
    start, memory, space, latencies = time.monotonic(), 0.0, before, []
    with subprocess.Popen(command, env=hosts.environment(HOST) | local.variables(HOST), stdout=log, stderr=log) as process:
        while process.poll() is None:
            latencies.append(search_milliseconds())
            memory = max(memory, peak_megabytes())
            # It fails if a file goes meanwhile.
            with contextlib.suppress(subprocess.CalledProcessError):
                space = max(space, disk_bytes(volume, *map(str, local.directory(HOST).glob("*/rehearsal"))))
            time.sleep(0.25)
    seconds = time.monotonic() - start
    local.remove(HOST)
    if process.returncode != 0:
        raise LabError(f"drover exited with {process.returncode}; see {log.name}")
    label = f"{gigabytes:g} GB"
    return [(f"{label}: a rehearsal, and one boot, seconds", f"{seconds:.1f}, {boot:.1f}", "", True),
            ratio_row(f"{label}: rehearsal / boot", seconds / boot, AIM_IN_BOOTS),
            (f"{label}: extra disk space, MB", f"{(space - before) / 1e6:.1f}", "", True),
            Amount(f"{label}: disk space, peak / before", f"{space / before:.3f}", SPACE_LIMIT),
            (f"{label}: a live search at rest, ms", median_and_worst(at_rest), "", True),
            (f"{label}: a live search meanwhile, ms", median_and_worst(latencies), "", True),
            Amount(f"{label}: peak memory of Drover's programs, MB", f"{memory:.0f}")], memory


def memory_with_large_answers(counts: tuple[int, int], log: TextIO) -> list[Row]:
    """On the cluster that `measure` has left. Each search returns 10,000 hits, in 3 MB."""
    spec = specs.load(NAME)
    documents = "".join('{"index":{}}\n' + json.dumps({"n": n, "text": f"word{n} " * 25}) + "\n" for n in range(10_000))
    spec.client.call("POST", "/hits/_bulk?refresh", documents.encode())
    file = hosts.folder(HOST) / "searches.txt"
    peaks = []
    for count in counts:
        file.write_text("GET /hits/_search?size=10000\n" * count, encoding="utf-8")
        command = entered(network.namespace_path(HOST), [BIN / "drover", "rehearse", spec.folder(HOST), "--to", TO, "--searches", file])
        subprocess.run(command, env=hosts.environment(HOST) | local.variables(HOST), stdout=log, stderr=log, check=True)
        peaks.append(peak_megabytes())
        local.remove(HOST)
    return [Amount(f"{counts[1]} answers of 10,000 hits: peak memory, MB", f"{peaks[1]:.0f}"),
            Amount(f"peak memory, {counts[1]} / {counts[0]} such answers", f"{peaks[1] / peaks[0]:.2f}", MEMORY_LIMIT)]


def main() -> int:
    """Prints the table; returns 1 if a limit was exceeded."""
    parser = option_parser("rehearsal")
    parser.add_argument("--gigabytes", type=float, nargs="+", default=[0.4, 4])
    arguments = parser.parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        measured = [measure(size, log) for size in sorted(arguments.gigabytes)]
        large_answers = memory_with_large_answers((10, 100), log)
        lab("down", log=log)
    rows = [row for some, _ in measured for row in some]
    rows.append(Amount("peak memory, largest / smallest data", f"{measured[-1][1] / measured[0][1]:.2f}", MEMORY_LIMIT))
    return report("rehearsal", "one run", rows + large_answers, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
