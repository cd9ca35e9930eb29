#!/usr/bin/env python3
"""After a rollback, the older or the newer version serves everything. Usage: whole_rollback_test.py BIN [TEST...]

`LongReleasedTest` needs the programs of release 0.2.0 in $DROVER_RELEASED_BIN.
"""

import contextlib
import json
import os
import re
import shlex
import unittest
from pathlib import Path

from changing_cluster_test import QUICK
from closed_faults_test import COPYING, FAILED, ClosedCase, closed_containers
from closed_rollback_test import CONFIRMED, EVERY_WRITE, ROLLBACK, assert_exact
from drover_lab import drover, faults, hosts
from drover_lab.oracle_client import OracleClient
from drover_lab.shell import LabError, repeating, wait_until, write_file
from drover_lab.specs import Spec
from drover_lab.three_nodes import NAME, PATIENCE, Command, place
from health_test import main
from rehearsal_test import THREE
from safeguards_test import HOME, PROBLEMS, REFUSED
from single_host_test import BIN, HOST, NEW, OLD, PAUSED

OLDEST = "2.17.1"
# Before 3.3, no version accepts it.
NEWER_MAPPINGS = {"dynamic": "false_allow_templates"}


class WholeCase(ClosedCase):
    def start_cluster(self, nodes: int, version: str = NEW, **options) -> None:
        self.start(version, nodes=nodes, rules=QUICK, **options)
        self.call, self.node = self.spec.client.call, self.spec.members[0]
        self.hosts = [member.host for member in self.spec.members]
        self.client = OracleClient(self.spec.client, int(os.environ.get("DROVER_SEED", "1")))
        self.client.work(self.client.round)

    def upgrade_to(self, version: str, *options: str) -> None:
        self.drover("upgrade", NAME, "--to", version, *CONFIRMED, *options)
        self.client.work(self.client.round)

    def await_output(self, command: Command, text: str) -> None:
        wait_until(text, lambda: text in command.text() or command.process.poll() is not None, PATIENCE, every=0.05)
        self.assertIn(text, command.text())

    def assert_version(self, version: str) -> None:
        self.assertEqual({self.own_version(member) for member in self.spec.members}, {version})

    def assert_reverted(self, ending: str, version: str = THREE) -> None:
        self.assertIn(f"Not rolled back: {version} serves again, with every write", ending)
        self.assert_version(version)
        assert_exact(self, self.client)
        status = self.drover("status", NAME)
        self.assertNotRegex(status, "retained data|closed to clients|skip")

    def killing_temporary_nodes(self) -> contextlib.AbstractContextManager:
        """Drover starts one again that has ended, so each start is killed too."""
        def kill() -> None:
            for host in self.hosts:
                with contextlib.suppress(LabError):
                    for container in hosts.docker(host, "ps", "-q", "--filter", "name=drover-rehearsal-").split():
                        hosts.docker(host, "kill", container)
        return repeating(kill, every=0.3)

    def reject_a_definition(self, nodes: int, *options: str) -> str:
        """Returns the command that the ending offers."""
        self.start_cluster(nodes)
        self.append("rebuilt", 5)
        self.upgrade_to(THREE)
        self.call("DELETE", "/rebuilt")
        self.call("PUT", "/rebuilt", {"mappings": NEWER_MAPPINGS})
        self.append("rebuilt", 7)
        with self.client.running():
            command = self.roll_back(*options)
            ending = self.finish(command, FAILED)
        self.assertRegex(ending, r"cannot be kept: rebuilt: .*\(7 documents\)")
        self.assert_reverted(ending)
        self.assertEqual(self.count("rebuilt"), 7)
        return re.search(r"drover (.*--accept-loss.*)", command.text())[1]

    def kill_the_temporary_nodes_and_the_controller(self, nodes: int) -> None:
        self.start_cluster(nodes)
        self.upgrade_to(THREE)
        self.append("backlog", 100_000)
        with self.client.running():
            command = self.roll_back()
            wait_until("a part of the copy", lambda: re.search(r"writes: [1-9]\d* of", self.drover_quietly("rollout", "show", NAME)),
                       PATIENCE, every=0.1)
            with self.killing_temporary_nodes():
                self.await_output(command, "Reverting it")
            wait_until("a stop by the revert", lambda: "Stopped" in command.text().split("Reverting it")[1], PATIENCE, every=0.05)
            drover.end_controller(0)
            command.process.kill()
            drover.start_controller()
            drover.await_connected(self.hosts)
            ending = self.drover("rollout", "watch", NAME, status=FAILED)
        self.assertRegex(ending, r"cannot be kept: .*\d{5} (documents|operations)")
        self.assert_reverted(ending)
        self.assertEqual(self.count("backlog"), 100_000)

    @staticmethod
    def drover_quietly(*arguments: str) -> str:
        return " ".join(drover.cli(*arguments, check=False).stdout.split())


