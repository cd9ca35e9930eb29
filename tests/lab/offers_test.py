#!/usr/bin/python3
"""The commands that Drover offers after a failed rolling upgrade lead somewhere. Usage: offers_test.py BIN [TEST...]"""

import sys
import unittest

from drover_lab import check, faults, hosts, images, settings
from drover_lab.shell import exclusive, wait_until, write_file
from drover_lab.three_nodes import NAME, place
from health_test import UPGRADE, HealthCase
from single_host_test import NEW, OLD, PAUSED

NO_TRIAL = ("--waive", "T1", "--reason", "test")


class LongTest(HealthCase):
    def set_fault(self, fault):
        for node in self.spec.members:
            write_file(settings.SNAPSHOTS / NAME / f"fault-{node.name}", fault)

    def test_repair_adopt_and_roll_back(self):
        self.start(rules="join_timeout: 90s, min_healthy_time: 0s, pause_after: [first]")
        image = faults.image("per-node", NEW)
        ending = self.drover(*UPGRADE, "--image", image, "--leave-failed", *NO_TRIAL, status=PAUSED)
        self.assertIn("from replicas, and loses nothing", ending)
        self.note_starts()
        self.set_fault("jvm-option")
        ending = self.drover("rollout", "resume", NAME, "--watch", status=PAUSED)
        self.assertIn("loses all writes since the snapshot", ending)
        self.assertNotIn("--skip", ending)
        self.assertNotIn("drover repair", self.drover("status", NAME, status=None))

        failed = self.only_touched()
        self.drover("rollout", "abort", NAME, "--watch", status=None)
        wait_until("the failure", lambda: faults.has_failed(*place(failed)), 60)
        self.assertIn(f"--to {NEW}", self.drover("repair", NAME, "--yes", status=None))
        self.assertEqual(self.own_version(failed), OLD)
        self.drover("rollback", NAME, "--plan")

        self.set_fault("")
        self.spec.client.call("PUT", "/before-adoption/_doc/1", {"a": 1})
        self.spec.client.call("PUT", "/_cluster/settings", {"persistent": {"cluster.max_shards_per_node": 500}})
        file = settings.CLUSTERS / f"{NAME}.yaml"
        write_file(file, file.read_text().replace(", pause_after: [first]", ""))
        self.drover("cluster", "apply", str(file))
        self.drover("cluster", "adopt", NAME, "--image", image, "--yes", *NO_TRIAL)
        self.spec.client.call("PUT", "/after-adoption/_doc/1", {"a": 1})
        output = self.drover("rollback", NAME, "--tier", "3", "--yes", *NO_TRIAL)
        self.assertRegex(output, "about 2 documents.*index after-adoption, index before-adoption.*setting cluster.max_shards_per_node")
        self.assertIn("not restored: about 2", output)
        self.assertNotRegex(output, "missing:|clients deleted")
        self.assertIn(f"is held back on {OLD}", self.drover("status", NAME, status=None))
        self.drover("dismiss", "cluster", NAME, "patch")
        self.assert_all_run(OLD)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
    unittest.main(warnings="ignore")  # controller and agents outlive their Popen objects
