#!/usr/bin/env python3
"""A Drover hook that takes a node out of an HAProxy backend, and puts it back.

  run:  [/usr/share/drover/hooks/haproxy.py, drain,  --socket, "lb.example:9999", --backend, opensearch]
  undo: [/usr/share/drover/hooks/haproxy.py, enable, --socket, "lb.example:9999", --backend, opensearch]

`enable` restores the state that `drain` has found. Both wait until HAProxy shows the result; the hook's timeout limits that.
"""

from __future__ import annotations

import argparse
import csv
import os
import re
import socket
import sys
import time
import urllib.parse
from pathlib import Path

SOCKET_TIMEOUT = 10.0
POLL_INTERVAL = 0.1


class HookError(Exception):
    """A problem to print."""


def connect(address: str) -> socket.socket:
    if address.startswith("/"):
        connection = socket.socket(socket.AF_UNIX)
        connection.settimeout(SOCKET_TIMEOUT)
        connection.connect(address)
        return connection
    host, _, port = address.rpartition(":")
    return socket.create_connection((host.strip("[]"), int(port)), SOCKET_TIMEOUT)


class Server:
    """One server of a backend, in one HAProxy."""

    def __init__(self, address: str, backend: str, name: str, directory: Path) -> None:
        self.address, self.backend, self.name = address, backend, name
        self.record = directory / urllib.parse.quote(f"{address} {backend} {name}", safe="")

    def send(self, command: str) -> str:
        try:
            with connect(self.address) as connection, connection.makefile(encoding="utf-8") as answer:
                connection.sendall(f"{command}\n".encode())
                return answer.read().strip()
        except (OSError, ValueError) as error:
            raise HookError(f"cannot use HAProxy's socket {self.address}: {error}") from error

    def set_state(self, state: str) -> None:
        refusal = self.send(f"set server {self.backend}/{self.name} state {state}")
        if refusal:
            raise HookError(f"HAProxy at {self.address} did not set {self.backend}/{self.name} to {state}: {refusal}")

    def state(self) -> str:
        """As `set server` has set it."""
        for row in (line.split() for line in self.send(f"show servers state {self.backend}").splitlines()):
            if row[3:4] == [self.name] and row[0].isdigit():
                return next((state for bit, state in ((0x01, "maint"), (0x08, "drain")) if int(row[6]) & bit), "ready")
        raise HookError(f"HAProxy at {self.address} has no server {self.backend}/{self.name}")

    def begin_drain(self) -> None:
        state = self.state()
        # With a record, another state is from an earlier drain.
        if state == "ready" or not self.record.exists():
            self.record.parent.mkdir(parents=True, exist_ok=True)
            self.record.write_text(state)
        if state != "maint":
            self.set_state("drain")

    def statistics(self) -> dict[str, str]:
        for row in csv.DictReader(self.send(f"show stat {self.backend} 4 -1").splitlines()):
            if row.get("svname") == self.name:
                return row
        raise HookError(f"HAProxy at {self.address} has no server {self.backend}/{self.name}")

    def is_idle(self) -> bool:
        row = self.statistics()
        return row["scur"] == "0" and row["qcur"] == "0"

    def is_up(self) -> bool:
        return self.statistics()["status"].startswith(("UP", "no check"))


def server_name(template: str) -> str:
    def value(match: re.Match[str]) -> str:
        variable = f"DROVER_{match.group(1).upper()}"
        if variable not in os.environ:
            raise HookError(f"{variable} is not set")
        return os.environ[variable]

    return re.sub(r"\{(\w+)\}", value, template)


def run(options: argparse.Namespace) -> None:
    name = server_name(options.server)
    for word in (options.backend, name):
        if not re.fullmatch(r"[\w.:-]+", word):
            raise HookError(f"{word!r} is not a valid name in HAProxy")
    servers = [Server(address, options.backend, name, options.state_directory) for address in options.socket]
    if options.command == "drain":
        for server in servers:
            server.begin_drain()
        print(f"waiting for the requests on {name} to finish", flush=True)
        for server in servers:
            while not server.is_idle():
                time.sleep(POLL_INTERVAL)
            server.set_state("maint")
    elif os.environ.get("DROVER_SERVING") != "no":
        for server in servers:
            server.set_state((server.record.exists() and server.record.read_text()) or "ready")
        print(f"waiting for {name} to be up", flush=True)
        for server in servers:
            while server.state() == "ready" and not server.is_up():
                time.sleep(POLL_INTERVAL)
        for server in servers:
            server.record.unlink(missing_ok=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["drain", "enable"])
    parser.add_argument("--socket", action="append", required=True, metavar="PATH|HOST:PORT",
                        help="a stats socket with `level admin`; once for each HAProxy")
    parser.add_argument("--backend", required=True)
    parser.add_argument("--server", default="{node}",
                        help="the server's name, with {node}, {host}, {service}, {project} or {cluster}; default: {node}")
    parser.add_argument("--state-directory", type=Path, default="/var/lib/drover-haproxy",
                        help="where `drain` records the earlier state; default: %(default)s")
    try:
        run(parser.parse_args())
    except (HookError, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
