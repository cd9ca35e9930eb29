#!/usr/bin/env python3
"""A rollback's downtime against that of a restart, the speed of its copy against that of _reindex, and the controller's memory."""

import itertools
import json
import os
import random
import re
import sys
import time
from collections.abc import Iterable
from pathlib import Path
from subprocess import run
from typing import NamedTuple, TextIO

from bench_downtime import HOST, STOCK_FROM, STOCK_TO, Client, with_stock_jvm
from bench_options import option_parser
from bench_report import Amount, Row, report
from bench_roll import BIN, LAB, NAME, lab, ratio_row, say
from drover_lab import clusters, hosts, local, specs
from drover_lab.shell import LabError

RESTARTS_LIMIT, COPY_AIM, ESTIMATE_AIM, MEMORY_LIMIT = 4, 1, 2, 1.25
BATCH_WORDS = 200_000
WORDS = [f"word{number}" for number in range(1000)]
INDEX = "bulk-changed"  # which Client searches
QUICK = ("--yes", "--waive", "T1", "--reason", "benchmark")


class Size(NamedTuple):
    label: str
    before: int  # documents in the backup
    appended: int
    updated: int = 0
    deleted: int = 0
    words: int = 20  # of a document, with 8 bytes each


SIZES = {"small": Size("10,000 changes on 100,000 documents", 100_000, 2000, 4000, 4000),
         "large": Size("10,000 changes on 1,000,000 documents", 1_000_000, 2000, 4000, 4000),
         "appended": Size("1,000,000 appended documents", 0, 1_000_000),
         "long": Size("5,000 appended documents of 100 kB", 0, 5000, words=12_500)}


def drover(log: TextIO, verb: str, *options: str) -> None:
    command: list[str | Path] = [LAB, "host", "exec", HOST, "--", BIN / "drover", verb, specs.load(NAME).folder(HOST), *options, *QUICK]
    if status := run(command, env=os.environ | local.variables(HOST), stdout=log, stderr=log, check=False).returncode:
        raise LabError(f"drover {verb} exited with {status}; see {log.name}")


def text_of(number: int, words: int) -> str:
    """A long text that repeats one word would compress to nothing."""
    return " ".join(random.Random(number).choices(WORDS, k=words)) if words > len(WORDS) else f"{WORDS[number % len(WORDS)]} " * words


