"""`lab walk`."""

import argparse
import ctypes
import json
import os
import queue
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from pathlib import Path

from .. import check, distribution, drover, hosts, images, local, network, secured, settings, specs
from ..shell import LabError, exclusive, say, write_file
from . import running, stand_ins
from .project import FIRST, HOME, Project
from .upgrade import Upgrade

ONE_COMMAND, REMEDY, FAILED, NOT_STARTED, STARTED = "one command", "remedy", "failed", "not started", "started"
REFUSED = "refused"
REQUIRED_SHARE = 0.9


@dataclass(frozen=True)
class Result:
    outcome: str
    detail: str = ""
    on_volume: bool = False
    crosses_2_12: bool = False
    seconds: int = 0
    trials: int = 0
    inconclusive: int = 0
    path: str = ""  # with --newest, if its tags name a version
    limit: str = ""

    def line(self, name: str) -> str:
        data = "" if self.outcome == NOT_STARTED else "volume" if self.on_volume else "no volume"
        detail = "; ".join(filter(None, (self.path, self.limit, self.detail)))
        return f"{name:36} {data:9} {self.outcome:11} {self.seconds:4} s  {detail}".rstrip()


def add_command(commands: object, add: Callable[..., argparse.ArgumentParser]) -> None:
    walk = add(commands, "walk", _walk, "start and upgrade each Compose project in a directory; empties the hosts that it uses")
    walk.add_argument("directory", type=Path, metavar="DIRECTORY")
    walk.add_argument("prefixes", nargs="*", metavar="PREFIX", help="only the projects whose names begin so, even if they passed")
    walk.add_argument("--hosts", type=lambda text: text.split(","), default=["h1"], metavar="h1,h3,…",
                      help="each runs one project at a time (default h1)")
    walk.add_argument("--bin", type=Path, metavar="DIR", help="directory of Drover's programs (default $DROVER_BIN, or the release build)")
    walk.add_argument("--newest", action="store_true", help="from each project's own major version to the newest that it allows")
    walk.add_argument("--start-only", action="store_true", help="only find out whether the projects start")
    walk.add_argument("--keep", action="store_true", help="leave each host's last project running")


def summarize(results: dict[str, Result], projects: int) -> tuple[list[str], bool]:
    """The count, and whether the walk has passed."""
    started = [r for r in results.values() if r.outcome != NOT_STARTED]
    volume, other = (Counter(r.outcome for r in started if r.on_volume == kind) for kind in (True, False))
    direct = [r for r in results.values() if r.on_volume and r.outcome == ONE_COMMAND]
    share = len(direct) / max(volume.total(), 1)
    lines = [
        f"data on a volume: {len(direct)} of {volume.total()} ({share:.0%}) upgraded with one command, "
        f"{volume[REMEDY]} after a remedy, {volume[FAILED]} failed",
        f"  of the {len(direct)}, {sum(bool(r.detail) for r in direct)} needed an option that a refusal named, and "
        f"{sum(r.crosses_2_12 for r in direct)} would need an admin password if they came from their own version (P33)",
        f"data not on a volume: {other[REMEDY]} of {other.total()} upgraded after a remedy, {other[FAILED]} failed",
        *_totals(results, projects),
    ]
    return lines, bool(results) and not volume[FAILED] and not other[FAILED] and (len(results) < projects or share >= REQUIRED_SHARE)


def summarize_newest(results: dict[str, Result], projects: int) -> tuple[list[str], bool]:
    """The count, what each of the others needed, and whether the walk has passed."""
    started = {name: r for name, r in results.items() if r.outcome != NOT_STARTED}
    counted = {name: r for name, r in started.items() if r.path or r.outcome == FAILED}
    count = Counter(r.outcome for r in counted.values())
    lines = [
        f"{count[ONE_COMMAND]} of {len(counted)} reached the newest allowed version with one command, {count[REMEDY]} after a remedy, "
        f"{count[REFUSED]} were refused, {count[FAILED]} failed",
        *(f"  {r.line(name)}" for name, r in counted.items() if r.detail or r.limit),
        f"only patched, because the image is built or its tag is no OpenSearch version: {len(started) - len(counted)}",
        *_totals(results, projects),
    ]
    return lines, bool(started) and not count[FAILED]


def _totals(results: dict[str, Result], projects: int) -> list[str]:
    values = results.values()
    return [f"trial starts: {sum(r.trials for r in values)}, of which {sum(r.inconclusive for r in values)} inconclusive",
            f"not started: {sum(r.outcome == NOT_STARTED for r in values)}; not run: {projects - len(results)}"]


