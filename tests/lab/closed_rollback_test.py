#!/usr/bin/env python3
"""After a rollback, the old version has every acknowledged write, and no client has seen less.

Usage: closed_rollback_test.py BIN [TEST...]. $DROVER_SEED selects the client's requests.
"""

import json
import os
import sys
import unittest
from collections.abc import Callable
from typing import Any

from changing_cluster_test import NO_TRIAL, QUICK
from drover_lab import distribution, images, secured
from drover_lab.oracle_client import OracleClient
from drover_lab.rest import Cluster, HttpError
from drover_lab.shell import exclusive, wait_until, write_file
from drover_lab.three_nodes import NAME
from health_test import HealthCase, main
from rehearsal_test import THREE, RehearsalCase, bulk
from repair_test import SINGLE
from safeguards_test import HOME, REFUSED, node
from single_host_test import NEW, OLD

SECURED_THREE = "3.4.0"
MANY = 12_000  # more than the search for deletions has buckets
CONFIRMED = ("--yes", "--accept-downtime", "--accept-no-return", *NO_TRIAL)
ROLLBACK = ("--yes", *NO_TRIAL)
EVERY_WRITE = "Kept every write since the backup"
# They differ between any two indexes.
IDENTITY = ("index.uuid", "index.version.", "index.creation_date", "index.provided_name", "index.history.uuid",
            "index.verified_before_close")


def assert_exact(case: unittest.TestCase, client: OracleClient) -> None:
    faults = client.verdict()
    print(f"{client.steps} steps, {client.lost_writes} writes without an answer, {len(faults)} faults", file=sys.stderr)
    case.assertFalse(len(faults), "\n" + "\n".join(fault[:600] for fault in faults[:20]))


def under_the_oracle(case: unittest.TestCase, cluster: Cluster, upgrade: Callable[[], str], roll_back: Callable[[], str]) -> None:
    client = OracleClient(cluster, int(os.environ.get("DROVER_SEED", "1")))
    client.work(2 * client.round)
    upgrade()
    with client.running():
        ending = roll_back()
    assert_exact(case, client)
    case.assertIn(EVERY_WRITE, " ".join(ending.split()))
    case.assertEqual({one.call("GET", "/")["version"]["number"] for one in cluster.each()}, {NEW})


class OracleTest(RehearsalCase):
    def test_from_the_volume_backup(self) -> None:
        self.start_one(NEW)
        under_the_oracle(self, self.client, lambda: self.says(("upgrade", ".", "--to", THREE, *CONFIRMED), 0),
                         lambda: self.says(("rollback", ".", *ROLLBACK), 0))
        self.assertNotIn("retained data", self.says(("status", "."), 0))
        self.assert_nothing_is_left()


class LongRepairTest(RehearsalCase):
    def test_a_repair_has_changed_the_version(self) -> None:
        guard = f"[ -e /host/broken -a -e {HOME}/lib/opensearch-{OLD}.jar ] && exit 1; exec {HOME}/entry.sh"
        more = f"      - ./host:/host:ro\n    entrypoint: {json.dumps(['/bin/bash', '-c', guard])}\n"
        write_file(self.directory / "host/.keep", "")
        self.start(node("opensearch", images.reference(OLD), SINGLE, more=more))
        self.seed()
        self.call("PUT", "/many", {"settings": {"number_of_replicas": 0}})
        bulk(self.client, "many", ((str(n), {}) for n in range(MANY)))
        client = OracleClient(self.client, int(os.environ.get("DROVER_SEED", "1")))
        client.work(2 * client.round)
        self.shell(*self.compose, "stop")
        write_file(self.directory / "host/broken", "")
        self.says(("upgrade", ".", "--to", NEW, "--continue", "--yes", "--accept-downtime"), 0, f"Search is up, on {NEW}")
        (self.directory / "host/broken").unlink()
        gone = [*range(100, 125), *range(1000, MANY, 997)]
        self.call("POST", "/many/_bulk", "".join(f'{{"delete":{{"_id":"{n}"}}}}\n' for n in gone).encode())
        client.work(client.round)
        with client.running():
            self.says(("rollback", ".", *ROLLBACK), 0, f"Rolled back to {OLD}", EVERY_WRITE)
        assert_exact(self, client)
        self.assertEqual(self.call("GET", "/many/_count")["count"], MANY - len(gone))
        self.assertEqual(self.call("POST", "/many/_count", {"query": {"ids": {"values": gone}}})["count"], 0)


