#!/usr/bin/env python3
"""Unusual indexes in a rollback, and the later merge by `--keep-writes`. Usage: keep_writes_test.py BIN [TEST...]"""

import base64
import contextlib
import json
import random
import re
import sys
import threading

from changing_cluster_test import NO_TRIAL, QUICK, add_admin_certificate
from closed_rollback_test import EVERY_WRITE, ROLLBACK, SECURED_THREE
from drover_lab import distribution, drover, faults, hosts, images, knn, secured, settings, terminal
from drover_lab.recording_client import PIPELINE, RecordingClient
from drover_lab.shell import LabError, exclusive, wait_until, write_file
from drover_lab.three_nodes import NAME, place
from health_test import HealthCase, main
from rehearsal_test import THREE, RehearsalCase, bulk
from repair_test import SINGLE
from safeguards_test import node
from single_host_test import BIN, HOST, NEW, OLD

PROBLEMS = 10
KEEP = ("--keep-writes", "--yes")
DISCARD = ("--discard-writes", *ROLLBACK)
EXACT = b'{"z":1.10,"a":"\\u00e9","big":12345678901234567890123}'


class OneNodeTest(RehearsalCase):
    def test_with_the_rollback(self):
        self.start_one(NEW)
        client = RecordingClient(self.client)
        client.write(2000)
        for name in ("rebuilt", "dropped"):
            self.call("PUT", f"/{name}/_doc/old", {})
        self.call("PUT", "/dropped/_alias/moved")
        self.says(("upgrade", ".", "--to", THREE, "--yes", "--accept-downtime", "--accept-no-return", *NO_TRIAL), 0)
        client.write(1500)
        client.begin_new_indexes()
        client.write(1500)
        self.call("DELETE", "/rebuilt,dropped")
        self.call("PUT", "/rebuilt/_doc/new", {})
        self.call("PUT", "/rebuilt-2", {"aliases": {"moved": {}}})
        self.call("PUT", "/rebuilt-2/_doc/new", {})
        self.call("PUT", "/sourceless", {"mappings": {"_source": {"enabled": False}}})
        self.call("PUT", "/sourceless/_doc/1", {"a": 1})
        self.call("PUT", "/_ingest/pipeline/newer", PIPELINE)
        self.call("PUT", "/exact", {"settings": {"default_pipeline": "newer"}, "mappings": {"enabled": False}})
        self.call("POST", "/exact/_bulk", b'{"index":{"_id":"1"}}\n' + EXACT + b"\n")
        self.says(("rollback", ".", "--dry-run"), 2, "sourceless: ", "--accept-loss")
        ending = self.says(("rollback", ".", "--accept-loss", *ROLLBACK), PROBLEMS, "Kept a part of the writes since the backup")
        self.assertEqual(set(re.findall(r"not kept: (\S+):", ending)), {"sourceless"})
        self.says(("status", "."), 0, "only in the retained data")
        self.assertEqual(list(self.call("GET", "/_alias/moved")), ["rebuilt-2"])
        self.assertEqual(self.call("GET", "/")["version"]["number"], NEW)
        self.assertEqual(client.differences(), set())
        hits = self.call("GET", "/rebuilt,dropped/_search?ignore_unavailable=true")["hits"]["hits"]
        self.assertEqual([(hit["_index"], hit["_id"]) for hit in hits], [("rebuilt", "new")])
        self.assertEqual(list(self.call("GET", "/exact/_source/1").items())[2], ("big", 12345678901234567890123))
        self.assert_nothing_is_left()
        # The aliases take writes, and a repetition brings nothing back that is deleted now.
        client.begin_new_indexes()
        client.write(500)
        self.says(("rollback", ".", *KEEP), PROBLEMS, "0 documents created, 0 updated and 0 deleted")
        self.assertEqual(client.differences(), set())


