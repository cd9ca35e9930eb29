"""Images whose nodes fail, and how Docker shows a failure. Never asks Drover."""

import json
from datetime import datetime
from typing import Any

from . import hosts, images, registry
from .base_image import RECIPE
from .engine import DOCKER
from .shell import run, wait_until

FATAL = "uncaught exception in thread [main]"
CRASH = "OutOfMemoryError"


def image(fault: str, version: str, repository: str = "opensearch", tag: str = "") -> str:
    """Pushes a variant with a fault of recipe/faulty-entry.sh, and returns its name."""
    script = (RECIPE / "faulty-entry.sh").read_text(encoding="utf-8")
    tag = tag or f"{version}-{fault}"
    registry.tag(version, repository, tag, f"FAULT={fault}", ["/bin/bash", "-c", script], source=repository)
    return images.reference(tag, repository)


def crash(host: str, container: str, *, hold: bool = False) -> None:
    """Crashes a node with the fault crash-on-request, and waits for Docker to restart it. With `hold`, it boots only after release."""
    restarts = inspect(host, container)["RestartCount"]
    hosts.docker(host, "exec", "--detach", container, "touch", *(["/tmp/hold"] if hold else []), "/tmp/crash")
    wait_until(f"the crash of {container}", lambda: inspect(host, container)["RestartCount"] > restarts, 60, every=0.5)


def release(host: str, container: str) -> None:
    wait_until(f"the restart of {container}", lambda: inspect(host, container)["State"]["Status"] == "running", 60)
    hosts.docker(host, "exec", container, "rm", "/tmp/hold")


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
