#!/usr/bin/env python3
"""Times one rolling upgrade three ways on the lab, for scripts/bench: a plain loop, Ansible, Drover."""

import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from datetime import datetime
from pathlib import Path

from bench_data import LargeData
from bench_options import option_parser
from bench_report import Amount, report
from drover_lab import specs

ROOT = Path(__file__).resolve().parent.parent.parent
LAB = ROOT / "tests/lab/lab"
HOME = Path(os.environ.get("LAB") or "/var/lib/drover-lab")
BIN = Path(os.environ.get("DROVER_BIN") or ROOT / "build/release/bin")
NAME, FROM, TO, HOSTS = "bench", "2.17.1", "2.19.1", "h1,h2,h3"
WAYS = ("plain loop", "Ansible", "Drover")
LIMITS = {"plain loop": 0.95, "Ansible": 0.65, "reaction p50": 20.0, "reaction p99": 100.0, "cpu": 0.2}
LARGE_LIMITS = {"plain loop": 0.8, "Ansible": 0.5, "bytes": 1.05}
DISTURBED_LIMIT = 0.8
OTHER = "the other build"
REACTIONS = re.compile(r"rollout (\S+) reactions n=(\d+) p50=([\d.]+) ms p99=([\d.]+) ms")


def say(text: str) -> None:
    """One line for the person at the terminal."""
    print(f"bench: {text}", file=sys.stderr, flush=True)


def lab(*arguments: str, log) -> str:
    """Runs `lab`, its messages into the log; ends the benchmark where it fails."""
    done = subprocess.run([LAB, *arguments], stdout=subprocess.PIPE, stderr=log, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"bench: `lab {' '.join(arguments)}` ended with {done.returncode}: see {log.name}")
    return done.stdout


def fresh_cluster(log, data: LargeData | None = None) -> None:
    """Hosts that have never had the new image, and a cluster that was just filled."""
    lab("down", log=log)
    lab("up", "--hosts", "3", "--compose-v1", "none", log=log)
    lab("cluster", "up", NAME, "--version", FROM, "--hosts", HOSTS, "--style", "plain", log=log)
    if data:
        data.fill()
        file = HOME / "clusters" / f"{NAME}.yaml"
        file.write_text(file.read_text(encoding="utf-8").replace("type: fs", "upgrade_folder: auto, type: fs"), encoding="utf-8")
        return
    lab("cluster", "seed", NAME, "--indices", "10", "--shards", "2", "--replicas", "1", "--docs", "40000", log=log)


def by_plain_loop(log) -> dict:
    """The loop of tests/lab/drover_lab/baseline.py."""
    result = json.loads(lab("baseline", NAME, "--to", TO, log=log))
    phases = [lap["phase"] for lap in result["phases"]]
    return dict(result, disturbed=sum(lap["seconds"] for lap in result["phases"][phases.index("h1 stop"):]))


def by_ansible(log) -> dict:
    """The playbook tests/lab/ansible/roll.yml."""
    return json.loads(lab("ansible", NAME, "--to", TO, log=log))


def by_drover(log, programs: Path = BIN) -> dict:
    """`drover upgrade --yes`, plan and checks included."""
    lab("drover", "up", "--bin", str(programs), "--hosts", HOSTS, log=log)
    drover = [programs / "drover", "--address", f"unix://{HOME}/drover/control.sock"]
    file = HOME / "clusters" / f"{NAME}.yaml"
    if "--min-healthy-time" not in subprocess.check_output([*drover, "plan", "--help"], text=True):  # an older build rejects the rule
        file.write_text(file.read_text(encoding="utf-8").replace(specs.RULES, ""), encoding="utf-8")
    subprocess.run([*drover, "cluster", "apply", file], stdout=log, stderr=log, check=True)
    began = time.monotonic()
    done = subprocess.run([*drover, "upgrade", NAME, "--to", TO, "--yes"], stdout=log, stderr=log, check=False)
    seconds = round(time.monotonic() - began, 2)
    if done.returncode != 0:
        sys.exit(f"bench: drover upgrade ended with {done.returncode}: see {log.name}")
    text = subprocess.run([*drover, "events", "--output", "ndjson"], capture_output=True, text=True, check=True).stdout
    events = [json.loads(line) for line in text.splitlines()]
    return {"way": "drover", "seconds": seconds, "reactions": reactions(), "profile": profile(events, seconds),
            "disturbed": first_stop_to_green(events)}


