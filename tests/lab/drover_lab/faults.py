"""Nodes that fail, as Docker shows them. Never asks Drover."""

import json
from datetime import datetime
from typing import Any

from . import hosts
from .engine import DOCKER
from .shell import run

FATAL = "uncaught exception in thread [main]"


def inspect(host: str, container: str) -> dict[str, Any]:
    """Empty if there is no such container."""
    found = json.loads(hosts.docker(host, "container", "inspect", container, check=False) or "[]")
    return found[0] if found else {}


def log(host: str, container: str, *options: str) -> str:
    """Its stdout, then its stderr."""
    done = run([DOCKER, "logs", *options, container], env=hosts.environment(host), check=False)
    return done.stdout + done.stderr


def fatal_error_time(host: str, container: str) -> float | None:
    """When the present start logged a startup exception."""
    if not (found := inspect(host, container)):
        return None
    lines = log(host, container, "--timestamps", "--since", found["State"]["StartedAt"]).splitlines()
    return min((datetime.fromisoformat(line.split()[0]).timestamp() for line in lines if FATAL in line), default=None)


def hangs(host: str, container: str) -> bool:
    return fatal_error_time(host, container) is not None and inspect(host, container).get("State", {}).get("Status") == "running"


def has_failed(host: str, container: str) -> bool:
    """Whether the node is gone, has exited, was restarted by Docker, or hangs."""
    found = inspect(host, container)
    return not found or found["State"]["Status"] != "running" or found["RestartCount"] > 0 or hangs(host, container)
