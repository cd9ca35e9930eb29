#!/usr/bin/env python3
"""The downtime and the disk space of one node's upgrade, by Drover and by `docker compose up -d`, and the time of its return."""

import itertools
import json
import os
import re
import statistics
import sys
import threading
import time
from subprocess import run
from typing import TextIO

from bench_data import INDEXES, LargeData
from bench_options import option_parser
from bench_report import Amount, Row, report
from bench_roll import BIN, FROM, HOME, LAB, NAME, TO, lab, ratio_row, say
from drover_lab import clusters, distribution, faults, hosts, images, local, specs
from drover_lab.shell import LabError, wait_until

HOST = "h1"
DOWNTIME_AIM, STOCK_AIM, RETURN_AIM, SPACE_LIMIT = 1.1, 1.02, 1.3, 1.05
PLAIN, DROVER = "docker compose up -d", "Drover"
RESTART, RETURN = "docker compose restart", "return after a failed start"
STOCK_FROM, STOCK_TO = "2.19.1", "2.19.4"
PAUSED = 5


def answers() -> bool:
    """Whether a search of every shard succeeds."""
    try:
        shards = specs.load(NAME).client.call("GET", "/bulk-*/_search?size=0&terminate_after=1", timeout=2)["_shards"]
    except LabError:
        return False
    return bool(shards["successful"] == shards["total"] > 0)


class Client(threading.Thread):
    """Searches 20 times per second."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.answered = [time.time()]
        self.done = threading.Event()

    def run(self) -> None:
        while not self.done.wait(0.05):
            if answers():
                self.answered.append(time.time())

    def longest_gap(self) -> tuple[float, float]:
        """Its start and its end, by the clock of the Engine's events. Waits for one more answer."""
        now = time.time()
        wait_until("the node", lambda: self.answered[-1] > now, 300, every=0.1)
        self.done.set()
        return max(itertools.pairwise(self.answered), key=lambda gap: gap[1] - gap[0])


def disk_bytes(*paths: str) -> int:
    """Counts a file with several names once. du counts it twice if it gains or loses a name meanwhile."""
    done = run(["find", *paths, "-printf", r"%D:%i %b\n"], capture_output=True, text=True, check=True)
    blocks = dict(line.split() for line in done.stdout.splitlines())
    return 512 * sum(map(int, blocks.values()))


def profile(start: float, end: float) -> list[float]:
    """The seconds of a gap until the old container has exited, until the new one has started, and until it answers."""
    lines = hosts.docker(HOST, "events", f"--since={start:.3f}", f"--until={end:.3f}", "--format={{.Action}} {{.TimeNano}}",
                         "--filter=label=com.docker.compose.service", "--filter=event=die", "--filter=event=start").splitlines()
    at = {action: int(nanoseconds) / 1e9 for action, nanoseconds in map(str.split, lines)}
    return [after - before for before, after in itertools.pairwise([start, at["die"], at["start"], end])]


def upgrade(way: str, version: str, log: TextIO) -> list[float]:
    options = ["--image", faults.image("bootstrap-check", version)] if way == RETURN else []
    client = Client()
    client.start()
    if way == PLAIN:
        file = specs.load(NAME).folder(HOST) / "docker-compose.yml"
        file.write_text(re.sub(r"(image: \S+:)\S+", rf"\g<1>{version}", file.read_text()))
        hosts.compose(HOST, NAME, "up", "-d")
    elif way == RESTART:
        hosts.compose(HOST, NAME, "restart")
    else:
        command = [BIN / "drover", "upgrade", specs.load(NAME).folder(HOST), "--to", version, "--yes", "--accept-downtime", *options]
        done = run([LAB, "host", "exec", HOST, "--", *command], env=os.environ | local.variables(HOST), stdout=log, stderr=log, check=False)
        if done.returncode != (PAUSED if way == RETURN else 0):
            raise LabError(f"drover exited with {done.returncode}; see {log.name}")
    start, end = client.longest_gap()
    if way == RETURN:
        start = int(hosts.docker(HOST, "events", f"--since={start:.3f}", f"--until={end:.3f}", "--format={{.TimeNano}}",
                                 "--filter=event=die", f"--filter=image={options[1]}").split()[0]) / 1e9 - 0.001
    return profile(start, end)


