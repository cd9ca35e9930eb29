#!/usr/bin/env python3
"""Projects that preflight must accept, or refuse with advice that works. Usage: refusals_test.py BIN [TEST...]"""

import re
import sys
import unittest
from unittest import mock

from drover_lab import check, hosts, images, terminal
from drover_lab.shell import exclusive, wait_until, write_file
from single_host_test import HOST, NEW, OLD, UPGRADE, SingleHostCase

REFUSED = 2
CONFIRMED = ("--yes", "--accept-downtime")
DATA = "/usr/share/opensearch/data"
IMAGE = images.reference(OLD)


class RefusalCase(SingleHostCase):
    def start(self, more="", image=IMAGE, **variables):
        write_file(self.directory / "compose.yaml", f"""volumes:
  data:
services:
  opensearch:
    image: {image}
    restart: unless-stopped
    environment: [discovery.type=single-node]
    volumes: ["data:{DATA}"]
{more}""")
        self.shell(*self.compose, "up", "-d", **variables)
        self.seed()


class RedIndexTest(RefusalCase):
    def damage_translog(self):
        self.call("PUT", "/old/_doc/1?refresh", {})
        [index] = self.call("GET", "/_cat/indices/old?format=json&h=uuid")
        self.call("POST", "/old/_close?wait_for_active_shards=1")
        checkpoint = f"{DATA}/nodes/0/indices/{index['uuid']}/0/translog/translog.ckp"
        self.shell(*self.compose, "exec", "-T", "opensearch", "sh", "-c", f"echo damaged > {checkpoint}")
        self.call("POST", "/old/_open?wait_for_active_shards=0")

        def has_given_up():
            copies = self.call("GET", "/_cluster/state/routing_table/old")["routing_table"]["indices"]["old"]["shards"]["0"]
            [primary] = [copy for copy in copies if copy["primary"]]
            return primary.get("unassigned_info", {}).get("allocation_status") in ("deciders_no", "no_valid_shard_copy")

        wait_until("the allocation to fail", has_given_up, 120, every=1)

    def test_restart_upgrade_and_rollback(self):
        self.start()
        self.damage_translog()
        output = " ".join(self.expect(self.drover(*UPGRADE), REFUSED).split())
        self.assertRegex(output, "index old is red: .*translog.*retry_failed.*restore.*DELETE old.*--waive P2")
        self.expect(self.drover("restart", ".", *CONFIRMED), 0, "still red: index old")
        self.expect(self.drover(*UPGRADE, "--waive", "P2", "--reason", "not needed"), 0, "still red: index old")
        self.assertEqual(self.call("GET", "/")["version"]["number"], NEW)
        self.expect(self.drover("rollback", ".", "--discard-writes", "--yes"), 0, "still red: index old")
        self.call("DELETE", "/old")
        self.assert_cluster(OLD)


class ExternalNetworkTest(RefusalCase):
    """Compose 2.26 on h3 names an external network by its ID."""

    def setUp(self):
        with exclusive():
            hosts.bring_up(3, "h2")
        self.enterContext(mock.patch("single_host_test.HOST", "h3"))
        hosts.docker("h3", "network", "create", "edge", check=False)
        self.addCleanup(hosts.docker, "h3", "network", "rm", "edge")
        super().setUp()

    def test_upgrade_and_rollback(self):
        self.start("    networks: [edge]\nnetworks:\n  edge: {external: true}\n")
        for command, version in ((UPGRADE, NEW), (("rollback", ".", "--yes"), OLD)):
            self.assertNotIn("P31", self.expect(self.drover(*command), 0))
            self.assert_cluster(version)
            self.assertIn("opensearch", self.containers()["opensearch"]["NetworkSettings"]["Networks"]["edge"]["Aliases"])


class ImageTest(RefusalCase):
    def test_the_tag_of_another_service_comes_from_the_shell(self):
        hosts.docker(HOST, "pull", "-q", IMAGE)
        hosts.docker(HOST, "tag", IMAGE, "acme/app:v7")
        self.addCleanup(hosts.docker, HOST, "rmi", "-f", "acme/app:v7", check=False)
        self.start("""  app:
    image: acme/app:${APP_VERSION}
    entrypoint: [/bin/sleep, "3600"]
    environment: {SHOWN_VERSION: "${APP_VERSION}"}
""", APP_VERSION="v7")
        before = self.snapshot()[1]["app"]
        self.assertNotIn("also the image of", self.expect(self.drover(*UPGRADE, "-v"), 0))
        self.assert_cluster(NEW)
        self.assertEqual(self.snapshot()[1]["app"], before)

    def test_the_first_refusal_of_a_built_image_leads_to_the_upgrade(self):
        write_file(self.directory / "Dockerfile", f"FROM {IMAGE}\n")
        self.shell("docker", "build", "-t", "shop:stable-search", ".")
        self.start("    build: .\n", "shop:stable-search")
        output = " ".join(self.expect(self.drover(*UPGRADE), REFUSED).split())
        self.assertRegex(output, f"have the Dockerfile.*docker compose .* build opensearch.*--to {NEW} --from-files")
        self.assertNotIn("--image", output)
        self.shell(*re.search(r"docker tag \S+ \S+", output)[0].split())
        write_file(self.directory / "Dockerfile", f"FROM {images.reference(NEW)}\n")
        self.expect(terminal.paste(HOST, re.search(r"docker compose .*? build opensearch", output)[0], self.directory), 0)
        self.expect(self.drover(*UPGRADE, "--from-files"), 0)
        self.assert_cluster(NEW)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
