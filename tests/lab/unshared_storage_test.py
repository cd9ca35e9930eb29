#!/usr/bin/env python3
"""The first upgrade of three hosts without shared storage. Usage: unshared_storage_test.py BIN"""

import re
import sys
import unittest

from drover_lab import check, hosts, images, settings, three_nodes
from drover_lab.shell import exclusive, run, write_file
from drover_lab.three_nodes import HOSTS, NAME
from health_test import UPGRADE, HealthCase
from single_host_test import NEW, OLD

REFUSED = 2


def with_local_repository(spec):
    three_nodes.edit(spec, f"{settings.SNAPSHOTS / NAME}:/snap", "./snap:/snap")
    for host in HOSTS:
        run(["install", "-d", "-o", "1000", spec.folder(host) / "snap"])


class LongTest(HealthCase):
    def test_the_choices_are_named_and_nothing_stays_registered(self):
        self.start(prepare=with_local_repository)
        self.assertIn("not checked P17", self.drover("plan", NAME, "--to", NEW))
        for command in (("snapshot", "verify", NAME), UPGRADE):
            output = self.drover(*command, status=REFUSED)
            self.assertRegex(output, r"is not shared: os-\d and os-\d cannot see")
            self.assertNotIn("exception", output.lower())
            self.assertEqual(self.spec.client.call("GET", "/_snapshot"), {})

        file = settings.CLUSTERS / f"{NAME}.yaml"
        write_file(file, re.sub(r"(?m)^snapshot: .*\n", "", file.read_text()))
        self.drover("cluster", "apply", str(file))
        self.assertRegex(self.drover(*UPGRADE, status=REFUSED), "short stop.*--strategy full.*share storage")
        self.assertEqual(self.touched(), [])
        self.drover(*UPGRADE, "--strategy", "full")
        self.assert_all_run(NEW)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
    unittest.main(warnings="ignore")  # controller and agents outlive their Popen objects