class RejectedTest(WholeCase):
    def test_one_node_from_the_volume_backup(self) -> None:
        offered = self.reject_a_definition(1)
        with self.client.running():
            self.assertIn("not kept: rebuilt:", self.drover(*shlex.split(offered), "--yes", status=PROBLEMS))
        self.assert_version(NEW)
        assert_exact(self, self.client)
        self.assertEqual(self.count("rebuilt"), 5)


class LongFailureTest(WholeCase):
    def test_a_rejected_definition_on_three_hosts(self) -> None:
        self.assertIn("--tier 3", self.reject_a_definition(3, "--tier", "3"))

    def test_kills_on_one_node(self) -> None:
        self.kill_the_temporary_nodes_and_the_controller(1)

    def test_kills_on_three_hosts(self) -> None:
        self.kill_the_temporary_nodes_and_the_controller(3)


class LongOneNodeTest(WholeCase):
    def test_the_newest_of_many_appended_documents_can_be_updated_at_once(self) -> None:
        appended = 400_000
        self.start_one()
        self.upgrade()
        self.append("catalog", appended)
        command = self.roll_back_until_closed()

        def update(key: int) -> bool:
            try:
                answer = self.call("POST", f"/catalog/_update/{key}", {"doc": {"price": 2}, "doc_as_upsert": True})
            except LabError:
                return False
            self.assertEqual(answer["result"], "updated", key)
            return True
        newest = range(appended - 1, appended - 501, -1)
        for key in newest:
            wait_until("the opened node", lambda key=key: update(key), PATIENCE, every=0.02)
        self.assertIn(EVERY_WRITE, self.finish(command, 0))
        self.assertEqual(self.count("catalog"), appended)
        found = self.call("POST", "/catalog/_mget", {"ids": [str(key) for key in newest]})["docs"]
        self.assertEqual([one["_source"] for one in found], [{"n": key, "price": 2} for key in newest])

    def test_hooks_and_transient_settings(self) -> None:
        """The hook waits for the port, and only the transient limit leaves room for the new indexes."""
        def with_hook_and_limit(spec: Spec) -> None:
            file = spec.folder(HOST) / "docker-compose.yml"
            hook = [{"command": ["bash", "-c", "until (exec 3<>/dev/tcp/127.0.0.1/9200) 2>/dev/null; do sleep 1; done; touch /tmp/hook"]}]
            restart = "    restart: unless-stopped\n"
            text = file.read_text().replace(restart, f"{restart}    post_start: {json.dumps(hook)}\n")
            write_file(file, text.replace("      - path.repo=/snap\n", "      - path.repo=/snap\n      - cluster.max_shards_per_node=6\n"))

        self.start_one(prepare=with_hook_and_limit)
        self.call("PUT", "/_cluster/settings", {"transient": {"cluster.max_shards_per_node": 100}})
        self.upgrade()
        for number in range(5):
            self.append(f"later-{number}", 2)
        self.assertIn(EVERY_WRITE, self.finish(self.roll_back(), 0))
        self.assertEqual(self.count("later-*"), 10)
        hosts.docker(HOST, "exec", place(self.node)[1], "test", "-e", "/tmp/hook")
        self.assertEqual(self.call("GET", "/_cluster/settings?flat_settings")["transient"], {"cluster.max_shards_per_node": "100"})

    def test_a_known_loss_and_the_owners_revert(self) -> None:
        self.start_cluster(1, OLD)
        self.upgrade_to(NEW)
        self.call("PUT", "/sourceless", {"mappings": {"_source": {"enabled": False}}})
        self.append("sourceless", 3)
        self.append("backlog", 100_000)
        self.call("POST", "/_refresh")
        self.assertRegex(self.finish(self.roll_back(), REFUSED), r"sourceless: .*\(3 documents\).*--accept-loss")
        with self.client.running():
            self.await_output(self.roll_back("--accept-loss"), COPYING)
            self.assertIn("Reverted the rollback", self.drover("rollout", "revert", NAME, *ROLLBACK))
        self.assert_version(NEW)
        assert_exact(self, self.client)
        self.assertEqual((self.count("backlog"), self.count("sourceless")), (100_000, 3))


