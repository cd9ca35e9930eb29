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
from safeguards_test import HOME, node
from serving_test import SINGLE, ServingCase
from single_host_test import HOST, NEW, OLD, UPGRADE

PROBLEMS = 10
OLDER, MAJOR = "2.17.1", "3.8.0"
# They are valid only together.
TRANSIENT = {"cluster.routing.allocation.disk.watermark.low": "300mb", "cluster.routing.allocation.disk.watermark.high": "200mb",
             "cluster.routing.allocation.disk.watermark.flood_stage": "100mb", "cluster.max_shards_per_node": "2000",
             "action.auto_create_index": "false"}


class OneHostTest(ServingCase):
    def transient(self):
        return self.call("GET", "/_cluster/settings?flat_settings")["transient"]

    def test_settings_aliases_and_writers(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE))
        self.seed()
        self.call("PUT", "/_cluster/settings", {"transient": TRANSIENT})
        self.call("PUT", "/logs")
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
                      "Search was down for", "There were writes to logs.", status=PROBLEMS)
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


class LongFilesTest(ServingCase):
    def test_an_edit_of_a_mounted_file_is_deployed(self):
        file = self.directory / "opensearch.yml"
        write_file(file, "network.host: 0.0.0.0\n")
        mount = f"      - ./opensearch.yml:{HOME}/config/opensearch.yml\n"
        self.start(node("opensearch", images.reference(OLD), SINGLE).replace("    volumes:\n", "    volumes:\n" + mount))
        self.seed()
        write_file(file, "network.host: 0.0.0.0\nnode.attr.rack: r1\n")
        deploy = ("upgrade", ".", "--from-files", "--yes", "--accept-downtime")
        self.says(deploy, status=0)
        self.assertIn("r1", str(self.call("GET", "/_nodes?filter_path=nodes.*.attributes")))
        container = self.containers()["opensearch"]["Id"]
        self.says(deploy, status=0)
        self.assertEqual(self.containers()["opensearch"]["Id"], container)

    def test_short_tags_a_shipper_and_a_wildcard_field(self):
        old, new = images.reference("2.19", "short/opensearch"), images.reference("3.8", "short/opensearch")
        for version, tag in ((NEW, old), (MAJOR, new)):
            for command in (["pull", images.reference(version)], ["tag", images.reference(version), tag], ["push", tag]):
                hosts.docker(HOST, *command)
        shipper = (f"  shipper:\n    image: {images.reference(OLD)}\n    entrypoint: [sleep, infinity]\n    init: true\n"
                   "    network_mode: service:opensearch\n")
        self.start(node("opensearch", old, SINGLE) + shipper)
        self.seed()
        self.call("PUT", "/codes", {"mappings": {"properties": {"item": {"properties": {"code": {"type": "wildcard"}}}}}})
        self.call("PUT", "/codes/_doc/1?refresh", {"item": {"code": "K-2041"}})
        upgrade = ("upgrade", ".", "--to", "3.8", "--yes", "--accept-downtime")
        self.says(upgrade, "codes has a wildcard field", "POST codes/_update_by_query", status=2)
        self.says((*upgrade, "--waive", "P11", "--reason", "rewritten"), "also recreates shipper", "was recreated", status=0)
        self.assertEqual(self.containers()["opensearch"]["Config"]["Image"], new)
        found = "/codes/_count?q=item.code:K*"
        self.assertEqual(self.call("GET", found)["count"], 0)
        self.call("POST", "/codes/_update_by_query?conflicts=proceed&refresh")
        self.assertEqual(self.call("GET", found)["count"], 1)
        container = self.containers()["opensearch"]["Id"]
        self.says(upgrade, status=0)
        self.assertEqual(self.containers()["opensearch"]["Id"], container)

    def test_a_built_dashboards_is_named_by_a_rollback(self):
        def build_on(version):
            image = images.reference(version, companion.REPOSITORY)
            write_file(self.directory / "ui/Dockerfile", f"FROM {image}\nLABEL org.label-schema.version={version}\n")
        build_on(OLDER)
        built = dashboards().replace(f"image: {images.reference(OLD, companion.REPOSITORY)}", "build: ./ui")
        self.start(node("opensearch", images.reference(OLDER), SINGLE) + built)
        self.seed()
        self.says(UPGRADE, "Upgraded to")  # an older Dashboards works with these nodes
        build_on(NEW)
        self.shell(*self.compose, "up", "-d", "--build", "--no-deps", "dashboards")
        self.says(("rollback", ".", "--yes"), "dashboards on localhost stays on", "--build dashboards", status=PROBLEMS)

    def test_status_has_the_last_night_and_a_filling_disk(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE))
        self.seed()
        self.says(UPGRADE, status=0)
        night = ("upgrade", ".", "--to", NEW, "--unattended", "--accept-downtime")
        self.says((*night, "--password-file", "missing"), status=1)
        self.says(("status", ".", "--exit-code"), "last unattended run", "missing does not exist", status=PROBLEMS)
        self.says(night, status=0)
        self.says(("status", ".", "--exit-code"), ": ok, ", status=0)
        marks = {f"cluster.routing.allocation.disk.watermark.{name}": value
                 for name, value in (("low", "1%"), ("high", "99%"), ("flood_stage", "99%"))}
        self.call("PUT", "/_cluster/settings", {"persistent": marks})
        wait_until("the item", lambda: "% full" in self.drover("status", ".").stdout, 400, every=15)
        self.type_hint(self.drover("status", ".").stdout, r"leftovers remove \S+ \S+", "--yes")
        self.says(("status", ".", "--exit-code"), status=0)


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
        images.ensure([OLDER, OLD, NEW, MAJOR])
        companion.ensure([OLDER, OLD, NEW])
    unittest.main(warnings="ignore")
