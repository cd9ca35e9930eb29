"""An SFTP server on a lab host, for restic on the others."""

import contextlib
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from . import hosts, network, settings
from .engine import entered
from .shell import run, wait_until, write_file


@contextlib.contextmanager
def server(host: str) -> Iterator[Path]:
    """Yields a directory for the clients' PATH. It has restic, and an ssh that knows the server as `storage`."""
    home, address = hosts.folder(host) / "sftp", settings.host_address(host)
    shutil.rmtree(home, ignore_errors=True)
    write_file(home / "bin/ssh", f'#!/bin/sh\nexec /usr/bin/ssh -F {home}/client "$@"\n', mode=0o755)
    (home / "bin/restic").symlink_to(shutil.which("restic") or "/usr/bin/restic")
    run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / "key"])
    write_file(home / "known", f"{address} {(home / 'key.pub').read_text()}")
    write_file(home / "client", f"HostName {address}\nIdentityFile {home}/key\nIdentitiesOnly yes\n"
                                f"UserKnownHostsFile {home}/known\nBatchMode yes\nConnectTimeout 10\n")
    write_file(home / "server", f"ListenAddress {address}\nHostKey {home}/key\nAuthorizedKeysFile {home}/key.pub\nPidFile {home}/pid\n"
                                "AuthenticationMethods publickey\nStrictModes no\nDisableForwarding yes\n"
                                "Subsystem sftp internal-sftp\nForceCommand internal-sftp\n")
    Path("/run/sshd").mkdir(exist_ok=True)
    command = ["/usr/sbin/sshd", "-D", "-f", home / "server", "-E", home / "log"]
    with subprocess.Popen(entered(network.namespace_path(host), command)) as process:
        try:
            wait_until("sshd", (home / "pid").exists, 30, hint=f"see {home}/log")
            yield home / "bin"
        finally:
            process.terminate()
