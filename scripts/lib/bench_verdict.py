#!/usr/bin/env python3
"""The time from a node's failure, by Docker's records, until Drover reports it in a rolling upgrade, for scripts/bench."""

import contextlib
import json
import statistics
import sys
from datetime import datetime

from bench_options import option_parser
from bench_report import Row, report
from bench_roll import BIN, lab, say
from drover_lab import drover, faults, three_nodes
from drover_lab.shell import LabError

OLD, NEW = "2.19.1", "2.19.4"
PAUSED = 5
AIM = 5.0
FAULTS = {"exit": "bootstrap-check", "hang": "startup-exception", "later crash": "crash-on-request",
          "failed primary": "deletes-stop-words"}
PREPARE = {"exit": three_nodes.without_restarts, "failed primary": three_nodes.with_stop_words}


def failure_time(way: str, image: str, places: list[tuple[str, str]]) -> float:
    """When the node on `image` logged its fatal error or first failed shard, or its process ended. It crashes only once."""
    [place] = [place for place in places if faults.inspect(*place)["Config"]["Image"] == image]
    if way == "failed primary":
        lines = [line for line in faults.log(*place, "--timestamps").splitlines() if "failed to create index" in line]
        if not lines:
            raise LabError(f"{way}: the upgrade paused, but {place[1]} has logged no failed shard")
        return min(datetime.fromisoformat(line.split()[0]).timestamp() for line in lines)
    if not faults.has_failed(*place):
        raise LabError(f"{way}: the upgrade paused, but {place[1]} has not failed")
    if way == "hang":
        return float(faults.fatal_error_time(*place))
    return datetime.fromisoformat(faults.inspect(*place)["State"]["FinishedAt"]).timestamp()


def verdict_time() -> float:
    """A failed shard is no failure of its node, so only the reason of the pause reports it."""
    for event in map(json.loads, drover.cli("events", "--output", "ndjson").stdout.splitlines()):
        if event["kind"] == "member.failed" or (event["kind"] == "rollout.state" and "OpenSearch cannot open" in event["text"]):
            return datetime.fromisoformat(event["time"]).timestamp()
    raise LabError("the upgrade paused without naming a failed node or shard")


def measure(way: str) -> float:
    image = faults.image(FAULTS[way], NEW)
    # A return to service would remove the container, and with it Docker's records of the failure.
    options = ["--to", NEW, "--image", image, "--leave-failed", "--yes"]
    with three_nodes.running(BIN, OLD, prepare=PREPARE.get(way)) as spec:
        if way == "failed primary":
            three_nodes.create_index_with_stop_words(spec, replicas=0)
            options += ["--waive", "P16", "--reason", "benchmark"]
        with three_nodes.command("upgrade", spec.name, *options) as upgrade:
            if way == "later crash":
                faults.crash(*three_nodes.place(three_nodes.await_first_upgraded(spec, NEW, upgrade)))
            status, output = upgrade.end()
        if status != PAUSED:
            raise LabError(f"{way}: the upgrade did not pause, but ended with {status}:\n{output}")
        return verdict_time() - failure_time(way, image, [three_nodes.place(member) for member in spec.members])


def main() -> int:
    parser = option_parser("verdict", runs=3)
    parser.add_argument("--only", choices=FAULTS, help="one way to fail")
    arguments = parser.parse_args()
    rows: list[Row] = []
    with open(arguments.log, "a", encoding="utf-8") as log:
        lab("down", log=log)
        lab("images", OLD, NEW, log=log)
        try:
            lab("up", "--hosts", "3", log=log)
            for way in [arguments.only] if arguments.only else FAULTS:
                with contextlib.redirect_stderr(log):
                    seconds = [measure(way) for _ in range(arguments.runs)]
                result = f"{statistics.median(seconds):.1f}, at most {max(seconds):.1f}"
                say(f"{way}: {result} s")
                rows.append((f"{way}, seconds", result, f"≤ {AIM:g}", max(seconds) <= AIM))
        except LabError as error:
            sys.exit(f"bench: {error}")
        finally:
            lab("down", log=log)
    return report("verdict", f"median of {arguments.runs}", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
