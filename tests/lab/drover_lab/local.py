"""Drover's single-host mode on a lab host."""

from pathlib import Path

from . import hosts, processes
from .shell import run


def directory(host: str) -> Path:
    return hosts.folder(host) / "local"


def variables(host: str) -> dict[str, str]:
    return {"DROVER_LOCAL_DIR": str(directory(host))}


def remove(host: str) -> None:
    """Ends the programs that use the host's state directory, and removes it."""
    mark = str(directory(host))
    while pids := processes.find(lambda argv: "drover" in Path(argv[0]).name and any(mark in word for word in argv[1:])):
        processes.end(pids, patience=0)
    run(["rm", "-rf", "--one-file-system", directory(host)])
