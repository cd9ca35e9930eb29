"""The Debian machine on which the packages are checked."""

from contextlib import contextmanager

from drover_lab import hosts
from drover_lab.machines.debian import HOST, Machine, image
from drover_lab.shell import LabError, say

NAME = "package-check"
# Known only to the DNS server of the machine's Docker network.
DNS_NAME = "controller.example"
MACHINE = Machine(NAME)
sh, wait_for, copy = MACHINE.sh, MACHINE.wait_for, MACHINE.copy


def expect(script, *texts):
    output = sh(script)
    for text in texts:
        if text not in output:
            raise LabError(f"`{script}` did not print {text!r}:\n{output}")


def _remove():
    MACHINE.remove()
    hosts.docker(HOST, "network", "rm", NAME, check=False)


@contextmanager
def booted(release, keep):
    _remove()
    hosts.docker(HOST, "network", "create", NAME)
    MACHINE.boot(image(release), "--hostname=host1", "--network", NAME, "--network-alias", DNS_NAME)
    try:
        MACHINE.await_docker()
        yield
    except LabError:
        say(hosts.docker(HOST, "exec", NAME, "journalctl", "-n", "15", "-u", "drover*", check=False))
        raise
    finally:
        if not keep:
            _remove()
