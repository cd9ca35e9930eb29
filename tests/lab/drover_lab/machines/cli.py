"""`lab ssh`: hosts for trying `drover host add` by hand."""

import sys
from pathlib import Path

from .. import hosts, settings
from ..shell import say
from . import owner, ssh_hosts
from .debian import HOST


def add_commands(commands, group, add) -> None:
    ssh = group(commands, "ssh", "Debian machines with SSH, a cluster and no Drover: up, shell, down")
    up = add(ssh, "up", _up, "start the machines control, a, b, c and so on, in place of earlier ones")
    up.add_argument("--hosts", type=int, default=3, choices=range(3, len(ssh_hosts.NAMES) + 1), metavar="N")
    up.add_argument("--packages", type=Path, default=settings.SOURCE.parents[1] / "build/release", metavar="DIR")
    up.add_argument("--no-cluster", action="store_true")
    shell = add(ssh, "shell", _shell, "a shell of the user owner on control, or of root on the machine that is named")
    shell.add_argument("machine", nargs="?")
    shell.add_argument("-c", dest="script", help="run this instead")
    add(ssh, "down", lambda _: ssh_hosts.down(), "remove the machines")


def _up(arguments) -> None:
    ssh_hosts.up(arguments.hosts, arguments.packages)
    if not arguments.no_cluster:
        ssh_hosts.start_cluster()
    say("the machines are up; continue with `lab ssh shell`")


def _shell(arguments) -> None:
    place = [ssh_hosts.machine(arguments.machine).container] if arguments.machine else owner.AS_OWNER
    hosts.execute(HOST, ["docker", "exec", "-it" if sys.stdin.isatty() else "-i", *place, "bash",
                         *(["-c", arguments.script] if arguments.script else [])])
