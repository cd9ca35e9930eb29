#!/usr/bin/env python3
"""Search comes back, whatever happens while a rollback has closed the cluster. Usage: closed_faults_test.py BIN [TEST...]"""

import base64
import contextlib
import random
import shutil
import subprocess
from pathlib import Path
from typing import Any

from changing_cluster_test import NO_TRIAL, QUICK
from closed_rollback_test import CONFIRMED, EVERY_WRITE, ROLLBACK, assert_exact
from drover_lab import drover, faults, hosts, images, registry
from drover_lab.base_image import RECIPE
from drover_lab.oracle_client import OracleClient
from drover_lab.shell import LabError, run, wait_until, write_file
from drover_lab.specs import Spec
from drover_lab.three_nodes import NAME, PATIENCE, Command, place
from health_test import HealthCase, main
from rehearsal_test import RehearsalCase, bulk
from repair_test import SINGLE
from safeguards_test import HOME, PROBLEMS, node
from single_host_test import HOST, NEW, OLD, PAUSED

LABEL = "drover.closed"
COPYING = "Copying the writes"
BATCH = 10_000
FAILED = 4


def closed_containers() -> list[str]:
    return hosts.docker(HOST, "ps", "-q", "--filter", f"label={LABEL}").split()


class ClosedCase(HealthCase):
    """One node, with a controller and an agent that nothing restarts."""

    def start_one(self, **options: Any) -> None:
        self.start(nodes=1, rules=QUICK, **options)
        self.call, [self.node] = self.spec.client.call, self.spec.members

    def upgrade(self) -> None:
        self.drover("upgrade", NAME, "--to", NEW, *CONFIRMED)

    def append(self, index: str, count: int) -> None:
        for first in range(0, count, BATCH):
            bulk(self.spec.client, index, ((str(n), {"n": n}) for n in range(first, min(count, first + BATCH))))

    def count(self, index: str) -> int:
        self.call("POST", f"/{index}/_refresh")
        return self.call("GET", f"/{index}/_count")["count"]

    def data(self) -> Path:
        [source] = [mount["Source"] for mount in faults.inspect(*place(self.node))["Mounts"] if mount["Destination"] == f"{HOME}/data"]
        return Path(source)

    def serves(self, version: str) -> bool:
        with contextlib.suppress(LabError):
            return self.own_version(self.node) == version and self.count("seed-01") == 300
        return False

    def roll_back(self, *options: str) -> Command:
        """Attaches to the rollback if it has begun."""
        return self.begin("rollback", NAME, *ROLLBACK, *options)

    def roll_back_until_closed(self, *options: str) -> Command:
        command = self.roll_back(*options)
        wait_until("the closed node", lambda: closed_containers() or command.process.poll() is not None, PATIENCE)
        self.assertTrue(closed_containers(), command.text())
        return command

    def await_copy(self) -> Command:
        command = self.roll_back()
        wait_until("the copy", lambda: COPYING in command.text() or command.process.poll() is not None, PATIENCE, every=0.05)
        self.assertIn(COPYING, command.text())
        return command

    def start_controller(self) -> None:
        drover.start_controller()
        drover.await_connected([HOST])

    def assert_closed(self) -> None:
        self.assertEqual(len(closed_containers()), 1)
        self.assertRaisesRegex(LabError, "no endpoint answered", self.own_version, self.node)

    def assert_open(self) -> str:
        """Returns what `status` prints."""
        self.assertEqual(closed_containers(), [])
        self.assertTrue(self.serves(OLD))
        status = self.drover("status", NAME, status=None)
        self.assertNotIn("closed to clients", status)
        return status


