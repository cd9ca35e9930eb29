#!/usr/bin/env python3
"""Clients and the owner change a cluster on three hosts during its upgrade. Usage: changing_cluster_test.py BIN [TEST...]"""

import contextlib
import os
import sys
import threading
import time
import unittest

from drover_lab import check, clusters, faults, hosts, images, load, registry, secured, settings
from drover_lab.shell import LabError, exclusive, wait_until, write_file
from drover_lab.three_nodes import NAME, PATIENCE, place
from health_test import UPGRADE, HealthCase
from single_host_test import NEW, OLD, PAUSED

SECURED_OLD = "2.19.3"
STREAMS = ("metrics", "traces")
ALIASES = {"audit": {"is_write_index": True}, "access": {}}
QUICK = "min_healthy_time: 0s"
NO_TRIAL = ("--waive", "T1", "--reason", "test")


class Clients:
    """Roll data streams and aliases over, create and delete indexes, and sample the health. They keep what was acknowledged."""

    def __init__(self, client):
        self.client, self.stopped = client, threading.Event()
        self.written = {stream: set() for stream in STREAMS}
        self.turns, self.health = 0, []

    def change(self):
        self.turns += 1
        stream = STREAMS[self.turns % 2]
        self.client.call("POST", f"/{stream}/_rollover")
        self.client.call("PUT", f"/{stream}/_create/{self.turns}", {"@timestamp": int(time.time() * 1000)})
        self.written[stream].add(str(self.turns))
        self.client.call("POST", f"/{list(ALIASES)[self.turns % 2]}/_rollover")
        self.client.call("PUT", f"/scratch-{self.turns}")
        self.client.call("DELETE", f"/scratch-{self.turns - 2},scratch-{self.turns - 3}?ignore_unavailable=true")

    def sample(self):
        health = self.client.call("GET", "/_cluster/health?level=indices&expand_wildcards=all", timeout=5)
        self.health.append([name for name, index in health["indices"].items() if index["status"] == "red"])

    def repeat(self, action, interval):
        """A request fails while the node that it was sent to stops."""
        while not self.stopped.wait(interval):
            with contextlib.suppress(LabError):
                action()

    @contextlib.contextmanager
    def running(self):
        self.client.call("PUT", "/_index_template/streams", {"index_patterns": STREAMS, "data_stream": {}})
        for stream in STREAMS:
            self.client.call("PUT", f"/_data_stream/{stream}")
        for alias, properties in ALIASES.items():
            self.client.call("PUT", f"/{alias}-000001", {"aliases": {alias: properties}})
        threads = [threading.Thread(target=self.repeat, args=work) for work in ((self.change, 3), (self.sample, 0.5))]
        for thread in threads:
            thread.start()
        try:
            yield self
        finally:
            self.stopped.set()
            for thread in threads:
                thread.join()


def add_admin_certificate(case):
    file, tls = settings.CLUSTERS / f"{NAME}.yaml", secured.folder(NAME)
    admin = f"client_certificate: {tls}/admin.pem, client_key: {tls}/admin-key.pem, "
    write_file(file, file.read_text().replace("tls: {", "tls: {" + admin))
    case.drover("cluster", "apply", str(file))