def first_stop_to_green(events: list) -> float:
    """A node is DONE once the cluster is green again."""
    steps = [(e["fields"]["to"], datetime.fromisoformat(e["time"]).timestamp()) for e in events if e["kind"] == "member.step"]
    return max(at for step, at in steps if step == "DONE") - min(at for step, at in steps if step == "STOP")


def profile(events: list, total: float) -> dict:
    """Seconds in each state and node step, by the times of the rollout's events."""
    spent, name, since = {}, None, None
    for event in events:
        if event["kind"] not in ("rollout.state", "member.step"):
            continue
        at = datetime.fromisoformat(event["time"]).timestamp()
        if name:
            spent[name] = spent.get(name, 0) + at - since
        name, since = {"ROLLING": "GATE", "DONE": "GATE"}.get(event["fields"]["to"], event["fields"]["to"]), at
    return {step: round(seconds, 2) for step, seconds in {"PLAN": total - sum(spent.values()), **spent}.items()}


def reactions() -> dict:
    """What the controller said of its reaction times at the end of the rollout."""
    found = REACTIONS.findall((HOME / "drover/controller.log").read_text(encoding="utf-8", errors="replace"))
    if not found:
        return {}
    _, count, p50, p99 = found[-1]
    return {"count": int(count), "p50_ms": float(p50), "p99_ms": float(p99)}


def check_versions(log) -> None:
    """A way that is quick because it did not do the work does not count."""
    nodes = json.loads(lab("cluster", "status", NAME, log=log))["nodes"]
    if [n["version"] for n in nodes] != [TO] * 3:
        sys.exit(f"bench: not every node is at {TO}: {nodes}")


def measure(runs: int, other: Path | None, data: LargeData | None, log) -> dict:
    """All the runs, the ways in turn, and for the small cluster the agent at rest after the last."""
    ways = dict(zip(WAYS, (by_plain_loop, by_ansible)))
    if other:
        ways[OTHER] = lambda log: by_drover(log, other)
    ways["Drover"] = by_drover
    found = {way: [] for way in ways}
    lab("images", FROM, TO, log=log)
    for number in range(1, runs + 1):
        for way, roll in ways.items():
            fresh_cluster(log, data)
            before = data.repository_bytes() if data else 0
            found[way].append(roll(log) | ({"bytes": data.repository_bytes() - before} if data else {}))
            check_versions(log)
            say(f"run {number} of {runs}: {way} {found[way][-1]['seconds']} s")
    result = {"runs": found, "seconds": {w: statistics.median(r["seconds"] for r in found[w]) for w in ways}}
    if not data:
        say("an agent at rest, 60 s")
        result["rest"] = json.loads(lab("drover", "rest", "h1", "--seconds", "60", log=log))
    return result


def ratio_row(what: str, ratio: float, limit: float) -> tuple[str, str, str, bool]:
    return (what, f"{ratio:.2f}", f"≤ {limit}", ratio <= limit)


