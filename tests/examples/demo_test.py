#!/usr/bin/env python3
"""Runs scripts/demo, and then the guides' examples on its cluster. Removes any running lab. Usage: demo_test.py BIN"""

import re
import shlex
import sys
import unittest

from example_case import BIN, ROOT, ExampleCase

# isort: split
from drover_lab import check, clusters, drover, images, specs
from drover_lab.shell import exclusive, run

REFUSED = 2
UPGRADE, TROUBLESHOOTING = (f"docs/how-to/{name}.md" for name in ("upgrade", "troubleshooting"))


def shortened(screen):
    """Without the checks that wait for the image pull."""
    return re.sub(r"(?m)(^  not checked .*\n(    .*\n)*)+", "  …\n", screen)


def without_plan(screen):
    return re.sub(r"(?s)\n.*?\n(?=  ✔)", "\n…\n", screen, count=1)


class DemoTest(ExampleCase):
    address = drover.TARGET

    def test_the_demo_and_the_guides(self):
        down = [ROOT / "scripts/demo", "down"]
        run(down)
        self.addCleanup(run, down)
        self.demo()
        self.spec = specs.load("demo")
        self.assertEqual([node["version"] for node in clusters.status("demo")["nodes"]], ["2.17.1"] * 3)
        self.screen("drover upgrade demo --to 2.19.1 --min-healthy-time 0s")
        self.outdated()
        self.blocked_check()
        self.failed_trial()

    def demo(self):
        parts = re.split(r"(?m)^(?=\$ |\[\d+:\d+\] |What the client)", self.screen(f"scripts/demo --bin {shlex.quote(str(BIN))}"))
        failure, status, _, rollback = (part for part in parts if part.startswith("$ drover"))
        returned, upgraded, rolled_back = (part for part in parts if part.startswith("What the client"))
        self.assertEqual(failure.count("✔ Trial start"), 3)
        self.assertRegex(" ".join(failure.split()), r"bootstrap checks failed.*has returned os-\d to 2.17.1")
        for summary in (returned, upgraded):
            self.assertRegex(summary, r"✔ failed requests +0 of \d{3}")
        summary = "".join(upgraded.splitlines(keepends=True)[:5])
        self.assert_shown("docs/getting-started/first-cluster.md", "three-hosts", summary)
        self.assert_shown(UPGRADE, "return", without_plan(failure))
        self.assertRegex(rolled_back, r"✔ acknowledged documents .* 0 lost")
        self.assertRegex(rollback, "Restores +the volume backup")
        self.assert_shown(TROUBLESHOOTING, "status", re.sub(r"(?s)\ncontroller .*?\n\n|\n\nhosts \d.*", "\n…\n", status))

    def outdated(self):
        with exclusive():
            images.ensure(["2.19.4", "3.8.0"])
        self.assert_shown("docs/reference/versions.md", "outdated", self.screen("drover outdated"))

    def blocked_check(self):
        self.spec.client.call("PUT", "/logs", {"settings": {"number_of_replicas": 0}})
        self.assert_shown(TROUBLESHOOTING, "blocked", shortened(self.screen("drover upgrade demo --to 2.19.4", REFUSED)))
        self.spec.client.call("PUT", "/logs/_settings", {"index.number_of_replicas": 1})
        clusters.wait_complete(self.spec, 120)

    def failed_trial(self):
        file = self.spec.folder("h1") / "docker-compose.yml"
        original = file.read_text()
        file.write_text(original.replace("    environment:\n", "    environment:\n      - search.max_bucket=20000\n"))
        self.assertRegex(" ".join(self.screen("drover restart demo", REFUSED).split()), "nothing was stopped.*unknown setting.*--waive T1")
        file.write_text(original)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    unittest.main()