def bulk(action: str, numbers: Iterable[int], revision: int = 0, words: int = 20) -> None:
    client, pending = specs.load(NAME).client, iter(numbers)
    while batch := list(itertools.islice(pending, BATCH_WORDS // words)):
        lines = [f'{{"{action}":{{"_id":"{n}"}}}}\n' for n in batch]
        if action != "delete":
            sources = (json.dumps({"n": n, "revision": revision, "text": text_of(n, words)}) for n in batch)
            lines = [f"{line}{source}\n" for line, source in zip(lines, sources, strict=True)]
        if client.call("POST", f"/{INDEX}/_bulk?filter_path=errors", "".join(lines).encode())["errors"]:
            raise LabError(f"a bulk request to {INDEX} has failed")
    client.call("POST", f"/{INDEX}/_flush")


def change(size: Size) -> None:
    """Updates and deletions are spread over all documents."""
    bulk("index", range(size.before, size.before + size.appended), words=size.words)
    bulk("index", (n * size.before // size.updated for n in range(size.updated)), revision=1)
    bulk("delete", (n * size.before // size.deleted + 1 for n in range(size.deleted)))


def verify(size: Size) -> None:
    client = specs.load(NAME).client
    client.call("POST", f"/{INDEX}/_refresh")
    found = [client.call("GET", f"/{INDEX}/_count{query}")["count"] for query in ("", "?q=revision:1")]
    if found != (expected := [size.before + size.appended - size.deleted, size.updated]):
        raise LabError(f"the counts of all and of updated documents are {found} after the rollback; expected {expected}")


def searching() -> Client:
    client = Client()
    client.start()
    return client


def reindex_seconds(size: Size) -> float:
    """Under the same searches as the copy."""
    client, searches = specs.load(NAME).client, searching()
    client.call("PUT", "/reindexed", {"settings": {"number_of_replicas": 0}})
    began = time.monotonic()
    # A direct answer has more headers than Python's client accepts.
    order = {"source": {"index": INDEX, "size": min(1000, BATCH_WORDS * 5 // size.words)}, "dest": {"index": "reindexed"}}
    task = client.call("POST", "/_reindex?refresh&wait_for_completion=false", order)["task"]
    created = client.call("GET", f"/_tasks/{task}?wait_for_completion=true&timeout=30m", timeout=1800)["response"]["created"]
    searches.done.set()
    if created != size.appended:
        raise LabError(f"_reindex has copied {created} of {size.appended} documents")
    return time.monotonic() - began


def controller_megabytes() -> float:
    """The most that it has had."""
    pid = (local.directory(HOST) / "controller.pid").read_text().strip()
    return sum(map(int, re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="utf-8")))) / 1000


def printed_seconds(log: TextIO, words: str) -> float:
    """The duration after `words` in the output of the last rollback."""
    log.flush()
    duration = re.findall(words + r" +((?:[\d.]+ (?:s|min) ?)+)", Path(log.name).read_text(encoding="utf-8"))[-1]
    return sum(float(number) * (60 if unit == "min" else 1) for number, unit in re.findall(r"([\d.]+) (s|min)", duration))


def downtime_row(label: str, downtime: float, estimate: float) -> Row:
    return (f"{label}: downtime of the rollback, and the plan's estimate, seconds", f"{downtime:.1f}, {estimate:.0f}",
            f"within a factor of {ESTIMATE_AIM}", max(downtime / estimate, estimate / downtime) <= ESTIMATE_AIM)


def measure(size: Size, log: TextIO) -> tuple[list[Row], float]:
    """Also returns the peak memory."""
    clusters.bring_up(NAME, STOCK_FROM, [HOST], 1, "512m", "plain", None, "opensearch", prepare=with_stock_jvm)
    specs.load(NAME).client.call("PUT", f"/{INDEX}", {"settings": {"number_of_replicas": 0}})
    bulk("index", range(size.before))
    drover(log, "upgrade", "--to", STOCK_TO, "--accept-downtime")
    change(size)
    client = searching()
    hosts.compose(HOST, NAME, "restart")
    stopped, opened = client.longest_gap()
    restart = opened - stopped
    client = searching()
    drover(log, "rollback")
    memory, copy = controller_megabytes(), printed_seconds(log, "Copied the writes")
    stopped, opened = client.longest_gap()
    downtime = opened - stopped
    verify(size)
    say(f"{size.label}: down for {downtime:.1f} s, and for {restart:.1f} s in a restart")
    rows: list[Row] = [(f"{size.label}: downtime of docker compose restart, seconds", f"{restart:.1f}", "", True)]
    rows.append(downtime_row(size.label, downtime, printed_seconds(log, "for about")))
    if size.before:
        rows.append(Amount(f"{size.label}: rollback / restart", f"{downtime / restart:.2f}", RESTARTS_LIMIT))
    else:
        reindex = reindex_seconds(size)
        rows += [(f"{size.label}: the copy, and _reindex, seconds", f"{copy:.1f}, {reindex:.1f}", "", True),
                 ratio_row(f"{size.label}: copy / _reindex", copy / reindex, COPY_AIM)]
    local.remove(HOST)
    clusters.remove(NAME)
    return [*rows, Amount(f"{size.label}: peak memory of the controller, MB", f"{memory:.0f}")], memory


def main() -> int:
    """Prints the table; returns 1 if a limit was exceeded."""
    parser = option_parser("keep_writes")
    parser.add_argument("--only", choices=SIZES)
    arguments = parser.parse_args()
    if arguments.only and arguments.record:
        parser.error("--record replaces the figures of all sizes, so it cannot be combined with --only")
    with open(arguments.log, "a", encoding="utf-8") as log:
        lab("down", log=log)
        lab("up", "--hosts", "1", log=log)
        lab("images", "--distribution", STOCK_FROM, STOCK_TO, log=log)
        results = [measure(size, log) for name, size in SIZES.items() if arguments.only in (None, name)]
        lab("down", log=log)
    rows, peaks = [row for some, _ in results for row in some], [peak for _, peak in results]
    if not arguments.only:
        rows.append(Amount("peak memory, largest / smallest", f"{max(peaks) / min(peaks):.2f}", MEMORY_LIMIT))
    return report("keep_writes", "one run, stock JVM options", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