class UnusualIndexTest(RehearsalCase):
    PLAIN = ("narrow", ".mine", "top_queries-mine", "closed", "unreadable", "hidden", "private", "migrated-2", "frozen")

    def count(self, index):
        return self.call("GET", f"/{index}/_count")["count"]

    def shrink(self, target):
        self.call("POST", f"/wide/_shrink/{target}?wait_for_active_shards=1", {"settings": {"index.blocks.write": None}})

    def upgrade_and_write(self):
        self.start_one(OLD)
        self.call("PUT", "/wide", {"settings": {"number_of_shards": 2, "number_of_replicas": 0}})
        bulk(self.client, "wide", ((str(n), {"n": n}) for n in range(1000)))
        self.call("PUT", "/wide/_block/write")
        self.shrink("shrunk")
        self.call("PUT", "/huge", {"mappings": {"enabled": False}})
        self.call("PUT", "/narrow", {"settings": {"max_result_window": 7}})
        self.call("PUT", "/types")
        self.call("PUT", "/_index_template/orders", {"index_patterns": ["orders"], "data_stream": {}})
        self.call("PUT", "/orders/_create/1", {"@timestamp": 1, "state": "placed"})
        self.call("PUT", "/_index_template/public", {"index_patterns": ["private"], "template": {"aliases": {"public": {}}}})
        self.call("PUT", "/migrated/_doc/1", {})
        self.call("PUT", "/frozen", {"settings": {"blocks.write": True}})
        self.says(("upgrade", ".", "--to", NEW, "--yes", "--accept-downtime", *NO_TRIAL), 0)
        self.call("DELETE", "/shrunk/_doc/3")
        self.call("PUT", "/shrunk/_doc/4", {"n": 44})
        self.shrink("shrunk-later")
        self.call("PUT", "/huge/_doc/large", {"blob": "x" * 20_000_000})
        self.call("PUT", "/types/_doc/object", {"f": {"sub": 1}})
        self.call("POST", "/orders/_rollover")
        self.call("PUT", "/orders/_create/1", {"@timestamp": 2, "state": "shipped"})
        self.call("DELETE", "/_index_template/public")
        self.call("DELETE", "/migrated")
        self.call("PUT", "/migrated-2", {"aliases": {"migrated": {}}})
        self.call("PUT", "/frozen/_settings", {"index.blocks.write": None})
        for index in ("huge", "types", *self.PLAIN):
            bulk(self.client, index, ((str(n), {"n": n}) for n in range(50)))
        self.call("PUT", "/narrow,types/_settings", {"index.max_result_window": 9})
        self.call("POST", "/closed/_close")
        self.call("PUT", "/unreadable/_settings", {"index.blocks.read": True})
        self.call("PUT", "/hidden/_block/metadata")

    def assert_copied(self):
        self.assertEqual(self.call("GET", "/private/_alias")["private"]["aliases"], {})
        expected = {"shrunk": 999, "shrunk-later": 1000, "huge": 51, "types": 51, "orders": 2} | dict.fromkeys(self.PLAIN, 50)
        self.assertEqual({index: self.count(index) for index in expected}, expected)
        windows = self.call("GET", "/narrow,types/_settings/index.max_result_window")
        self.assertEqual([one["settings"]["index"]["max_result_window"] for one in windows.values()], ["9", "9"])
        self.assertEqual(self.call("GET", "/shrunk/_source/4"), {"n": 44})
        self.assertEqual(len(self.call("GET", "/huge/_source/large")["blob"]), 20_000_000)

    def test_with_the_rollback(self):
        self.upgrade_and_write()
        self.says(("rollback", ".", *ROLLBACK), 0, EVERY_WRITE)
        for path, error in (("/closed/_count", "index_closed"), ("/unreadable/_count", "blocked"), ("/hidden/_settings", "blocked")):
            self.assertRaisesRegex(LabError, error, self.call, "GET", path)
        self.call("PUT", "/hidden/_settings", {"index.blocks.metadata": False})
        self.call("PUT", "/unreadable/_settings", {"index.blocks.read": False})
        self.call("POST", "/closed/_open")
        self.assert_copied()

    def test_later(self):
        self.upgrade_and_write()
        self.says(("rollback", ".", *DISCARD), 0)
        self.assertNotIn("retained data", self.says(("status", "."), 0))
        self.call("PUT", "/types/_doc/word", {"f": "word"})
        self.says(("rollback", ".", *KEEP), PROBLEMS, "it lacks the alias migrated", "send POST /orders/_rollover",
                  'send PUT /frozen/_settings {"index.blocks.write":null}', "If you can remove the cause")
        self.call("POST", "/orders/_rollover")
        self.call("PUT", "/frozen/_settings", {"index.blocks.write": None})
        ending = self.says(("rollback", ".", *KEEP), PROBLEMS, "types: the cluster has rejected the mapping of f,",
                           "it lacks the alias migrated")
        self.assertEqual((ending.count("not kept"), ending.count("--keep-writes")), (2, 0))
        self.assert_copied()
        status = self.says(("status", "."), 0, "types: the cluster has rejected")
        self.assertNotIn("--keep-writes", status)
        self.expect(self.type_hint(ending, r"dismiss writes \w+"), 0)
        self.assertNotIn("retained data", self.says(("status", "."), 0))


