"""A new cluster on three hosts with a new controller, for the cases and the benchmark in which a node fails."""

import contextlib
import re
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from . import clusters, drover, hosts, settings, specs
from .engine import unmount_below
from .shell import LabError, exclusive, run, wait_until, write_file
from .specs import Member, Spec

NAME = "health"
HOSTS = ["h1", "h2", "h3"]
PATIENCE = 480


@dataclass
class Command:
    """A running `drover`."""

    process: subprocess.Popen
    output: IO[str]

    def text(self) -> str:
        return Path(self.output.name).read_text(encoding="utf-8")

    def end(self) -> tuple[int, str]:
        try:
            return self.process.wait(PATIENCE), self.text()
        except subprocess.TimeoutExpired as error:
            raise LabError(f"drover did not end within {PATIENCE} s:\n{self.text()}") from error


@contextlib.contextmanager
def command(*arguments: str) -> Iterator[Command]:
    argv = [drover.program("drover"), "--address", drover.TARGET, *arguments]
    with (tempfile.NamedTemporaryFile("w") as output,
          subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as process):
        try:
            yield Command(process, output)
        finally:
            process.kill()


@contextlib.contextmanager
def running(programs: Path, version: str, *, rules: str = "", repository: str = "opensearch", nodes: int = 3,
            layout: str = "same", prepare: Callable[[Spec], None] | None = None) -> Iterator[Spec]:
    """The cluster has Drover's default rules, except `rules`. `prepare` may change its projects before they start."""
    _remove()
    try:
        clusters.bring_up(NAME, version, HOSTS[:nodes], 1, "256m", "plain", None, repository, layout, prepare)
        clusters.seed(NAME, indices=1, shards=3, replicas=min(1, nodes - 1), docs=300)
        with exclusive():
            drover.up(programs, HOSTS[:nodes])
        file = settings.CLUSTERS / f"{NAME}.yaml"
        write_file(file, re.sub(r"(?m)^rules: .*\n", "", file.read_text(encoding="utf-8")) + f"rules: {{{rules}}}\n")
        drover.cli("cluster", "apply", str(file))
        yield specs.load(NAME)
    finally:
        _remove()


def _remove() -> None:
    drover.down()
    for spec in specs.all_specs():
        if spec.name == NAME:
            for host in HOSTS:
                unmount_below(spec.folder(host))
            clusters.remove(NAME)


def edit(spec: Spec, old: str, new: str) -> None:
    """In the Compose file of each host."""
    for host in HOSTS:
        file = spec.folder(host) / "docker-compose.yml"
        text = file.read_text(encoding="utf-8")
        if old not in text:
            raise LabError(f"{file} lacks {old!r}")
        write_file(file, text.replace(old, new))


def without_restarts(spec: Spec) -> None:
    edit(spec, "    restart: unless-stopped\n", "")


def with_memory_limit(spec: Spec) -> None:
    edit(spec, "    restart: unless-stopped\n", "    mem_limit: 1g\n    memswap_limit: 1g\n")


def with_small_disks(spec: Spec) -> None:
    edit(spec, "- data:", "- ./data:")
    for host in HOSTS:
        run(["mount", "--mkdir", "-t", "tmpfs", "-o", "size=512m,uid=1000,gid=1000,mode=750", "data", spec.folder(host) / "data"])


def with_stop_words(spec: Spec) -> None:
    edit(spec, "      - data:", "      - ./analysis:/usr/share/opensearch/config/analysis\n      - data:")
    for host in HOSTS:
        write_file(stop_words(spec, host), "the\n")
        stop_words(spec, host).parent.chmod(0o777)


def stop_words(spec: Spec, host: str) -> Path:
    return spec.folder(host) / "analysis/stop.txt"


def create_index_with_stop_words(spec: Spec, replicas: int) -> None:
    """`products`, with a shard on each node."""
    analysis = {"analyzer": {"default": {"type": "stop", "stopwords_path": "analysis/stop.txt"}}}
    spec.client.call("PUT", "/products?wait_for_active_shards=all",
                     {"settings": {"number_of_shards": len(HOSTS), "number_of_replicas": replicas, "analysis": analysis}})


def place(member: Member) -> tuple[str, str]:
    """Its host and container."""
    return member.host, f"{NAME}-{member.name}"


def event_times(member: Member, action: str, since: float) -> list[float]:
    """When its Engine saw the node's containers `start` or `die`."""
    lines = hosts.docker(member.host, "events", "--since", f"{since:.6f}", "--until", f"{time.time():.6f}", "--filter", f"event={action}",
                         "--format", "{{.Actor.Attributes.name}} {{.TimeNano}}").splitlines()
    return [int(at) / 1e9 for name, at in map(str.split, lines) if name.endswith(place(member)[1])]


def await_first_upgraded(spec: Spec, version: str, upgrade: Command) -> Member:
    """The one node that runs `version`, once the cluster is green again."""
    names = []

    def is_back() -> bool:
        if upgrade.process.poll() is not None:
            raise LabError(f"the upgrade ended before one node was back on {version}:\n{upgrade.text()}")
        try:
            nodes = spec.client.call("GET", "/_cat/nodes?format=json&h=name,version", timeout=5)
            names[:] = [node["name"] for node in nodes if node["version"] == version]
            return len(names) == 1 and spec.client.call("GET", "/_cluster/health", timeout=5)["status"] == "green"
        except LabError:
            return False

    wait_until(f"the first node on {version}", is_back, PATIENCE, every=0.5)
    return next(member for member in spec.members if member.name in names)