class LongKillTest(ClosedCase):
    def test_the_cli_the_controller_and_the_agent(self) -> None:
        self.start_one()
        client = OracleClient(self.spec.client)
        client.work(client.round)
        self.upgrade()
        # The copy must outlast the kills.
        self.append("backlog", 80_000)
        with client.running():
            self.roll_back_until_closed().process.kill()
            self.assertIn("closed to clients", self.drover("status", NAME, status=None))
            self.await_copy()
            drover.end_controller(0)
            self.assert_closed()
            self.start_controller()
            self.await_copy()
            drover.end_agent(HOST, 0)
            self.assert_closed()
            drover.start_agent(HOST)
            drover.await_connected([HOST])
            self.assertIn(EVERY_WRITE, self.finish(self.roll_back(), 0))
        self.assert_open()
        assert_exact(self, client)
        self.assertEqual(self.count("backlog"), 80_000)


class LongTest(ClosedCase):
    def test_the_owner_opens_the_node(self) -> None:
        self.start_one()
        for index in ("logs", "edited"):
            self.append(index, 3)
        self.upgrade()
        self.call("PUT", "/logs/_doc/newer", {})
        for key in ("0", "1"):
            self.call("PUT", f"/edited/_doc/{key}", {"by": "newer"})
        self.roll_back_until_closed()
        drover.end_controller(0)
        self.assert_closed()
        hosts.compose(HOST, NAME, "up", "-d")
        wait_until("the opened node", lambda: self.serves(OLD), PATIENCE)
        self.call("PUT", "/logs/_doc/opened", {})
        self.call("PUT", "/edited/_doc/0", {"by": "opened"})
        self.start_controller()
        # The merge can end before a command attaches to it.
        ending = self.drover("rollout", "watch", NAME, status=PROBLEMS)
        self.assertIn("not kept: edited:", ending)
        self.assertNotIn("not kept: logs", ending)
        self.assert_open()
        self.assertEqual(self.count("logs"), 5)
        self.assertEqual([self.call("GET", f"/edited/_source/{key}")["by"] for key in ("0", "1")], ["opened", "newer"])

    def test_the_owner_kills_the_closed_node(self) -> None:
        self.start_one()
        self.upgrade()
        self.append("backlog", 80_000)
        command = self.await_copy()
        hosts.docker(HOST, "kill", *closed_containers())
        ending = self.finish(command, FAILED)
        self.assertIn("has stopped answering during the copy", ending)
        self.assertNotIn("--accept-loss", ending)
        self.assertTrue(self.serves(NEW))
        self.assertEqual(self.count("backlog"), 80_000)

    def test_a_damaged_index(self) -> None:
        self.start_one()
        self.append("damaged", 3)
        self.upgrade()
        for index in ("damaged", "whole"):
            self.call("PUT", f"/{index}/_doc/newer", {})
        self.call("POST", "/_flush")
        uuid = self.call("GET", "/damaged")["damaged"]["settings"]["index"]["uuid"]
        # The running node has read these files already. Writing to them could damage the backup, which has links to them.
        segments = list(self.data().glob(f"nodes/0/indices/{uuid}/0/index/*.si"))
        self.assertTrue(segments)
        for file in segments:
            file.unlink()
        ending = self.finish(self.roll_back("--accept-loss"), PROBLEMS)
        self.assertRegex(ending, "Kept a part of the writes since the backup.*not kept: damaged:")
        self.assertIn("only in the retained data", self.assert_open())
        self.assertEqual((self.count("damaged"), self.count("whole")), (3, 1))

    def test_unreadable_data_while_search_is_down(self) -> None:
        self.start_one()
        self.upgrade()
        self.append("newer", 3)
        hosts.compose(HOST, NAME, "stop")
        [commit] = self.data().glob("nodes/0/_state/segments_*")
        commit.unlink()
        commit.write_bytes(b"damaged")
        self.assertIn("Kept none of the writes since the backup", self.finish(self.roll_back(), PROBLEMS))
        self.assertIn("only in the retained data", self.assert_open())

    def test_a_full_disk_during_the_restore(self) -> None:
        def with_small_disk(spec: Spec) -> None:
            file = spec.folder(HOST) / "docker-compose.yml"
            write_file(file, file.read_text().replace("- data:", "- ./data:"))
            run(["mount", "--mkdir", "-t", "tmpfs", "-o", "size=512m,uid=1000,gid=1000,mode=750", "data", file.with_name("data")])

        self.start_one(prepare=with_small_disk)
        self.call("PUT", "/large", {"settings": {"number_of_replicas": 0}, "mappings": {"enabled": False}})
        for number in range(10):
            self.call("PUT", f"/large/_doc/{number}?refresh", {"blob": base64.b64encode(random.randbytes(3_000_000)).decode()})
        self.upgrade()
        self.append("large", 200)
        filler = self.data() / "filler"
        command = self.roll_back_until_closed("--tier", "3", "--accept-loss")
        run(["fallocate", "-l", shutil.disk_usage(filler.parent).free - 15_000_000, filler])
        self.assertIn("No space left on device", self.finish(command, PAUSED))
        self.assert_closed()
        self.assertIn("closed to clients", self.drover("status", NAME, status=None))
        filler.unlink()
        ending = self.finish(self.roll_back("--tier", "3"), 0)
        self.assertIn(EVERY_WRITE, ending)
        self.assertNotIn("cannot be kept:", ending)
        self.assert_open()
        self.assertEqual(self.count("large"), 200)


