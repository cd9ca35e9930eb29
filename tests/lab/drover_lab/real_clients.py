"""syslog-ng, a retrying rsyslog and Wagtail, unpacked into the cache. Each records what the cluster must hold."""

import contextlib
import os
import platform
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from . import mirror, settings
from .rest import Cluster
from .shell import LabError, retry, run, wait_until, write_file

HOME = settings.CACHE / "clients"
DEBIAN = {"syslog-ng": ("syslog-ng-core", "syslog-ng-mod-http", "syslog-ng-scl"), "rsyslog": ("rsyslog", "rsyslog-elasticsearch")}
PYPI = ("wagtail==8.1.1", "opensearch-py==3.2.0")
SYSLOG_NG = """@version: current
@include "{root}/usr/share/syslog-ng/include/scl/elasticsearch/elastic-http.conf"
log {{
  source {{ unix-dgram("{socket}"); }};
  destination {{ elasticsearch-http(url("{url}/_bulk") index("syslog-ng") type("") time-reopen(2)); }};
}};
"""
RSYSLOG = """module(load="imuxsock" SysSock.Use="off")
module(load="omelasticsearch")
input(type="imuxsock" Socket="{socket}")
action(type="omelasticsearch" server="{address.hostname}" serverport="{address.port}" searchIndex="rsyslog" searchType=""
       bulkmode="on" action.resumeRetryCount="-1" action.resumeInterval="2" queue.type="LinkedList")
"""


def _unpack(packages: tuple[str, ...], root: Path) -> None:
    """`libraries` has links to those that the machine lacks."""
    mirror.download(platform.freedesktop_os_release()["VERSION_CODENAME"], packages, root, with_dependencies=True)
    (root / "libraries").mkdir()
    for pattern in ("usr/lib/*-linux-*/*.so*", "lib/*-linux-*/*.so*", "usr/lib/syslog-ng/*.so*"):
        for library in root.glob(pattern):
            if not (Path("/") / library.relative_to(root)).exists():
                (root / "libraries" / library.name).symlink_to(".." / library.relative_to(root))


def install() -> None:
    HOME.mkdir(parents=True, exist_ok=True)
    for name in (*DEBIAN, "wagtail"):
        if (HOME / name).exists():
            continue
        with tempfile.TemporaryDirectory(dir=HOME) as work:
            root = Path(work) / name
            if name in DEBIAN:
                _unpack(DEBIAN[name], root)
            else:
                retry("pip", lambda root=root: run([sys.executable, "-m", "pip", "install", "--quiet", "--target", root, *PYPI]))
            shutil.move(root, HOME / name)


@contextlib.contextmanager
def _process(argv: list[Any], variables: dict[str, str], **streams: Any) -> Iterator[subprocess.Popen[str]]:
    """Without the machine's proxy."""
    with subprocess.Popen(argv, env={"PATH": os.defpath} | variables, text=True, **streams) as process:
        try:
            yield process
        finally:
            process.kill()


def _hits(cluster: Cluster, index: str) -> list[dict[str, Any]]:
    cluster.call("POST", f"/{index}/_refresh?ignore_unavailable=true")
    return cluster.call("GET", f"/{index}/_search?size=10000&ignore_unavailable=true&allow_partial_search_results=false")["hits"]["hits"]


class LogDaemon:
    """Ships numbered events to the index of its name."""

    def __init__(self, name: str, cluster: Cluster, stack: contextlib.ExitStack) -> None:
        self.name, self.cluster, self.sent = name, cluster, 0
        root, work, url = HOME / name, Path(stack.enter_context(tempfile.TemporaryDirectory())), cluster.endpoints[0]
        config, path = work / "config", work / "socket"
        if name == "rsyslog":
            write_file(config, RSYSLOG.format(socket=path, address=urllib.parse.urlsplit(url)))
            argv = [root / "usr/sbin/rsyslogd", "-n", "-f", config, "-i", work / "pid", "-M", next(root.glob("usr/lib/*/rsyslog"))]
        else:
            write_file(config, SYSLOG_NG.format(root=root, socket=path, url=url))
            argv = [root / "usr/sbin/syslog-ng", "--foreground", "--no-caps", "-f", config, "-p", work / "pid", "-R", work / "persist",
                    "-c", work / "control", f"--module-path={next(root.glob('usr/lib/syslog-ng/*/libhttp.so')).parent}"]
        stack.enter_context(_process(argv, {"LD_LIBRARY_PATH": str(root / "libraries")}))
        wait_until(f"the socket of {name}", path.exists, 20)
        self.socket = stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.socket.connect(str(path))

    def write(self) -> None:
        self.socket.send(f"<14>Jan  1 00:00:00 shop: event-{self.sent}".encode())
        self.sent += 1

    def wrong(self) -> list[str]:
        """The missing events. A retry may store one twice."""
        field = "message" if self.name == "rsyslog" else "MESSAGE"
        found = {hit["_source"][field].strip() for hit in _hits(self.cluster, self.name)}
        return [event for number in range(self.sent) if (event := f"event-{number}") not in found]


class Wagtail:
    """Saves and deletes products. It repeats no failed write, which may or may not have arrived."""

    name = "wagtail"
    ALIAS = "wagtail_shop_product"

    def __init__(self, cluster: Cluster, stack: contextlib.ExitStack) -> None:
        self.cluster, self.random, self.sent = cluster, random.Random(1), 0
        self.database: dict[str, str | None] = {}
        self.possible: dict[str, set[str | None]] = {}
        self.process = stack.enter_context(_process([sys.executable, "-B", "-m", "wagtail_shop", cluster.endpoints[0]],
                                                    {"PYTHONPATH": f"{HOME / self.name}:{settings.SOURCE}"},
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.rebuild()

    def _is_acknowledged(self, command: str) -> bool:
        print(command, file=self.process.stdin, flush=True)
        if not (answer := self.process.stdout.readline()):
            raise LabError(f"Wagtail has exited at `{command}`")
        return answer == "ok\n"

    def rebuild(self) -> None:
        """Fills a new index, and moves the alias to it."""
        if not self._is_acknowledged("rebuild"):
            raise LabError("Wagtail's update_index has failed")
        self.possible = {key: {title} for key, title in self.database.items()}

    def write(self) -> None:
        self.sent += 1
        key = str(self.random.randrange(1, 400))
        title = self.database[key] = None if self.database.get(key) and self.random.random() < 0.4 else f"title-{self.sent}"
        is_acknowledged = self._is_acknowledged(f"save {key} {title}" if title else f"delete {key}")
        self.possible[key] = {title} | (set() if is_acknowledged else self.possible.get(key, {None}))

    def wrong(self) -> list[str]:
        found = {hit["_id"]: hit["_source"]["title"] for hit in _hits(self.cluster, self.ALIAS)}
        return [f"{key} is {found.get(key)}" for key in found.keys() | self.possible.keys()
                if found.get(key) not in self.possible.get(key, {None})]