class LongTest(HealthCase):
    def ids_in(self, stream):
        self.spec.client.call("POST", f"/{stream}/_refresh")
        return {hit["_id"] for hit in self.spec.client.call("GET", f"/{stream}/_search?size=10000")["hits"]["hits"]}

    def upgrade_and_roll_back(self):
        self.start(repository=secured.REPOSITORY, version=SECURED_OLD, rules=QUICK)
        add_admin_certificate(self)
        load.start(NAME, 10, None)
        with Clients(self.spec.client).running() as clients:
            wait_until("the first rollovers", lambda: all(clients.written.values()), 60)
            ending = self.drover(*UPGRADE)
        self.assertIn("Trial start of", ending)
        self.assertNotRegex(ending, "check whether clients|missing:|red now")
        self.assertGreater(clients.turns, 10)
        self.assertGreater(len(clients.health), 50)
        self.assertEqual([red for red in clients.health if red], [])
        counts = load.stop(NAME)
        self.assertEqual((counts["failed_after_retries"], counts["lost"]), (0, 0), counts)
        for stream in STREAMS:
            self.assertLessEqual(clients.written[stream], self.ids_in(stream))
        persistent = self.spec.client.call("GET", "/_cluster/settings?flat_settings=true")["persistent"]
        self.assertEqual([name for name in persistent if "allocation.e" in name], [])

        self.drover("rollback", NAME, "--tier", "3", "--yes")
        self.assertEqual([self.own_version(member) for member in self.spec.members], [SECURED_OLD] * 3)
        self.assertEqual(self.spec.client.call("GET", "/seed-01/_count")["count"], 300)
        for stream in STREAMS:
            self.assertLessEqual(clients.written[stream], self.ids_in(stream))
            self.spec.client.call("POST", f"/{stream}/_rollover")
        for alias in ALIASES:
            self.assertRegex(self.spec.client.call("POST", f"/{alias}/_doc", {})["_index"], rf"^{alias}-\d+$")

    def test_rollovers(self):
        with exclusive():
            secured.ensure([SECURED_OLD, NEW])
        for _ in range(int(os.environ.get("DROVER_UPGRADES", "3"))):
            self.upgrade_and_roll_back()
            self.doCleanups()

    def test_new_index_without_replicas(self):
        self.start(rules=QUICK)
        upgrade = self.begin(*UPGRADE, *NO_TRIAL, "-v")
        wait_until("the snapshot", lambda: "SNAPSHOTTING" in upgrade.text(), PATIENCE, every=0.1)
        self.spec.client.call("PUT", "/import", {"settings": {"number_of_shards": 9, "number_of_replicas": 0}})
        wait_until("the gate", lambda: "index import has no replica" in " ".join(upgrade.text().split()), PATIENCE)
        self.assertEqual(self.touched(), [])
        self.spec.client.call("PUT", "/import/_settings", {"index.number_of_replicas": 1})
        self.finish(upgrade, 0)
        self.assert_all_serve(NEW)

    def start_by_hand(self, node, image):
        """The Compose file stays as it is."""
        file = self.spec.folder(node.host) / "docker-compose.yml"
        text = file.read_text()
        write_file(file, text.replace(faults.inspect(*place(node))["Config"]["Image"], image))
        hosts.compose(node.host, NAME, "up", "-d")
        write_file(file, text)

        def has_joined():
            with contextlib.suppress(LabError):
                return self.own_version(node) == NEW
            return False

        wait_until(f"{node.name} on {image}", has_joined, PATIENCE)
        clusters.wait_complete(self.spec, 180, wanted="yellow")

    def test_another_build_by_hand(self):
        self.start(rules=f"{QUICK}, pause_after: [first]")
        registry.tag(NEW, "opensearch", f"{NEW}-other", "BUILD=other")
        other, planned = images.reference(f"{NEW}-other"), images.reference(NEW)
        self.drover(*UPGRADE, *NO_TRIAL, status=PAUSED)
        done = self.only_touched()
        pending = next(node for node in self.spec.members if node != done)
        for node in (pending, done):
            self.start_by_hand(node, other)
        ending = self.drover("rollout", "resume", NAME, "--watch", status=None)
        self.assertIn(f"{done.name} runs {other} instead of {planned}", ending)
        self.assertEqual(faults.inspect(*place(pending))["Config"]["Image"], planned)
        remedy = ("restart", NAME, "--members", done.name, "--image", planned)
        self.assertIn(" ".join(("drover", *remedy)), ending)
        self.drover(*remedy, "--yes", *NO_TRIAL)
        self.assertEqual([faults.inspect(*place(node))["Config"]["Image"] for node in self.spec.members], [planned] * 3)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
    unittest.main(warnings="ignore")  # controller and agents outlive their Popen objects