class LongImageTest(RehearsalCase):
    """The image takes no settings from variables. The rollback needs its trial start to find that out."""

    def upgrade_and_write(self, repository: str, option: str = "", mounts: str = "") -> None:
        script = (RECIPE / "entry.sh").read_text().replace('settings+=("-E$name=$value")', ":")
        for version in (OLD, NEW):
            registry.tag(version, repository, version, entrypoint=["/bin/bash", "-c", f"{script.rstrip()} -E{SINGLE} {option}"])
        self.start(node("opensearch", images.reference(OLD, repository), SINGLE, more=mounts))
        self.seed()
        self.says(("upgrade", ".", "--to", NEW, *CONFIRMED), 0)
        self.call("PUT", "/books/_doc/0?refresh", {"title": "newer"})

    def assert_kept(self) -> None:
        self.assert_cluster(OLD)
        self.assertEqual(self.call("GET", "/books/_source/0"), {"title": "newer"})
        self.assertEqual(closed_containers(), [])

    def roll_back_closed(self) -> None:
        """A client that reads all the time never finds the backup's document."""
        titles = set()
        with self.start_drover("rollback", ".", "--yes", stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as command:
            def has_ended() -> bool:
                with contextlib.suppress(LabError):
                    titles.add(self.call("GET", "/books/_source/0")["title"])
                return command.poll() is not None

            wait_until("the rollback", has_ended, PATIENCE, every=0.02)
            output = " ".join(command.communicate()[0].split())
        self.assertEqual((command.returncode, titles), (0, {"newer"}), output)
        self.assertIn(EVERY_WRITE, output)
        self.assert_kept()

    def test_with_its_own_settings_file(self) -> None:
        self.upgrade_and_write("no-variables")
        self.roll_back_closed()
        # The copied writes are not clients' writes.
        self.says(("rollout", "revert", ".", "--yes", *NO_TRIAL), 0)
        self.assert_cluster(NEW)

    def test_with_a_mounted_settings_file(self) -> None:
        file, text = self.directory / "opensearch.yml", (RECIPE / "opensearch.yml").read_text() + "http:\n  port: 9200\n"
        write_file(file, text)
        self.upgrade_and_write("no-variables", mounts=f"      - ./opensearch.yml:{HOME}/config/opensearch.yml:ro\n")
        self.roll_back_closed()
        self.assertEqual(file.read_text(), text)

    def test_that_cannot_be_closed(self) -> None:
        self.upgrade_and_write("fixed-port", "-Ehttp.port=9200")
        before = self.snapshot()
        self.says(("rollback", ".", "--yes"), PAUSED, "B13")
        self.assertEqual(self.snapshot(), before)
        self.says(("rollback", ".", "--yes", "--accept-loss", "--waive", "B13", "--reason", "the clients are stopped"), 0, EVERY_WRITE)
        self.assert_kept()


if __name__ == "__main__":
    main()