def with_stock_jvm(spec: specs.Spec) -> None:
    """The near-official image without the Security plugin, and without the options that shorten its boot."""
    image, file = images.reference(STOCK_FROM, distribution.REPOSITORY), spec.folder(HOST) / "docker-compose.yml"
    file.with_name("jvm.options").write_text(hosts.docker(HOST, "run", "--rm", image, "cat", "jvm.options.stock"))
    entrypoint = "    entrypoint: [bash, -c, 'exec bash <(grep -v _JAVA_OPTIONS opensearch-docker-entrypoint.sh)']\n"
    file.write_text(file.read_text().replace(images.reference(STOCK_FROM), image)
                    .replace("    environment:\n", entrypoint + "    environment:\n      - DISABLE_SECURITY_PLUGIN=true\n")
                    .replace("      - data:", "      - ./jvm.options:/usr/share/opensearch/config/jvm.options\n      - data:"))


def in_parts(gap: list[float]) -> str:
    return f"{sum(gap):.2f} = " + " + ".join(f"{part:.2f}" for part in gap)


def measure(gigabytes: float, runs: int, log: TextIO, *, stock: bool) -> list[Row]:
    """Each run starts from the same files, in the page cache as far as a running node has read them."""
    lab("down", log=log)
    lab("up", "--hosts", "1", log=log)
    old, new = (STOCK_FROM, STOCK_TO) if stock else (FROM, TO)
    lab("images", *(["--distribution"] if stock else []), old, new, log=log)
    clusters.bring_up(NAME, old, [HOST], 1, "256m", "plain", None, "opensearch", prepare=with_stock_jvm if stock else None)
    data, spec = LargeData(NAME, gigabytes, HOME), specs.load(NAME)
    settings = {"number_of_replicas": 0, "merge.policy.segments_per_tier": 10_000}
    for index in INDEXES:
        data.call("PUT", f"/{index}", {"settings": settings, "mappings": {"enabled": False}})
    data.write(data.size, seed=0)
    container = json.loads(hosts.docker(HOST, "inspect", *hosts.docker(HOST, "ps", "-q").split()))[0]
    [volume] = [mount["Source"] for mount in container["Mounts"] if mount["Destination"].endswith("/data")]
    hosts.docker(HOST, "pull", "-q", container["Config"]["Image"].replace(old, new))
    files = {path: path.read_bytes() for path in spec.folder(HOST).iterdir() if path.is_file()}
    hosts.compose(HOST, NAME, "stop")
    run(["cp", "--archive", f"{volume}/nodes", HOME / "nodes"], check=True)
    gaps: dict[str, list[list[float]]] = {way: [] for way in ((PLAIN, DROVER) if stock else (PLAIN, DROVER, RESTART, RETURN))}
    growth = []
    for number, way in itertools.product(range(1, runs + 1), gaps):
        hosts.compose(HOST, NAME, "down", "--timeout", "0")
        local.remove(HOST)
        run(["rm", "-rf", f"{volume}/nodes"], check=True)
        run(["cp", "--archive", HOME / "nodes", volume], check=True)
        for path, text in files.items():
            path.write_bytes(text)
        hosts.compose(HOST, NAME, "up", "-d")
        wait_until("the node", answers, 300, every=0.2)
        run(["sync"], check=True)
        before = disk_bytes(volume)
        gaps[way].append(upgrade(way, new, log))
        if way == DROVER:
            growth.append(disk_bytes(volume, str(local.directory(HOST))) / before)
        say(f"{gigabytes:g} GB, run {number} of {runs}: {way} {in_parts(gaps[way][-1])} s")
    local.remove(HOST)
    medians = {way: sorted(measured, key=sum)[runs // 2] for way, measured in gaps.items()}
    label = f"{gigabytes:g} GB" + (", stock JVM options" if stock else "")
    rows: list[Row]
    rows = [*((f"{label}: {way}, seconds", in_parts(median), "", True) for way, median in medians.items()),
            ratio_row(f"{label}: downtime, Drover / plain", sum(medians[DROVER]) / sum(medians[PLAIN]),
                      STOCK_AIM if stock else DOWNTIME_AIM)]
    if not stock:
        rows += [ratio_row(f"{label}: return / plain restart", sum(medians[RETURN]) / sum(medians[RESTART]), RETURN_AIM),
                 Amount(f"{label}: disk space, after / before", f"{statistics.median(growth):.2f}", SPACE_LIMIT)]
    return rows


def main() -> int:
    """Prints the table; returns 1 if a limit was exceeded."""
    parser = option_parser("downtime", runs=3)
    parser.add_argument("--gigabytes", type=float, nargs="+", default=[0.4, 4])
    arguments = parser.parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        rows = [row for size in arguments.gigabytes for row in measure(size, arguments.runs, log, stock=False)]
        rows += measure(min(arguments.gigabytes), arguments.runs, log, stock=True)
        lab("down", log=log)
    return report("downtime", f"median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
