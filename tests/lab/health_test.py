#!/usr/bin/env python3
"""A bad release stops at the first of three nodes, and every command says why. Usage: health_test.py BIN [TEST...]"""

import json
import sys
import time
import unittest

from drover_lab import check, clusters, drover, faults, hosts, images, load, secured, three_nodes
from drover_lab.rest import Cluster
from drover_lab.shell import LabError, exclusive, wait_until
from drover_lab.three_nodes import HOSTS, NAME, event_times, place
from single_host_test import BIN, NEW, OLD, PAUSED

UPGRADE = ("upgrade", NAME, "--to", NEW, "--yes")
ONE_DOWN = "up on 2 of 3 nodes"
SERVING = ("serving", "")
DEFAULT_WATCH = 60
# For faults that only the time limit reveals. It limits the trial too.
SHORT_JOIN = "join_timeout: 60s"
LAST_SETTING = "      - path.repo=/snap\n"


def health_of_members(status):
    """From `drover status -o json`, by host: (verdict, cause), and the text."""
    [cluster] = json.loads(status)["clusters"]["clusters"]
    found = {member["member"]["host"]: member["health"] for member in cluster["members"]}
    return {host: ((health["verdict"], health["cause"]), health["text"]) for host, health in found.items()}


class HealthCase(unittest.TestCase):
    maxDiff = None

    def start(self, version=OLD, **options):
        self.spec = self.enterContext(three_nodes.running(BIN, version, **options))
        self.note_starts()

    def note_starts(self):
        self.began, self.starts = time.time(), {member: self.state(member)["StartedAt"] for member in self.spec.members}

    def state(self, member):
        return faults.inspect(*place(member)).get("State", {})

    def touched(self):
        states = {member: self.state(member) for member in self.spec.members}
        return [member for member, state in states.items() if not state.get("Running") or state["StartedAt"] != self.starts[member]]

    def only_touched(self):
        touched = self.touched()
        self.assertEqual(len(touched), 1, touched)
        return touched[0]

    def begin(self, *arguments):
        return self.enterContext(three_nodes.command(*arguments))

    def finish(self, command, status):
        """Its output, on one line. A status of None accepts any."""
        code, output = command.end()
        print(f"\n$ drover {' '.join(command.process.args[3:])}\n{output}", file=sys.stderr)
        if status is not None:
            self.assertEqual(code, status)
        return " ".join(output.split())

    def drover(self, *arguments, status=0):
        return self.finish(self.begin(*arguments), status)

    def upgrade_to_faulty(self, fault):
        return self.begin(*UPGRADE, "--leave-failed", "--image", faults.image(fault, NEW, self.spec.repository))

    def health(self):
        return health_of_members(drover.cli("status", NAME, "-o", "json", check=False).stdout)

    def own_version(self, member):
        return Cluster([member.endpoint], self.spec.access).call("GET", "/", timeout=10)["version"]["number"]

    def assert_agreement(self, ending, verdict, root_cause):
        """One node was touched. The ending, `status` and `repair` give its root cause, a regular expression."""
        node = self.only_touched()
        status, repair = self.drover("status", NAME, status=None), self.drover("repair", NAME, "--plan")
        self.assertRegex(ending, f"{ONE_DOWN}.*({root_cause})")
        self.assertRegex(status, f"{ONE_DOWN if verdict[0] == 'failed' else 'has crashed'}.*({root_cause})")
        self.assertRegex(repair, root_cause)
        for output in (ending, status, repair):
            self.assertIn(node.name, output)
            self.assertNotRegex(output, "is DOWN|nothing needs attention|nothing to repair|inconclusive")
        health = self.health()
        self.assertEqual({host: found for host, (found, _) in health.items()}, dict.fromkeys(HOSTS, SERVING) | {node.host: verdict})
        self.assertRegex(health[node.host][1], root_cause)
        self.assertEqual(self.touched(), [node])

    def assert_all_run(self, version):
        self.assertEqual([self.own_version(member) for member in self.spec.members], [version] * 3)
        self.assertEqual(self.spec.client.call("GET", "/seed-01/_count")["count"], 300)
        self.assertIn("nothing needs attention", self.drover("status", NAME))

    def assert_all_serve(self, version):
        self.assert_all_run(version)
        self.assertEqual([verdict for verdict, _ in self.health().values()], [SERVING] * 3)


class HangTest(HealthCase):
    def test_hangs(self):
        self.start()
        ending = self.finish(self.upgrade_to_faulty("startup-exception"), PAUSED)
        self.assertEqual(self.state(self.only_touched())["ExitCode"], 143, "it ran until Drover stopped it")
        self.assertLess(time.time() - faults.fatal_error_time(*place(self.only_touched())), 60)
        self.assert_agreement(ending, ("failed", "hangs"), "Failed to bind|Cannot assign requested address")