def _walk(arguments: argparse.Namespace) -> int:
    sources = sorted(path for path in arguments.directory.resolve().iterdir() if path.is_dir())
    arguments.results = HOME / "newest" if arguments.newest else HOME
    done = _recorded(arguments.results, sources)
    if arguments.prefixes:
        chosen = list(dict.fromkeys(source for prefix in arguments.prefixes for source in sources if source.name.startswith(prefix)))
    else:
        chosen = [source for source in sources if source.name not in done or done[source.name].outcome == FAILED]
    if not sources or (arguments.prefixes and not chosen):
        raise LabError(f"{arguments.directory} has no such project directory")
    if reason := check.why_not():
        say(f"no Docker Engine can run here: {reason}")
        return 77
    _set_up(arguments)
    waiting: queue.SimpleQueue[Project | None] = queue.SimpleQueue()
    projects = [project for source in chosen if _prepare(project := Project(source, arguments.newest), arguments)]
    stand_ins.publish(projects)
    for entry in (*projects, *(None for _ in arguments.hosts)):
        waiting.put(entry)
    with ThreadPoolExecutor(len(arguments.hosts)) as pool:
        list(pool.map(lambda host: _work(host, waiting, arguments), arguments.hosts))
    if arguments.start_only:
        return 0
    lines, passed = (summarize_newest if arguments.newest else summarize)(_recorded(arguments.results, sources), len(sources))
    print("\n".join(lines))
    return 0 if passed else 1


def _set_up(arguments: argparse.Namespace) -> None:
    if "h2" in arguments.hosts or not all(map(settings.host_number, arguments.hosts)):
        raise LabError("--hosts: name h1, or h3 and up; most projects need a newer Compose than h2 has")
    if busy := [spec.name for spec in specs.all_specs() if set(spec.hosts) & set(arguments.hosts)]:
        raise LabError(f"the walk would remove the cluster {busy[0]}: run `lab down --cluster {busy[0]}`, or name other hosts")
    with exclusive():
        if not arguments.start_only:
            drover.choose_programs(arguments.bin)
        distribution.ensure(distribution.VERSIONS if arguments.newest else distribution.VERSIONS[:2])
        if arguments.newest:
            images.ensure([FIRST["1"]])
            secured.ensure([FIRST["3"]])
        hosts.bring_up(max(map(settings.host_number, arguments.hosts)), "h2")
    for host in arguments.hosts:
        _clear(host, arguments.newest)


def _recorded(results: Path, sources: list[Path]) -> dict[str, Result]:
    paths = {source.name: results / f"{source.name}.json" for source in sources}
    return {name: Result(**json.loads(path.read_text())) for name, path in paths.items() if path.exists()}


def _record(results: Path, project: Project, result: Result) -> None:
    if result.outcome == STARTED:
        (results / f"{project.name}.json").unlink(missing_ok=True)
    else:
        write_file(results / f"{project.name}.json", json.dumps(asdict(result)) + "\n")
    print(result.line(project.name), flush=True)


def _prepare(project: Project, arguments: argparse.Namespace) -> bool:
    try:
        project.prepare(arguments.hosts[0])
    except LabError as error:
        _record(arguments.results, project, Result(NOT_STARTED, str(error)))
        return False
    return True


def _clear(host: str, newest: bool) -> None:
    local.remove(host)
    running.clear(host, newest)


def _work(host: str, waiting: queue.SimpleQueue[Project | None], arguments: argparse.Namespace) -> None:
    # The thread enters the host's network, to reach nodes that publish no port.
    with network.namespace_path(host).open() as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
            raise LabError(f"cannot enter the network of {host}: {os.strerror(ctypes.get_errno())}")
    while project := waiting.get():
        _clear(host, arguments.newest)
        site = running.Running(project, host)
        try:
            _record(arguments.results, project, _visit(site, arguments.start_only))
        finally:
            write_file(arguments.results / f"{project.name}.log", site.log)
    if not arguments.keep:
        _clear(host, arguments.newest)


def _visit(site: running.Running, start_only: bool) -> Result:
    began = time.monotonic()
    try:
        site.start()
        site.fill()
        on_volume = site.has_data_on_volumes()
    except LabError as error:
        return Result(NOT_STARTED, str(error))
    if start_only:
        return Result(STARTED, "", on_volume, seconds=round(time.monotonic() - began))
    upgrade = Upgrade(site, drover.program("drover").parent)
    try:
        upgrade.run()
        outcome = REFUSED if upgrade.needs else REMEDY if upgrade.remedies else ONE_COMMAND
        detail = "; ".join(dict.fromkeys(upgrade.remedies + upgrade.options + upgrade.needs))
    except LabError as error:
        outcome, detail = FAILED, str(error)
    return Result(outcome, detail, on_volume, site.project.crosses_2_12, round(time.monotonic() - began), len(upgrade.trials),
                  upgrade.trials.count("inconclusive"), upgrade.path, "; ".join(dict.fromkeys(upgrade.limits)))
