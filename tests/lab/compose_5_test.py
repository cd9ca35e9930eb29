#!/usr/bin/env python3
"""A host with Compose 5 and buildx, in single-host mode. Usage: compose_5_test.py BIN"""

import sys
import unittest

from drover_lab import check, compose_5, hosts, images
from drover_lab.shell import exclusive, write_file
from safeguards_test import SafeguardCase, node
from single_host_test import HOST, NEW, OLD, UPGRADE

BUILT = "built-by-buildx"


class LongBuildTest(SafeguardCase):
    def build(self, version):
        write_file(self.directory / "image/Dockerfile", f"FROM {images.reference(version)}\nRUN touch /tmp/built\n")
        self.assertIn("load local bake definitions", self.shell(*self.compose, "--progress", "plain", "build"))

    def test_a_project_that_builds_its_image_is_upgraded(self):
        self.addCleanup(hosts.bring_up, 1, "h2")
        with exclusive():
            hosts.use_compose_5(HOST)
        service = node("opensearch", BUILT, "discovery.type=single-node", more="    build: ./image\n")
        write_file(self.directory / "compose.yaml", "services:\n" + service)
        self.build(OLD)
        self.start(service)
        self.seed()

        self.shell("docker", "tag", BUILT, f"{BUILT}:previous")  # or the containerd store deletes the running image
        self.build(NEW)
        self.expect(self.drover(*UPGRADE, "--from-files"), 0, "✔ Trial start", f"Upgraded to {NEW}")
        self.assert_cluster(NEW)
        upgraded = self.snapshot()
        self.shell(*self.compose, "up", "-d")
        self.assertEqual(self.snapshot(), upgraded)


if __name__ == "__main__":
    if reason := check.why_not() or compose_5.why_not():
        print(f"skipped: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
