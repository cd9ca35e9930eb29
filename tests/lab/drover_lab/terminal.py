"""What a person does in a shell on a host."""

import os
import re
import subprocess
from pathlib import Path

from . import hosts, network
from .engine import entered
from .shell import run

TIMEOUT = 1200


def execute(host: str, argv: list[str], directory: Path, variables: dict[str, str] | None = None,
            text: str | None = None) -> subprocess.CompletedProcess[str]:
    """Runs a command with the host's Docker and Compose, and the machine's other tools."""
    environment = hosts.environment(host)
    environment["PATH"] += os.pathsep + os.defpath
    return run(entered(network.namespace_path(host), argv), env=environment | (variables or {}), cwd=directory,
               input=text, check=False, timeout=TIMEOUT)


def paste(host: str, script: str, directory: Path, variables: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    """Gives the text to a POSIX shell on its standard input, as a terminal does."""
    return execute(host, ["/bin/sh"], directory, variables, script + "\n")


def printed_script(output: str) -> str:
    """The first script in what `drover` printed; empty if there is none."""
    found = re.search(r"^\( set -ex$.*?^\)$", output, re.MULTILINE | re.DOTALL)
    return found[0] if found else ""