class LongVectorTest(RehearsalCase):
    def test_an_index_of_3_on_2(self):
        old, new = knn.VERSIONS
        with exclusive():
            knn.ensure(knn.VERSIONS)
        self.start(node("opensearch", images.reference(old, knn.REPOSITORY), SINGLE, "DISABLE_SECURITY_PLUGIN=true"))
        self.seed()
        self.says(("upgrade", ".", "--to", new, "--yes", "--accept-downtime", *NO_TRIAL), 0)
        field = {"type": "knn_vector", "dimension": 2, "data_type": "byte", "method": {"name": "hnsw", "engine": "lucene"}}
        self.call("PUT", "/vectors", {"settings": {"index.knn": True, "number_of_shards": 3}, "mappings": {"properties": {"v": field}}})
        self.assertIn("derived_source", json.dumps(self.call("GET", "/vectors/_settings")))
        for n in range(20):
            self.call("PUT", f"/vectors/_doc/{n}?routing=customer-{n}&refresh", {"v": [n, 1]})
        self.says(("rollback", ".", *ROLLBACK), 0, EVERY_WRITE)
        self.assertNotIn("derived_source", json.dumps(self.call("GET", "/vectors/_settings")))
        for n in range(20):
            self.assertEqual(self.call("GET", f"/vectors/_source/{n}?routing=customer-{n}"), {"v": [n, 1]})
        nearest = self.call("POST", "/vectors/_search", {"size": 1, "query": {"knn": {"v": {"vector": [7, 1], "k": 1}}}})
        self.assertEqual(nearest["hits"]["hits"][0]["_id"], "7")


class LongSmallHostTest(RehearsalCase):
    def with_memory(self, mebibytes, *arguments):
        """Drover's programs start again, and see that much available."""
        self.end_programs()
        meminfo = hosts.folder(HOST) / "meminfo"
        write_file(meminfo, f"MemTotal: 4194304 kB\nMemAvailable: {mebibytes * 1024} kB\n")
        argv = ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', str(meminfo), str(BIN / "drover"), *arguments]
        return terminal.execute(HOST, argv, self.directory, self.variables)

    def test_the_largest_document_with_little_memory(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE).replace("-Xms256m -Xmx256m", "-Xms2g -Xmx2g"))
        self.seed()
        self.says(("upgrade", ".", "--to", NEW, "--yes", "--accept-downtime", *NO_TRIAL), 0)
        self.call("PUT", "/huge", {"mappings": {"enabled": False}})
        blob = base64.b64encode(random.randbytes(74_000_000)).decode()
        self.call("PUT", "/huge/_doc/large", {"blob": blob})
        self.call("PUT", "/huge/_doc/small", {})
        before = self.snapshot()
        self.expect(self.with_memory(1300, "rollback", ".", *ROLLBACK), 2, "B12", "has 1300 MiB of memory available", "--accept-loss")
        self.assertEqual(self.snapshot(), before)
        self.expect(self.with_memory(1536, "rollback", ".", *ROLLBACK), 0, EVERY_WRITE)
        self.assertTrue(self.call("GET", "/huge/_source/large")["blob"] == blob)