class LongOracleTest(HealthCase):
    def upgrade_and_roll_back(self, version: str) -> None:
        under_the_oracle(self, self.spec.client, lambda: self.drover("upgrade", NAME, "--to", version, *CONFIRMED),
                         lambda: self.drover("rollback", NAME, "--tier", "3", *ROLLBACK))

    def test_from_the_snapshot(self) -> None:
        self.start(NEW, nodes=1, rules=QUICK)
        self.upgrade_and_roll_back(THREE)

    def test_on_three_secured_hosts(self) -> None:
        with exclusive():
            secured.ensure([NEW, SECURED_THREE])
        self.start(NEW, repository=secured.REPOSITORY, rules=QUICK)
        self.upgrade_and_roll_back(SECURED_THREE)


class MetadataTest(RehearsalCase):
    def dump(self) -> dict[str, Any]:
        found = {path: self.call("GET", path) for path in ("/_template", "/_ingest/pipeline")}
        for kind in ("index_template", "component_template"):
            found[kind] = {one["name"]: one for one in self.call("GET", f"/_{kind}")[f"{kind}s"]}
        metadata = self.call("GET", "/_cluster/state/metadata")["metadata"]
        found["scripts"] = metadata["stored_scripts"]
        for stream in self.call("GET", "/_data_stream")["data_streams"]:
            found[f"stream {stream['name']}"] = stream["generation"], [one["index_name"] for one in stream["indices"]]
        for name, index in self.call("GET", "/*?expand_wildcards=all&flat_settings=true").items():
            index["settings"] = {key: value for key, value in index["settings"].items() if not key.startswith(IDENTITY)}
            found[name] = index | {"state": metadata["indices"][name]["state"]}
        self.call("POST", "/_refresh?expand_wildcards=open,hidden")
        for hit in self.call("GET", "/_search?size=1000&version=true&expand_wildcards=open,hidden")["hits"]["hits"]:
            found[f"{hit['_index']}/{hit['_id']}"] = hit["_version"], hit["_source"]
        return found

    def revise(self, key: str, version: int) -> None:
        self.call("PUT", f"/records/_doc/{key}?version={version}&version_type=external_gte", {"revision": version})

    def fill_the_backup(self) -> None:
        for index in ("records", "p_1", "rebuilt", "catalog", "dropped", "types", "tuned", "to-close", "to-open"):
            self.call("PUT", f"/{index}/_doc/a", {"n": 1})
        self.call("PUT", "/records/_doc/lowered?version=50&version_type=external", {})
        self.call("PUT", "/p_1/_alias/p")
        self.call("POST", "/to-open/_close")
        self.call("PUT", "/thawed", {"settings": {"blocks.write": True, "max_result_window": 5000}})
        self.call("PUT", "/_index_template/dropped", {"index_patterns": ["dropped-*"]})
        self.call("PUT", "/_ingest/pipeline/dropped", {"processors": []})
        for name in ("dropped", "changed"):
            self.call("PUT", f"/_scripts/{name}", {"script": {"lang": "painless", "source": "1"}})

    def change_documents(self) -> None:
        self.call("PUT", "/records/_settings", {"index.gc_deletes": "0s"})
        self.call("DELETE", "/records/_doc/lowered")
        lower = ("POST", "/records/_bulk", b'{"index":{"_id":"lowered","version":2,"version_type":"external"}}\n{}\n')
        wait_until("the node to forget the deletion", lambda: not self.call(*lower)["errors"], 10)
        for key, version in (("a", 1), ("b", 7), ("c", 0)):
            self.revise(key, version)
        self.call("PUT", "/records/_settings", {"index.gc_deletes": None})
        self.call("PUT", "/types/_doc/object", {"f": {"sub": 1}})
        # A copy that passed this pipeline again would have two marks.
        self.call("PUT", "/_ingest/pipeline/mark", {"processors": [{"append": {"field": "marks", "value": ["seen"]}}]})
        self.call("PUT", "/tuned/_settings", {"index.final_pipeline": "mark", "index.refresh_interval": "7s"})
        self.call("PUT", "/piped", {"settings": {"default_pipeline": "mark", "final_pipeline": "mark"}})
        self.call("PUT", "/thawed/_settings", {"index.blocks.write": None, "index.max_result_window": None})
        self.call("POST", "/to-open/_open")
        for index in ("tuned", "piped", "thawed", "to-open", "to-close"):
            self.call("PUT", f"/{index}/_doc/b", {"n": 2})
        self.call("PUT", "/tuned/_block/write")
        self.call("POST", "/to-close/_close")

    def change_names(self) -> None:
        self.call("DELETE", "/rebuilt,dropped")
        self.call("PUT", "/places", {"settings": {"number_of_shards": 2}, "aliases": {"all-places": {"filter": {"term": {"sku": "AB-1"}}}},
                                     "mappings": {"properties": {"sku": {"type": "keyword"}, "price": {"type": "double"}}}})
        self.call("PUT", "/tickets-1", {"aliases": {"tickets": {"is_write_index": True}}})
        for index in ("p_2", "rebuilt", "catalog-v2", "places", "tickets"):
            bulk(self.client, index, [("b", {"sku": "AB-1", "price": 9.99})])
        self.call("POST", "/_aliases", {"actions": [{"add": {"index": "p_2", "alias": "p"}}, {"remove_index": {"index": "p_1"}},
                                                    {"add": {"index": "catalog-v2", "alias": "catalog"}},
                                                    {"remove_index": {"index": "catalog"}}]})
        self.call("PUT", "/_component_template/level", {"template": {"mappings": {"properties": {"level": {"type": "keyword"}}}}})
        self.call("PUT", "/_index_template/app-logs", {"index_patterns": ["app-logs"], "data_stream": {}, "composed_of": ["level"]})
        for number in range(3):
            self.call("PUT", f"/app-logs/_create/{number}", {"@timestamp": number})
            self.call("POST", "/app-logs/_rollover")
        self.call("DELETE", "/.ds-app-logs-000001")
        self.call("PUT", "/_template/legacy", {"index_patterns": ["legacy-*"], "order": 3})
        self.call("PUT", "/_scripts/changed", {"script": {"lang": "painless", "source": "2"}})
        for path in ("/_index_template", "/_ingest/pipeline", "/_scripts"):
            self.call("DELETE", f"{path}/dropped")

    def test_all_is_as_in_the_newer_cluster_and_a_revert_asks(self) -> None:
        with exclusive():
            distribution.ensure([OLD, NEW])
        self.start(node("opensearch", images.reference(OLD, distribution.REPOSITORY), SINGLE, "DISABLE_SECURITY_PLUGIN=true"))
        self.seed()
        self.fill_the_backup()
        self.says(("upgrade", ".", "--to", NEW, *CONFIRMED), 0)
        self.change_documents()
        self.change_names()
        newer = self.dump()
        self.says(("rollback", ".", *ROLLBACK), 0, EVERY_WRITE)
        self.assertEqual(self.call("GET", "/")["version"]["number"], OLD)
        older = self.dump()
        for key in newer.keys() | older.keys():
            with self.subTest(key):
                self.assertEqual(json.dumps(older.get(key), sort_keys=True), json.dumps(newer.get(key), sort_keys=True))
        self.call("POST", "/to-close/_open")
        self.assertTrue(self.call("GET", "/to-close/_doc/b")["found"])
        self.revise("a", 1)
        self.revise("c", 0)
        self.assertRaisesRegex(HttpError, "409", self.revise, "b", 3)
        self.assertEqual([self.call("POST", f"/{name}/_doc", {"@timestamp": 9})["_index"] for name in ("p", "tickets", "app-logs")],
                         ["p_2", "tickets-1", ".ds-app-logs-000004"])

        before, revert = self.snapshot(), ("rollout", "revert", ".", *ROLLBACK)
        self.says(revert, REFUSED, "--discard-writes")
        self.assertEqual(self.snapshot(), before)
        self.says((*revert, "--discard-writes"), 0)
        self.assertEqual(self.call("GET", "/")["version"]["number"], NEW)
        self.assertEqual(self.dump(), newer)


if __name__ == "__main__":
    main(THREE)