def rows(result: dict) -> list:
    """The rows of the report."""
    seconds, runs, rest = result["seconds"], result["runs"], result.get("rest")
    limits = LIMITS if rest else LARGE_LIMITS
    found = [(f"{way}, seconds", f"{median:.1f}", "", True) for way, median in seconds.items()]
    found += [ratio_row(f"Drover / {way}", seconds["Drover"] / seconds[way], limits[way]) for way in WAYS[:2]]
    disturbed = {way: statistics.median(r["disturbed"] for r in runs[way]) for way in runs if way != "Ansible"}
    found += [(f"first stop to green: {way}, seconds", f"{median:.1f}", "", True) for way, median in disturbed.items()]
    found.append(ratio_row("first stop to green: Drover / plain loop", disturbed["Drover"] / disturbed["plain loop"], DISTURBED_LIMIT))
    if OTHER in seconds:
        found += [(f"{OTHER} / {way}", f"{seconds[OTHER] / seconds[way]:.2f}", "", True) for way in WAYS]
    if not rest:
        copied = {way: statistics.median(r["bytes"] for r in runs[way]) for way in WAYS}
        found += [(f"{way}, MB copied", f"{copied[way] / 1e6:.1f}", "", True) for way in WAYS]
        return [*found, Amount("bytes, Drover / plain loop", f"{copied['Drover'] / copied['plain loop']:.2f}", limits["bytes"])]
    seen = [r["reactions"] for r in result["runs"]["Drover"] if r["reactions"]]
    if not seen:
        sys.exit("bench: the controller's log has no reaction times")
    for key, name in (("p50_ms", "reaction p50"), ("p99_ms", "reaction p99")):
        worst = max(r[key] for r in seen)
        found.append((f"{name}, ms", f"{worst:.1f}", f"≤ {LIMITS[name]:g}", worst <= LIMITS[name]))
    found.append(Amount("agent at rest, resident MB", f"{rest['rss_mb']:.1f}"))
    cpu = rest["cpu_percent_of_a_core"]
    found.append(("agent at rest, % of a core over 60 s", f"{cpu:.3f}", f"≤ {LIMITS['cpu']:g}", cpu <= LIMITS["cpu"]))
    return found


def profile_table(result: dict) -> str:
    """The median seconds of each step, for each build."""
    builds = {way: [r["profile"] for r in runs] for way, runs in result["runs"].items() if "profile" in runs[0]}
    steps = dict.fromkeys(step for runs in builds.values() for run in runs for step in run)
    lines = [f"| seconds in | {' | '.join(builds)} |", "|---" * (len(builds) + 1) + "|"]
    for step in steps:
        medians = (statistics.median(run.get(step, 0) for run in runs) for runs in builds.values())
        lines.append(f"| {step} | {' | '.join(f'{median:.2f}' for median in medians)} |")
    return "\n".join(lines)


def main() -> int:
    """Measures, prints the table and the JSON; 1 where a limit was not kept."""
    parser = option_parser("roll", runs=1)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--gigabytes", type=float, default=0, help="a cluster of this size with a recent snapshot")
    choice.add_argument("--against", type=lambda text: Path(text).resolve(), metavar="DIR", help="also the programs in DIR")
    arguments = parser.parse_args()
    if arguments.against and arguments.record:
        parser.error("--record takes the figures of one commit, so it cannot be combined with --against")
    if arguments.gigabytes < 0:
        parser.error("--gigabytes must be positive")
    for program in ("drover", "drover-agent", "drover-controller") if arguments.against else ():
        if not (arguments.against / program).is_file():
            parser.error(f"--against: {arguments.against} has no {program}")
    with open(arguments.log, "a", encoding="utf-8") as log, tempfile.TemporaryDirectory(dir=HOME.parent) as keep:
        data = LargeData(NAME, arguments.gigabytes, Path(keep)) if arguments.gigabytes else None
        result = measure(arguments.runs, arguments.against, data, log)
        lab("down", log=log)
    print(json.dumps(result, indent=1))
    print(profile_table(result))
    name, size = ("roll --gigabytes", f"{arguments.gigabytes:g} GB, ") if data else ("roll", "")
    return report(name, f"{size}median of {arguments.runs}", rows(result), arguments.record)


if __name__ == "__main__":
    sys.exit(main())
