#!/usr/bin/env python3
"""A node with the real k-NN plugin, in single-host mode. Usage: knn_test.py BIN"""

import sys
import unittest

from drover_lab import check, hosts, images, knn
from drover_lab.rest import HttpError
from drover_lab.shell import exclusive
from safeguards_test import REFUSED, SafeguardCase, node

OLD, NEW = knn.VERSIONS
UPGRADE = ("upgrade", ".", "--to", NEW, "--yes", "--accept-downtime")


def index_with(engine):
    field = {"type": "knn_vector", "dimension": 2, "method": {"name": "hnsw", "engine": engine}}
    return {"settings": {"index.knn": True, "number_of_replicas": 0}, "mappings": {"properties": {"vector": field}}}


class LongKnnTest(SafeguardCase):
    def put_template(self, engine):
        self.call("PUT", "/_index_template/embeddings", {"index_patterns": ["daily-*"], "template": index_with(engine)})

    def test_a_template_with_nmslib_blocks_the_upgrade_to_3(self):
        self.start(node("opensearch", images.reference(OLD, knn.REPOSITORY), "discovery.type=single-node", "DISABLE_SECURITY_PLUGIN=true"))
        self.seed()
        self.put_template("nmslib")
        before = self.snapshot()
        self.expect(self.drover(*UPGRADE), REFUSED, "embeddings", "nmslib")
        self.assertEqual(self.snapshot(), before)

        self.put_template("lucene")
        self.expect(self.drover(*UPGRADE), 0, "✔ Trial start")
        self.assert_cluster(NEW)
        self.assertEqual(self.call("PUT", "/daily-1/_doc/1", {"vector": [1, 2]})["result"], "created")
        with self.assertRaisesRegex(HttpError, "nmslib"):  # what the refusal prevented
            self.call("PUT", "/rejected", index_with("nmslib"))


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        knn.ensure(knn.VERSIONS)
    unittest.main()
