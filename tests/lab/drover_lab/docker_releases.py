"""The Docker programs of three Debian suites, unpacked into the cache. The machine's own Docker is not used.

No version is pinned: a suite gives what it has when the cache is filled.
"""

import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

from . import mirror, settings
from .shell import LabError, run, say

PROGRAMS = ("usr/sbin/dockerd", "usr/bin/containerd", "usr/bin/docker")


@dataclass(frozen=True)
class Release:
    suite: str
    packages: tuple[str, ...] = ("docker.io", "docker-cli", "containerd", "docker-compose")
    containerd_store: bool = False

    @property
    def root(self) -> Path:
        return settings.CACHE / "docker" / self.suite

    @property
    def client(self) -> Path:
        return self.root / "usr/bin/docker"

    @property
    def compose_plugin(self) -> Path:
        return self.root / "usr/libexec/docker/cli-plugins/docker-compose"

    @property
    def search_path(self) -> str:
        return f"{self.root}/usr/sbin:{self.root}/usr/bin"


NEWEST = Release("sid", containerd_store=True)
MIDDLE = Release("trixie")
# All Engines use this runc and tini: the later ones need a newer C library than Debian 12 has.
OLDEST = Release("bookworm", ("docker.io", "containerd", "runc", "tini"))
COMPOSE_V1_ROOT = settings.CACHE / "docker/compose-v1"
COMPOSE_V1 = COMPOSE_V1_ROOT / "usr/bin/docker-compose"


def of_host(host: str) -> Release:
    if host == "h1" and NEWEST.root.exists():
        return NEWEST
    return OLDEST if host in ("h2", settings.BUILDER) else MIDDLE


def install(*, with_newest: bool = True) -> None:
    """Fetches what the cache lacks. Debian's unstable suite may be broken on any day; the lab then runs without it."""
    NEWEST.root.parent.mkdir(parents=True, exist_ok=True)
    _install(OLDEST)
    _install(MIDDLE)
    _install_compose_v1()
    if not with_newest:
        return
    try:
        _install(NEWEST)
    except LabError as error:
        say(f"h1 gets the Docker of {MIDDLE.suite}, because that of {NEWEST.suite} is not usable: {error}")


def _install(release: Release) -> None:
    if release.root.exists():
        return
    say(f"fetching Docker from Debian {release.suite}")
    with tempfile.TemporaryDirectory(dir=release.root.parent) as work:
        root = Path(work) / "root"
        mirror.download(release.suite, release.packages, root)
        for program in PROGRAMS:
            run([root / program, "--version"])
        if release is not OLDEST:
            run([root / release.compose_plugin.relative_to(release.root), "version"])
        shutil.move(root, release.root)


def _install_compose_v1() -> None:
    """Compose 1.29 comes with its own Python: it does not run on 3.12 or later."""
    if COMPOSE_V1_ROOT.exists():
        return
    say("fetching Compose 1.29")
    with tempfile.TemporaryDirectory(dir=COMPOSE_V1_ROOT.parent) as work:
        root = Path(work) / "root"
        mirror.download(OLDEST.suite, ("docker-compose",), root, with_dependencies=True)
        script = root / "usr/bin/docker-compose"
        script.write_text(f"#!{COMPOSE_V1_ROOT}/usr/bin/python3\n{script.read_text(encoding='utf-8')}", encoding="utf-8")
        shutil.move(root, COMPOSE_V1_ROOT)
    run([COMPOSE_V1, "--version"], env={"PATH": "/usr/bin"})  # caches the byte code, which saves a second on each call
