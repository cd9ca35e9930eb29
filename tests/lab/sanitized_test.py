#!/usr/bin/env python3
"""Builds the programs with a sanitizer, and runs them on a real node. Usage: sanitized_test.py build/{asan,tsan}/bin"""

import re
import subprocess
import sys
import unittest

from changing_cluster_test import NO_TRIAL
from drover_lab import check, hosts, images, settings
from drover_lab.recording_client import RecordingClient
from drover_lab.shell import exclusive, write_file
from rehearsal_test import SHOP, RehearsalCase
from single_host_test import BIN, NEW, OLD, UPGRADE

SCRIPTS = settings.SOURCE.parents[1] / "scripts"
FINDING = re.compile(r"(ERROR|WARNING): \w+Sanitizer|runtime error: ")


class SanitizedTest(RehearsalCase):
    def test_rehearsal_upgrade_and_rollback(self):
        self.addCleanup(self.assert_no_finding)
        self.start_one(OLD)
        client = RecordingClient(self.client)
        client.write(500)
        write_file(self.searches, SHOP)
        self.says((*UPGRADE, *NO_TRIAL, "--rehearse", "--searches", str(self.searches)), 0, "Compared")
        client.write(500)
        self.says(("rollback", ".", "--yes", *NO_TRIAL), 0, "Kept every write")
        self.assertEqual(client.differences(), set())

    def assert_no_finding(self):
        """The CLI fails by itself. The supervisor would start the other programs again."""
        logs = {path.name: path.read_text(errors="replace") for path in self.state.glob("*.log")}
        self.assertLessEqual({"agent.log", "controller.log", "supervisor.log"}, logs.keys())
        for name, text in logs.items():
            if found := FINDING.search(text):
                self.fail(f"{name}:\n{text[found.start():][:8000]}")


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    subprocess.run([SCRIPTS / "setup", "build", "fuzz"], check=True)
    subprocess.run([SCRIPTS / "build", BIN.parent.name, "drover", "drover-agent", "drover-controller"], check=True)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
