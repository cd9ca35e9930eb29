#!/usr/bin/env python3
"""What a success covers beyond the nodes. Usage: safe_defaults_test.py BIN [TEST...]"""

import os
import shutil
import signal
import sys
import unittest

from dashboards_test import dashboards
from drover_lab import check, companion, drover, hosts, images
from drover_lab.shell import exclusive, repeating, wait_until, write_file
from drover_lab.three_nodes import NAME, place
from health_test import UPGRADE as ROLLING_UPGRADE
from health_test import HealthCase
from safeguards_test import node
from serving_test import SINGLE, ServingCase
from single_host_test import NEW, OLD, UPGRADE

PROBLEMS = 10
MAJOR = "3.8.0"
# They are valid only together.
TRANSIENT = {"cluster.routing.allocation.disk.watermark.low": "300mb", "cluster.routing.allocation.disk.watermark.high": "200mb",
             "cluster.routing.allocation.disk.watermark.flood_stage": "100mb", "cluster.max_shards_per_node": "2000"}


class OneHostTest(ServingCase):
    def transient(self):
        return self.call("GET", "/_cluster/settings?flat_settings")["transient"]

    def test_settings_aliases_and_writers(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE))
        self.seed()
        self.call("PUT", "/_cluster/settings", {"transient": TRANSIENT})
        self.call("PUT", "/p_1", {"aliases": {"pages": {}}})
        self.call("PUT", "/_index_template/events", {"index_patterns": ["events"], "data_stream": {}})
        self.call("PUT", "/_data_stream/events")
        self.says(("status", ".", "--exit-code"), status=0)

        def write_and_fail_a_rebuild():
            self.call("POST", "/logs/_doc", {"line": 1})
            if self.trials():
                self.call("PUT", "/.ds-events-000001/_settings", {"index.blocks.write": True})
                self.call("PUT", "/p_2", {"aliases": {"pages": {}}})
        with repeating(write_and_fail_a_rebuild):
            self.says(UPGRADE, "alias pages took writes", "data stream events took writes",
                      "Search was down for", "Clients were writing to logs.", status=PROBLEMS)
        self.assertEqual(self.transient(), TRANSIENT)

        self.says(("rollback", ".", "--yes"), "Search was down for")
        self.assertEqual(self.transient(), TRANSIENT)
        self.shell(*self.compose, "stop")
        self.says(("status", ".", "--exit-code"), "DOWN", status=PROBLEMS)

    def test_two_clusters_with_a_dashboards_each(self):
        old_ui = dashboards().replace("dashboards:\n", "old-ui:\n", 1).replace("//opensearch:", "//old:").replace("5690", "5691")
        self.start(node("opensearch", images.reference(OLD), SINGLE, "cluster.name=new") + dashboards()
                   + node("old", images.reference(OLD), SINGLE, "cluster.name=old") + old_ui, names=("opensearch", "old"))
        self.seed()
        wait_until("the other node", lambda: "started" in self.shell(*self.compose, "logs", "old"), 120)
        self.assertNotIn("old-ui", self.says((*UPGRADE, "--cluster", "new"), status=0))
        tags = {name: one["Config"]["Image"].rsplit(":", 1)[1] for name, one in self.containers().items()}
        self.assertEqual(tags, {"opensearch": NEW, "dashboards": NEW, "old": OLD, "old-ui": OLD})

    def test_dashboards_in_another_project(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE))
        self.seed()
        file = self.directory.with_name("own-ui") / "compose.yaml"
        write_file(file, "services:\n" + dashboards() + "networks: {default: {name: single-host_default, external: true}}\n")
        self.addCleanup(shutil.rmtree, file.parent)
        self.addCleanup(self.shell, "docker", "compose", "-f", str(file), "down", "--timeout", "0")
        self.shell("docker", "compose", "-f", str(file), "up", "-d")
        self.says(("upgrade", ".", "--to", MAJOR, "--yes", "--accept-downtime"), "localhost/own-ui/dashboards",
                  f"stays on Dashboards {OLD}", status=PROBLEMS)


class ThreeHostsTest(HealthCase):
    def test_status_names_a_silent_host(self):
        self.start()
        upgrade = self.begin(*ROLLING_UPGRADE)
        wait_until("the first stop", self.touched, 300)
        host = place(self.only_touched())[0]
        pid = drover.agent_pid(host)
        os.kill(pid, signal.SIGSTOP)
        try:
            wait_until("the item", lambda: f"the agent of {host} does not answer" in drover.cli("status", NAME).stdout, 15)
        finally:
            os.kill(pid, signal.SIGCONT)
        self.finish(upgrade, 0)
        self.drover("status", NAME, "--exit-code")


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW, MAJOR])
        companion.ensure([OLD, NEW])
    unittest.main(warnings="ignore")