class LongRoleTest(HealthCase):
    def test_the_permissions_of_the_manual_are_asked_for_and_suffice(self):
        with exclusive():
            distribution.ensure([OLD, NEW])
        self.start(nodes=1, repository=distribution.REPOSITORY, rules=QUICK)
        # The demo configuration gives this role, with some of the permissions, to every user.
        self.spec.client.call("DELETE", "/_plugins/_security/api/rolesmapping/own_index")
        client = RecordingClient(self.spec.client)
        client.write(300)
        self.drover("upgrade", NAME, "--to", NEW, "--yes", "--accept-downtime", *NO_TRIAL)
        client.begin_new_indexes()
        client.write(300)
        refusals = [self.drover("rollback", NAME, "--yes", "--waive", "B13", "--reason", "test", status=2)]
        self.assertRegex(refusals[0], "B12.*--accept-loss")
        self.drover("rollback", NAME, *DISCARD)
        refusals.append(self.drover("rollback", NAME, *KEEP, status=2))
        manual = (distribution.ROLE.parents[2] / "docs/reference/permissions.md").read_text()
        cluster, indexes = (re.findall(r"`(.+?)`", re.search(rf"(?m)^\| {scope} \|.*", manual)[0]) for scope in ("Cluster", "All indexes"))
        for refusal in refusals:
            self.assertEqual(set(re.findall(r"(?:indices|cluster):[\w/*]+", refusal)), {*cluster, *indexes})
            self.assertIn("--admin-certificate", refusal)
        role = json.loads(distribution.ROLE.read_text())
        role["cluster_permissions"] += cluster
        role["index_permissions"][0]["allowed_actions"] += indexes
        self.spec.client.call("PUT", "/_plugins/_security/api/roles/drover", role)
        self.drover("rollback", NAME, *KEEP)
        self.assertEqual(client.differences(), set())
        self.drover("upgrade", NAME, "--to", NEW, "--yes", "--accept-downtime", *NO_TRIAL)
        client.begin_new_indexes()
        client.write(300)
        self.assertIn(EVERY_WRITE, self.drover("rollback", NAME, *ROLLBACK))
        self.assertEqual(client.differences(), set())


class EarlierUpgradeTest(RehearsalCase):
    def test_after_two_rollbacks(self):
        self.start_one(OLD)
        upgrade = ("upgrade", ".", "--yes", "--accept-downtime", "--accept-no-return", *NO_TRIAL, "--to")
        first = json.loads(self.drover(*upgrade, NEW, "-o", "json").stdout)["id"]
        self.call("PUT", "/first/_doc/1", {})
        self.says((*upgrade, THREE), 0)
        self.call("PUT", "/second/_doc/1", {})
        self.says(("rollback", ".", *DISCARD), 0)
        self.says(("rollout", "rollback", first, "--local", *DISCARD), 0)
        # The owner has given up the writes of the earlier rollback.
        self.assertNotIn("does not cover", self.says(("rollback", ".", *KEEP), 0, "1 document created"))
        self.assertNotIn("can no longer be kept", " ".join(self.says((*upgrade, NEW, "--dry-run"), 0).split()))
        self.assertTrue(self.call("GET", "/first/_doc/1")["found"])


