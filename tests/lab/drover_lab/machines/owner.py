"""What the owner of the SSH hosts types on the machine `control`."""

import os
import pty
import re
import select
import subprocess
import termios

from .. import hosts
from ..engine import DOCKER
from ..shell import LabError, run
from ..terminal import last_screen
from .debian import HOST
from .ssh_hosts import CONTROL

PATIENCE = 900
AS_OWNER = ("--user=owner", "--workdir=/home/owner", CONTROL.container)


def script(text: str) -> subprocess.CompletedProcess[str]:
    """Without a terminal."""
    return run([DOCKER, "exec", *AS_OWNER, "bash", "-ec", text], env=hosts.environment(HOST), check=False, timeout=PATIENCE)


class Terminal:
    """One command on a terminal."""

    def __init__(self, command: str) -> None:
        self._master, slave = pty.openpty()
        termios.tcsetwinsize(slave, (50, 100))
        argv = [DOCKER, "exec", "-it", *AS_OWNER, "bash", "-ec", f"stty rows 50 cols 100; {command}"]
        self._process = subprocess.Popen(argv, env=hosts.environment(HOST), stdin=slave, stdout=slave, stderr=slave)
        os.close(slave)
        self._written, self._answered = b"", 0

    def _read(self) -> bool:
        if not select.select([self._master], [], [], PATIENCE)[0]:
            raise LabError(f"the command hangs:\n{self._screen()}")
        try:
            self._written += os.read(self._master, 65536)
        except OSError:  # the terminal has closed
            return False
        return True

    def _screen(self) -> str:
        return last_screen(re.sub(r"\x1b\[[\d;]*m", "", self._written.decode(errors="replace")))

    def answer(self, prompt: str, keys: str) -> Terminal:
        while prompt.encode() not in self._written[self._answered:]:
            if not self._read():
                raise LabError(f"the command ended without {prompt!r}:\n{self._screen()}")
        self._answered = len(self._written)
        os.write(self._master, keys.encode())
        return self

    def end(self) -> tuple[int, str]:
        """The exit status, and what the screen shows."""
        while self._read():
            pass
        os.close(self._master)
        return self._process.wait(), self._screen()
