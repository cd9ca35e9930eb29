"""What a person does in a shell on a host."""

import contextlib
import os
import pty
import re
import subprocess
import termios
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


def converse(host: str, argv: list[str], directory: Path, variables: dict[str, str], columns: int = 80) -> tuple[int, str]:
    """on_terminal, on a host."""
    return on_terminal(entered(network.namespace_path(host), argv), directory, hosts.environment(host) | variables, columns)


def on_terminal(argv: list[str], directory: Path, environment: dict[str, str], columns: int) -> tuple[int, str]:
    """Runs a command on a terminal and answers yes. Returns its exit status and what the screen shows at its end."""
    master, slave = pty.openpty()
    termios.tcsetwinsize(slave, (50, columns))
    with subprocess.Popen(argv, env=environment | {"TERM": "xterm", "NO_COLOR": "1"}, cwd=directory,
                          stdin=slave, stdout=slave, stderr=slave) as command:
        os.close(slave)
        written = b""
        with contextlib.suppress(OSError):  # the terminal has closed
            while part := os.read(master, 65536):
                written += part
                if written.endswith(b"[y/N] "):
                    os.write(master, b"y\n")
    os.close(master)
    return command.returncode, last_screen(written.decode())


def last_screen(written: str) -> str:
    """Drover moves the cursor only up, and then writes or erases everything below it."""
    text, *moves = re.split(r"\x1b\[(\d+)A", re.sub(r"\r|\x1b\[(\?25[hl]|[JK])", "", written))
    for up, more in zip(moves[::2], moves[1::2], strict=True):
        text = "".join(text.splitlines(keepends=True)[:-int(up)]) + more
    return text
