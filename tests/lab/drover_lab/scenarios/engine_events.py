"""Verifies from the Engines' events that a command left the containers of a project alone."""

import json
import time
from collections.abc import Iterable
from typing import Any

from .. import hosts
from ..shell import LabError

KEPT_EVENTS = 256
CHANGES = ("create", "start", "restart", "pause", "kill", "die", "stop", "rename", "update", "destroy")
# The dry run creates and removes a container with this label. It inherits the project's label from an image that Compose built.
STAND_IN = "drover.look"


def changes(events: Iterable[dict[str, Any]], project: str) -> list[str]:
    """The events that changed a container of the project, or did more to a stand-in than create and remove it."""
    found = []
    for event in events:
        action, attributes = event["Action"], event["Actor"]["Attributes"]
        if STAND_IN in attributes:
            counts = action not in ("create", "destroy")
        else:
            counts = attributes.get("com.docker.compose.project") == project
        if counts and action in CHANGES:
            found.append(f"{action} {attributes['name']}")
    return found


def changes_since(since: float, names: Iterable[str], project: str) -> list[str]:
    """The changes on these hosts since a time.time(). It fails if an Engine may have forgotten some."""
    found = []
    for host in names:
        period = ["--since", f"{since:.6f}", "--until", f"{time.time():.6f}"]
        lines = hosts.docker(host, "events", *period, "--format", "{{json .}}").splitlines()
        if len(lines) >= KEPT_EVENTS:
            raise LabError(f"the Engine of {host} keeps only {KEPT_EVENTS} events, so earlier changes of {project} are unknown")
        events = (event for event in map(json.loads, lines) if event["Type"] == "container")
        found += [f"{host}: {change}" for change in changes(events, project)]
    return found
