#!/usr/bin/env python3
"""A rolling upgrade backs up its running nodes, and a rollback restores them together.

Usage: linked_cluster_test.py BIN [TEST...]. $DROVER_SEED selects the client's requests.
"""

import contextlib
import json
import os
import re
import signal
import time
from pathlib import Path

from changing_cluster_test import QUICK
from closed_rollback_test import CONFIRMED, EVERY_WRITE, ROLLBACK, SECURED_THREE, assert_exact
from drover_lab import drover, hosts, secured, settings, three_nodes
from drover_lab.oracle_client import OracleClient
from drover_lab.shell import exclusive, run, wait_until, write_file
from drover_lab.three_nodes import HOSTS, NAME, place
from health_test import HealthCase, main
from single_host_test import NEW, OLD

FROM_LINKS, FROM_SNAPSHOT = "Restores the volume backup", "it needs the snapshot, because"
APART = 3


class LinkedCase(HealthCase):
    def backups(self, host):
        return sorted(path.parent for path in drover.state_folder(host).glob("files/copies/*/*/*-live/copy.json"))

    def is_frozen(self):
        return "enable" in str(self.spec.client.call("GET", "/_cluster/settings"))

    @contextlib.contextmanager
    def held(self, host):
        """Its agent takes no order meanwhile."""
        pids = drover.agent_pids(host)
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def upgrade_with_a_gap(self, version, meanwhile, *options):
        """The first node is linked, then `meanwhile` runs, and then the others are linked."""
        upgrade = self.begin("upgrade", NAME, "--to", version, *CONFIRMED, *options)
        wait_until("the first stop to be prepared", lambda: self.is_frozen() or upgrade.process.poll() is not None, 300, every=0.005)
        with self.held(HOSTS[1]), self.held(HOSTS[2]):
            wait_until("the first backup", lambda: self.backups(HOSTS[0]), 60, every=0.05, hint=upgrade.text())
            self.assertEqual(self.backups(HOSTS[1]) + self.backups(HOSTS[2]), [], "they were not held in time")
            meanwhile()
        return self.finish(upgrade, 0)

    def assert_replicas_equal_primaries(self):
        call = self.spec.client.call
        call("GET", "/_cluster/health?wait_for_status=green&wait_for_no_initializing_shards&timeout=120s", timeout=130)
        call("POST", "/_refresh?expand_wildcards=open,hidden")
        copies = {}
        for one in call("GET", "/_cat/shards/own-*,.ds-own-*,seed-*?format=json&h=index,shard,id"):
            path = f"/{one['index']}/_search?size=10000&version=true&preference=_shards:{one['shard']}|_only_nodes:{one['id']}"
            hits = call("GET", path.replace("|", "%7C"))["hits"]["hits"]
            copies.setdefault((one["index"], one["shard"]), []).append({hit["_id"]: (hit["_version"], hit["_source"]) for hit in hits})
        self.assertEqual({len(both) for both in copies.values()}, {2})
        self.assertEqual([shard for shard, (one, other) in copies.items() if one != other], [])

    def exact_round_trip(self, old, new, meanwhile=lambda: None, *options):
        client = OracleClient(self.spec.client, int(os.environ.get("DROVER_SEED", "1")))
        client.work(2 * client.round)

        def let_the_client_write():
            meanwhile()
            goal, end = client.steps + client.round // 2, time.monotonic() + APART
            wait_until("the client", lambda: client.steps >= goal and time.monotonic() > end, 120)

        with client.running():
            self.upgrade_with_a_gap(new, let_the_client_write, *options)
            ending = self.drover("rollback", NAME, *ROLLBACK)
        self.assertIn(FROM_LINKS, ending)
        self.assertIn(EVERY_WRITE, ending)
        assert_exact(self, client)
        self.assert_replicas_equal_primaries()
        self.assertEqual({self.own_version(member) for member in self.spec.members}, {old})

    def remove_repository(self):
        file = settings.CLUSTERS / f"{NAME}.yaml"
        write_file(file, re.sub(r"(?m)^snapshot:.*\n(  .*\n)*", "", file.read_text(encoding="utf-8")))
        drover.cli("cluster", "apply", str(file))