class LongTest(HealthCase):
    def test_exits(self):
        """The node logs several more lines after its error."""
        self.start(prepare=three_nodes.without_restarts)
        ending = self.finish(self.upgrade_to_faulty("bootstrap-check"), PAUSED)
        self.assertEqual(self.state(self.only_touched())["ExitCode"], 78)
        self.assert_agreement(ending, ("failed", "exited"), r"max file descriptors \[4096\]")
        self.assertIn("has exited with code 78", ending)
        self.assertNotRegex(ending, "has restarted|has crashed|restart loop")

    def test_restart_loop(self):
        self.start()
        ending = self.finish(self.upgrade_to_faulty("jvm-option"), PAUSED)
        self.assertGreater(faults.inspect(*place(self.only_touched()))["RestartCount"], 0)
        self.assert_agreement(ending, ("failed", "restart_loop"), "Unrecognized VM option")

    def test_crashes_later(self):
        self.start()
        upgrade = self.upgrade_to_faulty("crash-on-request")
        node = three_nodes.await_first_upgraded(self.spec, NEW, upgrade)
        faults.crash(*place(node), hold=True)
        ending = self.finish(upgrade, PAUSED)
        faults.release(*place(node))
        clusters.wait_complete(self.spec, 180, wanted="yellow")
        wait_until("its start", lambda: faults.log(*place(node)).count("] started") == 2, 60, every=0.5)
        self.assert_agreement(ending, ("impaired", "crashed"), faults.CRASH)

    def test_killed_for_memory(self):
        self.start(prepare=three_nodes.with_memory_limit)
        ending = self.finish(self.upgrade_to_faulty("large-heap"), PAUSED)
        self.assertTrue(self.state(self.only_touched())["OOMKilled"])
        self.assert_agreement(ending, ("failed", "out_of_memory"), "memory")

    def test_full_disk(self):
        self.start(prepare=three_nodes.with_small_disks)
        ending = self.finish(self.upgrade_to_faulty("fills-disk"), PAUSED)
        self.assertIn("No space left on device", faults.log(*place(self.only_touched())))
        self.assert_agreement(ending, ("failed", "disk_full"), "No space left on device")

    def test_cannot_join(self):
        """The node at the first endpoint answers without a cluster manager, while the others serve."""
        self.start(rules=SHORT_JOIN)
        first = self.spec.members[0]
        three_nodes.edit(self.spec, LAST_SETTING, LAST_SETTING + "      - transport.bind_host=127.0.0.1\n")
        ending = self.drover("restart", NAME, "--members", first.name, "--leave-failed", "--yes", status=PAUSED)
        self.assertEqual(self.own_version(first), OLD)
        self.assertEqual(self.spec.client.without(first.endpoint).call("GET", "/_cluster/health")["number_of_nodes"], 2)
        self.assert_agreement(ending, ("failed", "not_joined"), "not join")

    def test_unreachable(self):
        self.start(rules=SHORT_JOIN)
        mistake = "      - http.bind_host=127.0.0.1\n"
        three_nodes.edit(self.spec, LAST_SETTING, LAST_SETTING + mistake)
        ending = self.drover("restart", NAME, "--leave-failed", "--yes", status=PAUSED)
        self.assertRaises(LabError, self.own_version, self.only_touched())
        self.assertEqual(self.spec.client.call("GET", "/_cluster/health")["number_of_nodes"], 3)
        self.assert_agreement(ending, ("failed", "unreachable"), "not answer")

        three_nodes.edit(self.spec, mistake, "")
        self.drover("rollout", "resume", NAME, "--watch")
        self.assertEqual(self.touched(), self.spec.members)
        self.assert_all_serve(OLD)

    def test_owner_restarts_the_watched_node(self):
        self.start()
        upgrade = self.begin(*UPGRADE, "--min-healthy-time", "20s")
        node = three_nodes.await_first_upgraded(self.spec, NEW, upgrade)
        hosts.docker(node.host, "restart", place(node)[1])
        self.assertEqual(self.touched(), [node])
        self.finish(upgrade, 0)
        self.assert_all_serve(NEW)

    def test_secured_under_load(self):
        """With the default rules: a good release, and then one that crashes 30 s after each start."""
        good = "2.19.3"
        with exclusive():
            secured.ensure([OLD, good, NEW])
        self.start(repository=secured.REPOSITORY)
        load.start(NAME, 10, None)
        self.drover("upgrade", NAME, "--to", good, "--yes")
        counts = load.stop(NAME)
        self.assertEqual((counts["failed_after_retries"], counts["lost"]), (0, 0), counts)
        starts, stops = (sorted(at for member in self.spec.members for at in event_times(member, action, self.began))
                         for action in ("start", "die"))
        self.assertGreater(stops[1] - starts[0], DEFAULT_WATCH)
        self.assert_all_serve(good)

        self.note_starts()
        load.start(NAME, 10, None)
        upgrade = self.upgrade_to_faulty("crash-in-service")
        node = three_nodes.await_first_upgraded(self.spec, NEW, upgrade)
        self.assertRegex(self.finish(upgrade, PAUSED), f"{ONE_DOWN}.*{faults.CRASH}")
        self.assertEqual(load.stop(NAME)["lost"], 0)
        self.assertEqual(self.touched(), [node])


def main(*more_versions):
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW, *more_versions])
    unittest.main(warnings="ignore")  # controller and agents outlive their Popen objects


if __name__ == "__main__":
    main()
