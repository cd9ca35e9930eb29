#!/usr/bin/env python3
"""A node that hangs or crashes, in single-host mode. Usage: health_single_host_test.py BIN [TEST...]"""

import sys
import time
import unittest

from drover_lab import check, faults, hosts, images
from drover_lab.shell import exclusive, wait_until, write_file
from health_test import health_of_members
from safeguards_test import HOME, SafeguardCase, node
from single_host_test import HOST, NEW, OLD, PAUSED, UPGRADE


class LongTest(SafeguardCase):
    def start_one(self, more=""):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node", more=more))
        self.seed()

    def container(self):
        return self.containers()["opensearch"]["Id"]

    def assert_says(self, command, *texts):
        """Wherever its lines break. Returns the exit status."""
        done = self.drover(*command)
        print(f"\n$ drover {' '.join(command)}\n{done.stdout}{done.stderr}", file=sys.stderr)
        output = " ".join((done.stdout + done.stderr).split())
        for text in texts:
            self.assertIn(text, output)
        self.assertNotRegex(output, "nothing needs attention|nothing to repair|http.port")
        return done.returncode

    def test_misspelt_setting(self):
        file, cause = self.directory / "opensearch.yml", "unknown setting [http.max_content_lenght]"
        write_file(file, "network.host: 0.0.0.0\nbootstrap.system_call_filter: false\n")
        self.start_one(f"      - ./opensearch.yml:{HOME}/config/opensearch.yml\n")
        file.write_text(file.read_text() + "http.max_content_lenght: 200mb\n")
        began = time.monotonic()
        self.expect_refusal(cause)
        self.assertLess(time.monotonic() - began, 120, "the trial waited for its time limit")

        self.shell(*self.compose, "restart")
        wait_until("the hang", lambda: faults.hangs(HOST, self.container()), 180, every=0.5)
        self.assertEqual(self.assert_says(("repair", ".", "--plan"), cause), 0)
        self.assert_says(("status", "."), cause)

    def test_crash_while_opening_shards(self):
        self.start_one()
        self.call("PUT", "/many", {"settings": {"number_of_shards": 20, "number_of_replicas": 0}})  # the crash comes before the last
        self.call("GET", "/_cluster/health?wait_for_status=green")
        began = time.monotonic()
        self.assertEqual(self.assert_says((*UPGRADE, "--image", faults.image("crash-on-shard", NEW)), faults.CRASH), PAUSED)
        self.assertLess(time.monotonic() - began, 180, "the upgrade waited for a time limit")
        self.assertTrue(self.containers()["opensearch"]["Config"]["Image"].endswith(OLD), "no client wrote, so the old version returns")
        self.assert_cluster(OLD)

    def test_crash_after_the_upgrade(self):
        self.start_one()
        self.expect(self.drover(*UPGRADE, "--image", faults.image("crash-on-request", NEW)), 0)
        faults.crash(HOST, self.container())
        self.assert_cluster(NEW)
        texts = ("has crashed", faults.CRASH, "rollback")
        self.assert_says(("status", "."), *texts)
        self.assert_says(("repair", ".", "--plan"), *texts)
        self.assert_says(UPGRADE, *texts)
        [(verdict, text)] = health_of_members(self.drover("status", ".", "-o", "json").stdout).values()
        self.assertEqual(verdict, ("impaired", "crashed"))
        self.assertIn(faults.CRASH, text)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
