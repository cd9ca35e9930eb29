#!/usr/bin/env python3
"""Rollbacks of a node whose data has its own disk, in single-host mode. Usage: volumes_test.py BIN [TEST...]"""

import shutil
import sys
import unittest

from drover_lab import check, hosts, images
from drover_lab.shell import exclusive, run
from safeguards_test import REFUSED, SafeguardCase, node
from single_host_test import NEW, OLD, PAUSED, UPGRADE

ROLLBACK = ("rollback", ".", "--yes")


class LongOwnDiskTest(SafeguardCase):
    def setUp(self):
        super().setUp()
        self.disk = self.directory / "disk-data"
        self.disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", "size=200m", "data", self.disk])
        self.addCleanup(run, ["umount", "--lazy", self.disk])
        service = node("opensearch", images.reference(OLD), "discovery.type=single-node")
        self.start(service.replace("./opensearch-data", "./disk-data/a-data"), ["disk-data/a"])
        self.seed()
        self.write_large_index()
        self.call("POST", "/_flush")

    def upgrade(self):
        self.expect(self.drover(*UPGRADE), 0, "inside the data volume")

    def expect_block(self, command, *texts):
        before = self.snapshot()
        output = " ".join(self.expect(self.drover(*command), REFUSED).split())
        for text in texts:
            self.assertIn(text, output)
        self.assertEqual(self.snapshot(), before)

    def test_renamed_and_damaged(self):
        self.upgrade()
        self.shell(*self.compose, "down")
        (self.disk / "a-data").rename(self.disk / "b-data")
        self.edit("a-data", "b-data")
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        [backup] = self.disk.glob("b-data/.drover-kept/.backup-*")
        file = next(backup.rglob("translog.ckp"))
        contents = file.read_bytes()

        file.unlink()
        self.expect_block(ROLLBACK, "B10", "is missing")

        file.write_bytes(bytes(len(contents)))
        output = self.expect(self.drover(*ROLLBACK), PAUSED, f"Search is up, on {NEW}")
        print(output, file=sys.stderr)
        self.expect(self.drover("--local", "rollout", "abort", self.rollout()["id"], "--yes"), 0)
        self.assert_cluster(NEW)

        file.write_bytes(contents)
        self.expect(self.drover(*ROLLBACK), 0, "Rolled back")
        self.assert_cluster(OLD)

        shutil.rmtree(backup)
        self.expect(self.drover("--local", "leftovers"), 0, "missing")
        removal = ("leftovers", "remove", "localhost/single-host/opensearch", backup.name.removeprefix(".backup-"), "--yes")
        self.expect(self.drover("--local", *removal), 0, "only the record")

    def test_full_disk(self):
        model = self.disk / "a-data/model"
        run(["fallocate", "-l", "50M", model])
        limits = {"threshold_enabled": True, "watermark.low": "40%", "watermark.high": "45%"}
        self.call("PUT", "/_cluster/settings", {"persistent": {"cluster.routing.allocation.disk": limits}})
        self.expect_block(UPGRADE, "P19", "cannot link")
        model.unlink()
        self.upgrade()

        run(["dd", "if=/dev/zero", f"of={self.disk}/other", "bs=1M"], check=False)
        self.expect_block(ROLLBACK, "B10", "0 MiB free")

        # A stopped process keeps its port open, and answers nothing.
        self.shell(*self.compose, "kill", "--signal", "STOP")
        output = self.expect(self.drover("repair", ".", "--plan"), 0)
        print(output, file=sys.stderr)
        self.expect(self.type_hint(output, r"leftovers remove \S+ \S+", "--yes"), 0, "removed")
        self.assertEqual(list(self.disk.glob("a-data/.drover-kept/.backup-*")), [])


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
