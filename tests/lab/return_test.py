#!/usr/bin/env python3
"""A node that fails in a rolling upgrade or restart serves again without a person. Usage: return_test.py BIN [TEST...]"""

import json

from drover_lab import clusters, drover, faults, images, load, settings, three_nodes
from drover_lab.shell import wait_until, write_file
from drover_lab.three_nodes import HOSTS, NAME, place
from health_test import LAST_SETTING, UPGRADE, HealthCase, main
from single_host_test import NEW, OLD, PAUSED

RULES = "join_timeout: 60s, min_healthy_time: 0s"
RESUME = ("rollout", "resume", NAME, "--watch")


class ReturnCase(HealthCase):
    def set_fault(self, nodes, fault):
        for node in nodes:
            write_file(settings.SNAPSHOTS / NAME / f"fault-{node.name}", fault)

    def upgrade(self):
        return self.begin(*UPGRADE, "--image", faults.image("per-node", NEW))

    def failed_node(self):
        rollout = json.loads(drover.cli("rollout", "show", NAME, "-o", "json", check=False).stdout)
        [host] = [one["member"]["host"] for one in rollout["members"] if one.get("failure")]
        return next(node for node in self.spec.members if node.host == host)

    def elected(self):
        name = self.spec.client.call("GET", "/_cat/cluster_manager?format=json")[0]["node"]
        return next(node for node in self.spec.members if node.name == name)

    def assert_three_serve(self, upgraded=0):
        self.assertEqual(sorted(map(self.own_version, self.spec.members)), [OLD] * (3 - upgraded) + [NEW] * upgraded)
        self.assertEqual(self.spec.client.call("GET", "/_cluster/health")["number_of_nodes"], 3)
        self.assertEqual(self.spec.client.call("GET", "/_cluster/settings")["persistent"], {})

    def assert_completes(self, version):
        self.drover(*RESUME)
        counts = load.stop(NAME)
        self.assertEqual((counts["failed_after_retries"], counts["lost"]), (0, 0), counts)
        self.assert_all_serve(version)


class FirstNodeTest(ReturnCase):
    def test_returns_and_a_rollback_ends_the_upgrade(self):
        self.start(rules=RULES)
        self.set_fault(self.spec.members, "bootstrap-check")
        self.assertIn("no write was lost", self.finish(self.upgrade(), PAUSED))
        self.assert_three_serve()
        self.assertNotIn(NEW, (self.spec.folder(self.only_touched().host) / "docker-compose.yml").read_text())
        self.note_starts()
        self.drover("rollback", NAME, "--yes")
        self.assertEqual(self.touched(), [])


