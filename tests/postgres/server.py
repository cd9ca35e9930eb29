"""A private PostgreSQL server on a Unix socket. As a program, runs a command with its directory in $DROVER_TEST_POSTGRES."""

import os
import pwd
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

# The role `secured` needs a password. Neither it nor `drover` is a superuser.
PASSWORD = "p4ss w/ord:@secret"
ACCESS = "local all secured scram-sha-256\nlocal all all trust\nlocal replication all trust\n"
SETTINGS = "listen_addresses = ''\nshared_buffers = 16MB\nautovacuum = off\njit = off\n"


def program(name):
    """From the server in PATH, or else Debian's newest. Without a server, the test is skipped."""
    initdb = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    if not initdb:
        print("PostgreSQL's server is not installed: run scripts/setup build, or add its initdb to PATH")
        sys.exit(77)
    return Path(initdb).resolve().with_name(name)


def wait_until(condition, what, seconds=60):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"not within {seconds} s: {what}")
        time.sleep(0.05)
    return result


class Server:
    """With `primary`, a streaming replica of it. Only a `durable` one waits for the disk."""

    def __init__(self, primary=None, durable=False):
        self.temporary = tempfile.TemporaryDirectory(prefix="drover-pg-")
        self.directory = Path(self.temporary.name)
        self.data = self.directory / "data"
        self.process = None
        # PostgreSQL refuses to run as root. The server ends with this process, even if that is killed.
        self.prefix = ["setpriv", "--pdeathsig", "QUIT"]
        if os.geteuid() == 0:
            nobody = pwd.getpwnam("nobody")
            os.chown(self.directory, nobody.pw_uid, nobody.pw_gid)
            self.prefix += [f"--reuid={nobody.pw_uid}", f"--regid={nobody.pw_gid}", "--clear-groups"]
        if primary:
            self.run("pg_basebackup", "-h", primary.directory, "-U", "postgres", "-D", self.data, "-R", "-N", "-c", "fast")
        else:
            self.run("initdb", "-D", self.data, "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync")
            (self.data / "pg_hba.conf").write_text(ACCESS)
            (self.data / "postgresql.conf").write_text(SETTINGS + ("" if durable else "fsync = off\n"))
        self.start()
        if not primary:
            self.sql(f"CREATE ROLE drover LOGIN; CREATE ROLE secured LOGIN PASSWORD '{PASSWORD}'")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.crash()
        self.temporary.cleanup()

    def run(self, name, *arguments, check=True):
        result = subprocess.run([*self.prefix, program(name), *arguments], cwd=self.directory, capture_output=True, text=True,
                                env={"PATH": os.environ["PATH"]}, timeout=120, check=False)
        if check and result.returncode != 0:
            raise RuntimeError(f"{name}: {result.stderr}")
        return result

    def sql(self, statement, database="postgres"):
        return self.run("psql", "-XAtq", "-h", self.directory, "-U", "postgres", "-d", database, "-c", statement).stdout.strip()

    def start(self, port="5432"):
        with (self.directory / "log").open("a") as log:
            self.process = subprocess.Popen([*self.prefix, program("postgres"), "-D", self.data, "-k", self.directory, "-p", port],
                                            cwd=self.directory, stdout=log, stderr=log, env={"PATH": os.environ["PATH"]})
        wait_until(lambda: self.run("pg_isready", "-h", self.directory, "-p", port, check=False).returncode == 0, "PostgreSQL starts")

    def crash(self):
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()


if __name__ == "__main__":
    with Server() as server:
        status = subprocess.call(sys.argv[1:], env=os.environ | {"DROVER_TEST_POSTGRES": str(server.directory)})
    sys.exit(0 if status == 0 else 1)