class LongThreeHostsTest(WholeCase):
    def test_back_twice(self) -> None:
        self.start_cluster(3, OLDEST)
        self.upgrade_to(OLD, "--strategy", "full")
        first = json.loads(drover.cli("rollout", "show", NAME, "-o", "json").stdout)["id"]
        self.upgrade_to(NEW, "--strategy", "full")
        with self.client.running():
            self.assertIn(EVERY_WRITE, self.finish(self.roll_back("--tier", "3"), 0))
            self.assertIn(EVERY_WRITE, self.drover("rollout", "rollback", first, *ROLLBACK))
        self.assert_version(OLDEST)
        assert_exact(self, self.client)

    def test_a_damaged_node_and_writes_that_need_a_replica(self) -> None:
        self.start_cluster(3, OLD)
        self.call("PUT", "/orders", {"settings": {"number_of_replicas": 2, "write.wait_for_active_shards": "2"}})
        self.append("orders", 10)
        self.upgrade_to(NEW, "--strategy", "full")
        self.append("orders", 20)
        damaged = self.spec.members[-1]
        [data] = [mount["Source"] for mount in faults.inspect(*place(damaged))["Mounts"] if mount["Destination"] == f"{HOME}/data"]
        hosts.compose(damaged.host, NAME, "stop")
        [commit] = Path(data).glob("nodes/0/_state/segments_*")
        commit.unlink()
        commit.touch()
        self.client.work(self.client.round)
        with self.client.running():
            self.assertIn(EVERY_WRITE, self.finish(self.roll_back(), 0))
        self.assert_version(OLD)
        assert_exact(self, self.client)
        self.assertEqual(self.count("orders"), 20)


@unittest.skipUnless(os.environ.get("DROVER_RELEASED_BIN"), "$DROVER_RELEASED_BIN is not set")
class LongReleasedTest(WholeCase):
    def use_programs(self, directory: str) -> None:
        drover.end_controller(10)
        drover.end_agent(HOST, 10)
        drover.choose_programs(directory)
        drover.start_controller()
        drover.start_agent(HOST)
        drover.await_connected([HOST])

    def roll_back_with_the_release(self, appended: int, output: str) -> Command:
        self.start_one()
        self.use_programs(os.environ["DROVER_RELEASED_BIN"])
        self.upgrade()
        self.append("logs", appended)
        command = self.roll_back()
        self.await_output(command, output)
        return command

    def update_and_continue(self, appended: int) -> None:
        self.use_programs(BIN)
        self.assertIn(EVERY_WRITE, self.finish(self.roll_back("--continue"), 0))
        self.assert_open()
        self.assertEqual(self.count("logs"), appended)

    def test_paused_while_closed(self) -> None:
        command = self.roll_back_with_the_release(100_000, COPYING)
        [closed] = closed_containers()
        hosts.docker(HOST, "stop", closed)
        self.assertIn("during the copy of the writes", self.finish(command, PAUSED))
        self.update_and_continue(100_000)

    def test_paused_while_filling_an_index(self) -> None:
        command = self.roll_back_with_the_release(600_000, "while search is up")

        # Otherwise the copy could end before the pause takes effect.
        def freezes_the_copy() -> bool:
            nodes = hosts.docker(HOST, "ps", "-q", "--filter", "name=drover-rehearsal-").split()
            return bool(nodes and hosts.docker(HOST, "pause", *nodes))
        wait_until("the temporary node", freezes_the_copy, PATIENCE)
        self.drover("rollout", "pause", NAME)
        self.assertIn("is paused", self.finish(command, None))
        self.assertEqual(closed_containers(), [])
        self.update_and_continue(600_000)


if __name__ == "__main__":
    main(OLDEST, THREE)