class LinkedTest(LinkedCase):
    def test_without_a_repository(self):
        self.start(rules=QUICK)
        self.remove_repository()
        refusal = self.drover("upgrade", NAME, "--to", NEW, "--yes", status=2)
        self.assertRegex(refusal, "--strategy full.*--strategy rolling")
        self.exact_round_trip(OLD, NEW, lambda: None, "--strategy", "rolling")

    def test_discarded_writes(self):
        """Nothing overwrites what a replica has beyond its primary, as the copy of the writes would."""
        self.start(rules=QUICK)

        def write():
            for number in range(100):
                self.spec.client.call("PUT", f"/seed-01/_doc/late-{number}", {})
            self.spec.client.call("PUT", "/own-new", {"settings": {"number_of_shards": 3, "auto_expand_replicas": "0-1"}})

        self.upgrade_with_a_gap(NEW, write)
        self.assertIn(FROM_LINKS, self.drover("rollback", NAME, "--discard-writes", *ROLLBACK))
        self.assert_replicas_equal_primaries()
        self.assertEqual(self.spec.client.call("GET", "/own-new/_count")["count"], 0)


class LongLinkedTest(LinkedCase):
    def test_secured(self):
        with exclusive():
            secured.ensure([NEW, SECURED_THREE])
        self.start(NEW, repository=secured.REPOSITORY, rules=QUICK)
        self.exact_round_trip(NEW, SECURED_THREE)

    def test_dedicated_managers(self):
        self.start(rules=QUICK, layout="dedicated")
        self.exact_round_trip(OLD, NEW)

    def test_failover(self):
        self.start(rules=QUICK)

        def fail_a_primary():
            node = next(one["node"] for one in self.spec.client.call("GET", "/_cat/shards/seed-01?format=json")
                        if (one["shard"], one["prirep"]) == ("0", "p"))
            cancel = {"index": "seed-01", "shard": 0, "node": node, "allow_primary": True}
            self.spec.client.call("POST", "/_cluster/reroute?metric=none", {"commands": [{"cancel": cancel}]})

        self.exact_round_trip(OLD, NEW, fail_a_primary)
        self.assertIn("a shard of seed-01 has started, moved or failed", drover.cli("events").stdout)
        self.assertEqual([len(self.backups(host)) for host in HOSTS], [1, 1, 1])

    def test_damage(self):
        self.start(rules=QUICK)
        self.drover("upgrade", NAME, "--to", NEW, *CONFIRMED)
        self.spec.client.call("PUT", "/seed-01/_doc/late?refresh", {})
        with next(self.backups(HOSTS[1])[0].glob("data/nodes/0/indices/*/*/index/segments_*")).open("r+b") as file:
            file.write(b"damage")
        self.note_starts()
        self.assertRegex(self.drover("rollback", NAME, "--dry-run"), f"{FROM_SNAPSHOT} .* has changed")
        self.assertEqual(self.touched(), [])
        self.assertIn(EVERY_WRITE, self.drover("rollback", NAME, *ROLLBACK))
        self.assertEqual(self.spec.client.call("GET", "/seed-01/_count")["count"], 301)

    def test_full_disk(self):
        self.start(rules=QUICK, prepare=three_nodes.with_small_disks)
        call, host = self.spec.client.call, HOSTS[0]
        call("PUT", "/_cluster/settings", {"persistent": {"cluster.routing.allocation.disk.threshold_enabled": True}})
        call("PUT", "/old", {"settings": {"number_of_replicas": 2}, "mappings": {"enabled": False}})
        for _ in range(12):
            source = json.dumps({"a": os.urandom(2 << 20).hex()})
            call("POST", "/old/_bulk", f'{{"index":{{}}}}\n{source}\n'.encode() * 2)
        self.drover("upgrade", NAME, "--to", NEW, *CONFIRMED)
        drover.end_controller(20)
        call("DELETE", "/old")
        data = self.spec.folder(host) / "data"
        [links] = data.glob(".drover-kept/.backup-*-live")
        disk = os.statvfs(data)
        run(["fallocate", "-l", str(int((disk.f_bavail - 0.04 * disk.f_blocks) * disk.f_frsize)), data / "filler"])
        wait_until("the links to go", lambda: not Path(links).exists(), 15)
        disk = os.statvfs(data)
        self.assertGreater(disk.f_bavail / disk.f_blocks, 0.1, "the disk is below the high watermark again")
        self.assertNotIn("read_only", str(call("GET", "/_all/_settings")))
        call("PUT", "/seed-01/_doc/late?refresh", {})
        (data / "filler").unlink()
        for _ in range(2):
            drover.end_controller(20)
            drover.start_controller()
            drover.await_connected(HOSTS)
        self.assertEqual(drover.cli("events").stdout.count("has removed the volume backup"), 1)
        ending = self.drover("rollback", NAME, *ROLLBACK)
        self.assertIn(FROM_SNAPSHOT, ending)
        self.assertIn(EVERY_WRITE, ending)
        self.assertEqual(hosts.docker(host, "inspect", "-f", "{{.State.Running}}", place(self.spec.members[0])[1]).strip(), "true")


if __name__ == "__main__":
    main()
