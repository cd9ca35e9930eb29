#!/usr/bin/env python3
"""A wait for shards that cannot end, ends at once with its cause. Usage: shard_waits_test.py BIN [TEST...]"""

import time

from drover_lab import faults, three_nodes
from drover_lab.shell import write_file
from drover_lab.three_nodes import HOSTS, NAME
from health_test import UPGRADE, HealthCase, main
from single_host_test import NEW, OLD, PAUSED

REFUSED = 2
RULES = "min_healthy_time: 0s"
DELAY = "index.unassigned.node_left.delayed_timeout"


class LongTest(HealthCase):
    def start_with_stop_words(self, replicas):
        self.start(rules=RULES, prepare=three_nodes.with_stop_words)
        three_nodes.create_index_with_stop_words(self.spec, replicas)

    def assert_pauses_until_the_file_is_back(self, copy, *options):
        ending = self.drover(*UPGRADE, "--image", faults.image("deletes-stop-words", NEW), *options, status=PAUSED)
        self.assertRegex(ending, f"cannot open {copy} of shard . of products: .*stopwords_path")
        for host in HOSTS:
            file = three_nodes.stop_words(self.spec, host)
            write_file(file, "the\n")
            file.parent.chmod(0o755)  # no further node can delete it
        self.drover("rollout", "resume", NAME, "--watch")
        self.assert_all_run(NEW)

    def test_missing_file(self):
        self.start_with_stop_words(replicas=1)
        node = self.spec.members[1]
        three_nodes.stop_words(self.spec, node.host).unlink()
        self.assertIn(f"analysis/stop.txt of index products does not load on {node.name}", self.drover(*UPGRADE, status=REFUSED))
        self.assertEqual(self.touched(), [])

    def test_failed_primary(self):
        self.start_with_stop_words(replicas=0)
        self.assert_pauses_until_the_file_is_back("the primary", "--strategy", "full", "--accept-downtime")

    def test_failed_replicas(self):
        self.start_with_stop_words(replicas=2)
        self.assert_pauses_until_the_file_is_back("a replica")

    def test_rollback_ignores_the_delay(self):
        self.start(rules=RULES + ", pause_after: [first]")
        self.spec.client.call("PUT", "/seed-01/_settings", {DELAY: "30m"})
        self.spec.client.call("PUT", "/default-delay?wait_for_active_shards=all", {"settings": {"number_of_shards": 3}})
        self.drover(*UPGRADE, status=None)
        node = self.only_touched()
        versions = "/_cluster/state/metadata?filter_path=metadata.indices.*.settings_version"
        before, began = self.spec.client.call("GET", versions), time.time()
        self.assertIn("from the other nodes' replicas", self.drover("rollback", NAME, "--yes"))
        self.assertLess(time.time() - three_nodes.event_times(node, "start", began)[-1], 50)
        self.assertEqual(self.spec.client.call("GET", "/_cluster/health")["status"], "green")
        self.assertEqual(self.spec.client.call("GET", versions), before)
        self.assertIn(f"is held back on {OLD}", self.drover("status", NAME, status=None))
        self.drover("dismiss", "cluster", NAME, "patch")
        self.assert_all_run(OLD)


if __name__ == "__main__":
    main()