class LongTest(ReturnCase):
    def test_each_node_in_turn(self):
        self.start(rules=RULES)
        load.start(NAME, 10, None)
        left = list(self.spec.members)
        for upgraded, fault in enumerate(("bootstrap-check", "startup-exception", "wrong-port")):
            self.set_fault(left, fault)
            ending = self.finish(self.begin(*RESUME) if upgraded else self.upgrade(), PAUSED)
            node = self.failed_node()
            self.assertIn(f"has returned {node.name} to {OLD}", ending)
            self.assert_three_serve(upgraded)
            left.remove(node)
            self.set_fault([node], "")
        self.assert_completes(NEW)
        self.assertNotRegex(self.drover("leftovers", NAME), r"-return-\d+ ")

    def test_a_fixed_build_replaces_one_that_has_joined(self):
        self.start(rules=RULES)
        load.start(NAME, 10, None)
        self.set_fault(self.spec.members, "crash-on-request")
        upgrade = self.begin(*UPGRADE, "--image", faults.image("per-node", NEW), "--min-healthy-time", "10m")
        node = three_nodes.await_first_upgraded(self.spec, NEW, upgrade)
        faults.crash(*place(node), hold=True)
        self.finish(upgrade, PAUSED)
        faults.release(*place(node))
        self.assertIn("takes a fixed image", self.drover("rollout", "abort", NAME, "--watch", status=None))
        clusters.wait_complete(self.spec, 180, wanted="yellow")
        fixed = images.reference(NEW)
        self.assertIn(f"Trial start of {node.name}", self.drover(*UPGRADE, "--image", fixed, "--continue"))
        counts = load.stop(NAME)
        self.assertEqual((counts["failed_after_retries"], counts["lost"]), (0, 0), counts)
        self.assertEqual([faults.inspect(*place(one))["Config"]["Image"] for one in self.spec.members], [fixed] * 3)
        self.assert_all_serve(NEW)

    def test_a_newer_index_keeps_the_last_node_out(self):
        self.start(rules=RULES)
        load.start(NAME, 10, None)
        last = self.elected()
        self.set_fault([last], "wrong-port")
        upgrade = self.upgrade()
        wait_until("the last node", lambda: NEW in faults.inspect(*place(last)).get("Config", {}).get("Image", ""), 400, every=0.5)
        self.spec.client.without(last.endpoint).call("PUT", "/today")
        self.assertIn("the index today was created by a newer", self.finish(upgrade, PAUSED))
        self.set_fault([last], "")
        self.assert_completes(NEW)

    def test_a_node_that_joined_unseen_keeps_its_data(self):
        self.start(rules=RULES)
        self.set_fault(self.spec.members, "crash-on-request")
        self.upgrade()

        def started():
            return [node for node in self.touched() if self.state(node).get("Running")]

        wait_until("the first start", started, 300, every=0.1)
        drover.end_controller(0)
        [node] = started()
        self.spec.client.without(node.endpoint).call("GET", "/_cluster/health?wait_for_nodes=3&timeout=90s", timeout=100)
        faults.crash(*place(node), hold=True)
        drover.start_controller()
        self.assertIn("has joined since its backup", self.drover("rollout", "watch", NAME, "-v", status=PAUSED))
        self.assertIn(NEW, faults.inspect(*place(node))["Config"]["Image"])

    def test_a_restart_with_a_bad_setting(self):
        self.start(rules=RULES)
        load.start(NAME, 10, None)
        mistake = "      - http.bind_host=127.0.0.1\n"
        three_nodes.edit(self.spec, LAST_SETTING, LAST_SETTING + mistake)
        for command in (("restart", NAME, "--yes"), RESUME, RESUME):
            self.assertIn("has put back the previous container", self.drover(*command, status=PAUSED))
            self.assert_three_serve()
            file = self.spec.folder(self.failed_node().host) / "docker-compose.yml"
            self.assertIn(mistake, file.read_text())
            write_file(file, file.read_text().replace(mistake, "      - node.attr.fixed=yes\n"))
        self.assert_completes(OLD)
        for node in self.spec.members:
            self.assertIn("node.attr.fixed=yes", faults.inspect(*place(node))["Config"]["Env"])

    def test_an_edited_file_is_named(self):
        def with_mounted_file(spec):
            three_nodes.edit(spec, "      - data:", "      - ./opensearch.yml:/usr/share/opensearch/config/opensearch.yml\n      - data:")
            for host in HOSTS:
                write_file(spec.folder(host) / "opensearch.yml", "network.host: 0.0.0.0\n")

        self.start(rules=RULES, prepare=with_mounted_file)
        load.start(NAME, 10, None)
        node = self.spec.members[2]
        file = self.spec.folder(node.host) / "opensearch.yml"
        good = file.read_text()
        file.write_text(good + "transport.bind_host: 10.77.0.250\n")
        ending = self.drover("restart", NAME, "--members", node.name, "--waive", "T1", "--reason", "test", "--yes", status=PAUSED)
        self.assertRegex(ending, f"up on 2 of 3 nodes.*cannot undo your edits of {file}")
        file.write_text(good)
        self.assert_completes(OLD)


if __name__ == "__main__":
    main()