class PastTest(HealthCase):
    @contextlib.contextmanager
    def eager_client(self, index, pause=0.05):
        """Writes new documents whenever the older version takes them. Yields the acknowledged IDs."""
        acknowledged, stopped = [], threading.Event()

        def write():
            while not stopped.wait(pause):
                with contextlib.suppress(LabError):
                    if self.spec.client.call("GET", "/", timeout=2)["version"]["number"] == OLD:
                        self.spec.client.call("PUT", f"/{index}/_doc/fresh-{len(acknowledged)}", {"n": 0})
                        acknowledged.append(f"fresh-{len(acknowledged)}")
        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield acknowledged
        finally:
            stopped.set()
            thread.join()

    def ids(self, index):
        self.spec.client.call("POST", f"/{index}/_refresh")
        return {hit["_id"] for hit in self.spec.client.call("GET", f"/{index}/_search?size=10000&_source=false")["hits"]["hits"]}

    def test_an_earlier_snapshot_and_a_replaced_history(self):
        """The restore repeats the primary term of the earlier snapshot. `rewound` keeps its UUID, and repeats sequence numbers."""
        self.start(nodes=1, rules=QUICK)
        file = settings.CLUSTERS / f"{NAME}.yaml"
        write_file(file, file.read_text().replace("snapshot: {", "snapshot: {upgrade_folder: auto, "))
        self.drover("cluster", "apply", str(file))
        client, downtime = self.spec.client, ("--yes", "--accept-downtime", *NO_TRIAL)
        first = {f"first-{n}" for n in range(10)}
        for index in ("shop", "rewound", "busy"):
            client.call("PUT", f"/{index}", {"settings": {"number_of_replicas": 0}})
            bulk(client, index, ((one, {"n": 1}) for one in first))
        self.drover("restart", NAME, *downtime)
        [(repository, earlier)] = [(name, one["snapshot"]) for name in client.call("GET", "/_snapshot")
                                   for one in client.call("GET", f"/_snapshot/{name}/_all")["snapshots"]]
        bulk(client, "rewound", ((f"second-{n}", {"n": 2}) for n in range(90)))
        # Its last documents before the snapshot are above the mark, and have the term that the restore repeats.
        with self.eager_client("busy", pause=0.002) as busy:
            self.drover("upgrade", NAME, "--to", NEW, *downtime)
        client.call("POST", "/busy/_bulk", "".join(json.dumps({"delete": {"_id": one}}) + "\n" for one in self.ids("busy")).encode())
        client.call("POST", "/rewound/_close")
        client.call("POST", f"/_snapshot/{repository}/{earlier}/_restore?wait_for_completion", {"indices": "rewound"})
        newer = {f"newer-{n}" for n in range(200)}
        for index in ("shop", "rewound"):
            bulk(client, index, ((one, {"n": 3}) for one in newer))
            client.call("DELETE", f"/{index}/_doc/first-0")
        client.call("PUT", "/busy/_doc/0", {"n": -1})
        with self.eager_client("shop") as acknowledged:
            self.assertIn(EVERY_WRITE, self.drover("rollback", NAME, "--tier", "3", *KEEP, *NO_TRIAL))
            wait_until("a write to the older version", lambda: acknowledged, 30)
        self.assertTrue(busy)
        self.assertEqual(self.ids("busy"), {"0"})
        self.assertEqual(set(acknowledged) - self.ids("shop"), set())
        self.assertEqual({one for one in self.ids("shop") if not one.startswith("fresh")}, (first | newer) - {"first-0"})
        self.assertEqual(self.ids("rewound"), (first | newer) - {"first-0"})


class LongTest(HealthCase):
    def test_later_on_three_secured_hosts(self):
        with exclusive():
            secured.ensure([NEW, SECURED_THREE])
        self.start(repository=secured.REPOSITORY, version=NEW, rules=QUICK)
        add_admin_certificate(self)
        client = RecordingClient(self.spec.client)
        client.write(3000)
        self.drover("upgrade", NAME, "--to", SECURED_THREE, "--yes", "--accept-no-return", *NO_TRIAL)
        client.write(2000)
        # Its copies are outdated from here on.
        early = self.spec.members[-1]
        hosts.docker(early.host, "stop", faults.inspect(*place(early))["Id"])
        wait_until("two nodes", lambda: self.spec.client.call("GET", "/_cluster/health")["number_of_nodes"] == 2, 60)
        client.begin_new_indexes()
        client.write(3000)
        self.drover("rollback", NAME, "--tier", "3", *DISCARD)
        client.write(600)
        self.assertTrue(client.differences())

        drover.end_agent(early.host, 10)
        self.assertIn(f"the agent of {early.host} is not connected", self.drover("rollback", NAME, *KEEP, status=2))
        drover.start_agent(early.host)
        drover.await_connected([early.host])

        interrupted = self.begin("rollback", NAME, *KEEP)
        wait_until("the copy", lambda: "Copying the writes" in interrupted.text(), 400, every=0.05)
        drover.end_controller(0)
        self.finish(interrupted, PROBLEMS)
        drover.start_controller()
        drover.await_connected([member.host for member in self.spec.members])
        ending = self.drover("rollback", NAME, *KEEP, status=PROBLEMS)
        self.assertEqual(set(re.findall(r"not kept: (?:some changes of )?(\S+):", ending)), {"shop"})
        differences = client.differences()
        print(f"{len(differences)} of {len(client.documents)} documents differ", file=sys.stderr)
        self.assertLessEqual(differences, client.deleted - client.documents.keys())


if __name__ == "__main__":
    main(THREE)
