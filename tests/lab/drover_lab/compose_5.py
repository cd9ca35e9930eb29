"""Compose 5 with buildx and a current client, for long cases only: Debian lacks them, and conda-forge needs micromamba."""

import shutil

from . import docker_releases, mirror, settings
from .shell import LabError, retry, run, say, write_file

ROOT = settings.CACHE / "docker/compose-5"
PACKAGES = ("docker-compose=5.5.1", "docker-cli=29.5.2")
MARK = ROOT / "packages"
CLIENT = ROOT / "conda/bin/docker"
COMPOSE = ROOT / "conda/bin/docker-compose"
# conda-forge's buildx reports the version 0.0.0, which Compose rejects.
BUILDX = ROOT / "debian/usr/libexec/docker/cli-plugins/docker-buildx"


def why_not() -> str:
    """Empty if the programs are cached or can be fetched."""
    return "" if _is_cached() or shutil.which("micromamba") else "Compose 5 comes from conda-forge: install micromamba"


def install() -> None:
    if _is_cached():
        return
    if reason := why_not():
        raise LabError(reason)
    say("fetching Compose 5 from conda-forge, and buildx from Debian")
    shutil.rmtree(ROOT, ignore_errors=True)
    retry("Compose 5", lambda: run(["micromamba", "create", "--yes", "--root-prefix", ROOT / "mamba", "--prefix", ROOT / "conda",
                                    "--override-channels", "--channel", "conda-forge", *PACKAGES]))
    mirror.download(docker_releases.NEWEST.suite, ("docker-buildx",), ROOT / "debian")
    for program in (COMPOSE, BUILDX):
        run([program, "version"])
    write_file(MARK, " ".join(PACKAGES))


def _is_cached() -> bool:
    return MARK.exists() and MARK.read_text() == " ".join(PACKAGES)
