"""The mock fleet's controllers on PostgreSQL, for the takeover test and benchmark. All use loopback."""

import ctypes
import json
import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/postgres"), str(ROOT / "scripts/lib")]

from bench_fleet import BIN, Fleet, free_port  # noqa: E402
from server import Server, wait_until  # noqa: E402

PIDFD_OPEN, PIDFD_GETFD = 434, 438
LEADS = "serves agents"


class Controller:
    """One of several, with a directory of its own."""

    def __init__(self, home, database):
        home.mkdir()
        self.address = f"127.0.0.1:{free_port()}"
        self.socket, self.log = home / "sock", home / "log"
        (home / "config").write_text(json.dumps({"data_folder": str(home / "data"), "control_socket": str(self.socket),
                                                 "agent_listen": self.address, "agent_address": self.address, "database": database}))
        self.argv = [BIN / "drover-controller", "--config", home / "config"]
        self.process, self.held = None, []

    def start(self, until):
        self.stop()
        with self.log.open("w") as log:
            self.process = subprocess.Popen(self.argv, stderr=log, env={})
        wait_until(lambda: self.said(until) or self.process.poll() is not None, until)
        if not self.said(until):
            raise RuntimeError(self.log.read_text())

    def said(self, text):
        return self.log.read_text().count(text)

    def lose_machine(self):
        """Kills it, but keeps its sockets open here, so that no peer gets a FIN or RST."""
        libc = ctypes.CDLL(None, use_errno=True)
        # Not every build of Python has os.pidfd_open.
        process = libc.syscall(PIDFD_OPEN, self.process.pid, 0)
        for name in os.listdir(f"/proc/{self.process.pid}/fd"):
            try:
                if os.readlink(f"/proc/{self.process.pid}/fd/{name}").startswith("socket:"):
                    self.held.append(libc.syscall(PIDFD_GETFD, process, int(name), 0))
            except FileNotFoundError:
                continue
        os.close(process)
        self.held = [descriptor for descriptor in self.held if descriptor >= 0]
        if not self.held:
            raise OSError(ctypes.get_errno(), "pidfd_getfd cannot copy the controller's sockets")
        self.process.kill()
        self.process.wait()

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        while self.held:
            os.close(self.held.pop())

    def cli(self, *arguments):
        return subprocess.run([BIN / "drover", "--address", f"unix://{self.socket}", *arguments], capture_output=True, text=True,
                              timeout=120, env={}, check=False)


class FleetWithStandby(Fleet):
    """The agents know only the address of the first controller, as after a move from SQLite."""

    def __init__(self, folder: Path, hosts: int, server: Server):
        super().__init__(folder, hosts)
        server.sql("CREATE DATABASE drover OWNER drover")
        database = {"url": f"postgresql://drover@/drover?host={server.directory}", "fleet_key_file": str(folder / "fleet.key")}
        self.first, self.second = (Controller(folder / name, database) for name in ("first", "second"))
        self.address, self.socket = self.first.address, self.first.socket

    def enrol(self):
        super().enrol()
        (self.folder / "empty.yaml").touch()
        on_sqlite = [BIN / "drover-controller", "--config", self.folder / "empty.yaml", "--data-folder", self.data]
        for argv in ([*on_sqlite, "backup"], [*self.first.argv, "restore"]):
            subprocess.run([*argv, self.folder / "backup"], stdout=subprocess.DEVNULL, check=True)

    def start(self):
        self.first.start(LEADS)
        self.second.start("stands by")

    def stop(self):
        super().stop()
        self.first.stop()
        self.second.stop()
