#!/usr/bin/env python3
"""Every rollback ends by itself while a log shipper writes, and loses nothing. Usage: writing_clients_test.py BIN [TEST...]"""

import collections
import re
import sys
import time
import unittest

from changing_cluster_test import NO_TRIAL, QUICK, SECURED_OLD, add_admin_certificate
from drover_lab import check, hosts, images, secured
from drover_lab.shell import exclusive
from drover_lab.shipper import Shipper
from drover_lab.three_nodes import NAME
from health_test import HealthCase
from single_host_test import NEW, OLD, PAUSED

THREE = "3.8.0"
# The shipper's writes in the five seconds between the last count and the stop.
COUNTED_LATE = 80
# OpenSearch's answer to a write that reaches a node with data before its cluster has formed (docs/reference/limitations.md).
ALIAS_BEFORE_ELECTION = ("alias", 400, "invalid_index_name_exception")


class ShipperCase(HealthCase):
    def upgrade(self, version, *options, status=0):
        return self.finish(self.begin("upgrade", NAME, "--to", version, "--yes", *NO_TRIAL, *options), status)

    def go_back(self, shipper, version, *command, may_drop=()):
        """Returns its ending, and how many acknowledged documents it has lost."""
        shipper.await_progress()
        before, began = set(shipper.missing()), time.time()
        ending = " ".join(self.drover(*command, "--yes").split())
        shipper.await_progress()
        lost = {one: at for one, at in shipper.missing().items() if one not in before}
        dropped = collections.Counter(answer for at, answer in shipper.dropped if at >= began)
        print(f"{' '.join(command)}: {time.time() - began:.0f} s, {len(lost)} lost, dropped: {dropped}\n{ending}", file=sys.stderr)
        self.assertEqual([self.own_version(member) for member in self.spec.members], [version] * 3)
        self.assertEqual(self.spec.client.call("GET", "/_cluster/settings")["transient"], {})
        self.assertLessEqual(dropped, collections.Counter(may_drop))
        return ending, len(lost)

    def assert_counted(self, ending, lost):
        counted = re.search(r"(?:documents|operations) that were not restored[^:]*: (?:about )?(\d+)", ending)
        self.assertTrue(counted, ending)
        self.assertLessEqual(abs(int(counted[1]) - lost), COUNTED_LATE, ending)

    def roll_back_from_the_snapshot(self, shipper, version):
        shipper.day += 1
        self.assertEqual(self.go_back(shipper, version, "rollback", NAME, "--tier", "3", *NO_TRIAL, may_drop=[ALIAS_BEFORE_ELECTION])[1], 0)
        mappings = self.spec.client.call("GET", f"/{shipper.targets()['daily']}/_mapping")
        self.assertEqual([one["mappings"]["properties"]["kind"] for one in mappings.values()], [{"type": "keyword"}])


class SnapshotTest(ShipperCase):
    def test_from_the_snapshot(self):
        self.start(rules=QUICK)
        with Shipper(self.spec.client).running() as shipper:
            self.upgrade(NEW, "--strategy", "full", "--accept-downtime")
            self.roll_back_from_the_snapshot(shipper, OLD)


class LongTest(ShipperCase):
    def test_each_method_with_security(self):
        with exclusive():
            secured.ensure([SECURED_OLD, NEW])
        self.start(repository=secured.REPOSITORY, version=SECURED_OLD, rules=f"{QUICK}, pause_after: [first]")
        add_admin_certificate(self)
        with Shipper(self.spec.client).running() as shipper:
            self.upgrade(NEW, status=PAUSED)
            self.assertEqual(self.go_back(shipper, SECURED_OLD, "rollback", NAME, "--tier", "1", *NO_TRIAL)[1], 0)
            self.upgrade(NEW, "--strategy", "full", "--accept-downtime")
            shipper.day += 1
            rollback, revert = ("rollback", NAME, "--tier", "2", *NO_TRIAL), ("rollout", "revert", NAME, "--discard-writes")
            self.assertEqual(self.go_back(shipper, SECURED_OLD, *rollback, may_drop=[ALIAS_BEFORE_ELECTION])[1], 0)
            self.assert_counted(*self.go_back(shipper, NEW, *revert, may_drop=[ALIAS_BEFORE_ELECTION]))
            self.roll_back_from_the_snapshot(shipper, SECURED_OLD)

    def test_at_the_pause_of_a_major_upgrade(self):
        with exclusive():
            images.ensure([THREE])
        self.start(version=NEW, rules=QUICK)
        with Shipper(self.spec.client).running() as shipper:
            self.assertRegex(self.upgrade(THREE, status=PAUSED), "(?s)it needs the volume backups.*from replicas, and loses nothing")
            self.assertEqual(sorted(self.own_version(member) for member in self.spec.members), [NEW, NEW, THREE])
            self.assertEqual(self.go_back(shipper, NEW, "rollback", NAME, *NO_TRIAL)[1], 0)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
