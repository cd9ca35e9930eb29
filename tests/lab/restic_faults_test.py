#!/usr/bin/env python3
"""Faults of a restic repository, and restores beside the original. Usage: restic_faults_test.py BIN [TEST...]"""

import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from drover_lab import check, companion, hosts, images
from drover_lab.shell import exclusive, run, wait_until, write_file
from restic_test import BACKUP, HOME, PROBLEMS, RESTORE, ResticCase, node
from single_host_test import NEW, OLD, UPGRADE

RESTIC = os.environ.get("DROVER_RESTIC") or shutil.which("restic")
FIXTURE = Path(__file__).resolve().parents[1] / "programs/data/ccb27b7"
UPLOAD = ("backup", ".", "--upload-only")
# restic cannot open one file, and cannot remove a snapshot.
FAILING_RESTIC = f"""#!/bin/sh
[ "$2" != forget ] || exit 0
[ "$2" = backup ] || exec {RESTIC} "$@"
PATH=$PATH:/usr/bin
file=$(find nodes/opensearch/data/ -name '*.cfs' | head -n 1)
exec strace -f -o /dev/null -e trace=openat -e inject=openat:error=EIO -P "$file" -P "./$file" {RESTIC} "$@"
"""
OTHERS = f"""  dashboards:
    image: {images.reference("${VERSION}", companion.REPOSITORY)}
    volumes: ["cache:/cache"]
"""


class Record(ResticCase):
    """Needs ccb27b7 as BIN."""

    def test_backup(self):
        self.start_one_node()
        self.ends(0, [*BACKUP, *self.options])
        run(["tar", "-cJf", FIXTURE / "restic.tar.xz", "-C", self.disk, "repository"])


class LongRepositoryTest(ResticCase):
    def use_restic(self, script):
        write_file(self.tools / "restic", script, mode=0o755)
        self.addCleanup((self.tools / "restic").unlink, missing_ok=True)

    def restic_command(self, *arguments):
        return [RESTIC, "--no-cache", "-r", self.disk / "repository", "-p", self.key, *arguments]

    def hold_lock(self):
        """A prune that stands still."""
        process = subprocess.Popen(self.restic_command("check", "--read-data", "--limit-download", "1"), stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_until("the lock", lambda: list((self.disk / "repository/locks").iterdir()), 30, every=0.05)
        return process

    def test_faults_then_a_copy(self):
        service = node("opensearch", images.reference("${VERSION}"), ["discovery.type=single-node", "path.repo=/tmp"],
                       [f"data:{HOME}/data"])
        write_file(self.directory / "compose.yaml", f"services:\n{service}{OTHERS}volumes: {{data: {{}}, cache: {{}}}}\n")
        write_file(self.directory / ".env", f"VERSION={OLD}\n")
        self.shell(*self.compose, "up", "-d")
        self.seed()
        self.call("PUT", "/_snapshot/nightly", {"type": "fs", "settings": {"location": "/tmp"}})
        upload = [*UPLOAD, *self.options]

        self.use_restic(FAILING_RESTIC)
        output = self.ends(PROBLEMS, [*BACKUP, *self.options], ".cfs", "Not in the backup: volume single-host_cache of dashboards")
        self.assertNotIn("full or unreachable", output)
        self.use_restic(f'#!/bin/sh\nexec {RESTIC} "$@"\n')
        self.ends(1, ["restore", ".", "--plan", *self.options], "is from a failed upload")
        self.ends(0, upload, "Uploaded")

        holder = self.hold_lock()
        threading.Timer(8, holder.send_signal, [signal.SIGINT]).start()
        self.ends(0, upload, "Waiting", "is already in")
        holder = self.hold_lock()
        holder.kill()
        holder.wait()
        # Its process may as well be in a container, so the lock is the owner's to remove.
        threading.Timer(8, run, [self.restic_command("unlock")]).start()
        self.ends(0, upload, "Waiting")

        max((self.disk / "repository/data").glob("*/*"), key=lambda pack: pack.stat().st_size).unlink()
        self.ends(PROBLEMS, upload, "restic check", "damaged")
        run(self.restic_command("rebuild-index"))
        self.ends(0, upload, "Uploaded")

        self.ends(0, [*UPGRADE, "--strategy", "full"])
        self.ends(0, [*RESTORE, *self.options], "which it uses again", f"dashboards runs {images.reference(NEW, companion.REPOSITORY)}")
        self.assertNotIn("readonly", self.call("GET", "/_snapshot/nightly")["nightly"]["settings"])

        self.lose_host()
        self.variables["RESTIC_HOST"] = "another"
        with self.start_drover(*RESTORE, *self.options, stderr=subprocess.PIPE) as command:
            self.assertTrue(any("Trying whether" in said for said in command.stderr))
            command.send_signal(signal.SIGINT)
        self.ends(1, ["repair", ".", "--yes"], "is not finished")
        self.ends(0, [*RESTORE, *self.options], "volume single-host_cache of dashboards", "repository nightly is read-only")
        self.assertEqual(self.call("GET", "/_snapshot/nightly")["nightly"]["settings"]["readonly"], "true")
        self.assert_cluster(OLD)
        self.assertEqual(len(json.loads(run(self.restic_command("snapshots", "--json")).stdout)), 3)

    def test_backup_of_ccb27b7_with_its_port_taken(self):
        self.use_restic(f'#!/bin/sh\nexec {RESTIC} "$@"\n')
        run(["tar", "-xf", FIXTURE / "restic.tar.xz", "-C", self.disk])
        self.shell("docker", "run", "-d", "--name", "other", "-p", "9291:9200", "--entrypoint", "sleep", images.reference(OLD), "999")
        self.addCleanup(run, ["docker", "rm", "-f", "other"], env=hosts.environment(self.host), check=False)
        self.ends(4, [*RESTORE, *self.options], "The container other has port 9291")
        self.shell("docker", "rm", "-f", "other")
        self.ends(0, [*RESTORE, *self.options], "as in the backup")
        self.assert_cluster(OLD)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
        companion.ensure([OLD, NEW])
    unittest.main(defaultTest="LongRepositoryTest")
