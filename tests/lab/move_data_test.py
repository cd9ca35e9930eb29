#!/usr/bin/env python3
"""Data that is not where the Compose file has it. Each remedy is followed by the owner's usual `up -d`.

Usage: move_data_test.py BIN [TEST...]
"""

import os
import re
import shlex
import signal
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from drover_lab import check, drover, hosts, images, processes, registry, settings, terminal
from drover_lab.rest import Cluster
from drover_lab.shell import exclusive, run, wait_until, write_file
from single_host_test import BIN, NEW, OLD, UPGRADE, SingleHostCase

DATA = "/usr/share/opensearch/data"
PORT = 9290
REFUSED = 2
MOVE = ("repair", ".", "--move-data", "--yes")
ONE_NODE = f"""services:
  opensearch:
    image: {images.reference(OLD)}
    restart: unless-stopped
    environment:
      - discovery.type=single-node
      - OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m
      - TEAM=${{TEAM}}
    ports:
      - "{PORT}:9200"
"""
ANONYMOUS = f"{ONE_NODE}    volumes:\n      - {DATA}\n"
NAMED = f"{ONE_NODE}    volumes:\n      - data:{DATA}\nvolumes:\n  data:\n"
BUILT = ONE_NODE.replace(f"image: {images.reference(OLD)}", "build: .\n    image: shop:search")
TWO_NODES = f"""services:
  opensearch: &node
    image: {images.reference(OLD)}
    hostname: opensearch
    environment:
      - discovery.seed_hosts=opensearch,second
      - cluster.initial_cluster_manager_nodes=opensearch,second
      - OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m
    ports: ["{PORT}:9200"]
    volumes:
      - ./docker-compose.yml:/tmp/shared:ro
  second:
    <<: *node
    hostname: second
    ports: []
"""


class MoveCase(SingleHostCase):
    def setUp(self):
        """The host is chosen by `start`."""

    def start(self, project, host="h1", nodes=1, before_up=lambda: None):
        self.enterContext(mock.patch("single_host_test.HOST", host))
        self.host, self.nodes = host, nodes
        super().setUp()
        self.compose = [*(["docker-compose"] if host == "h2" else ["docker", "compose"]), "-f", "docker-compose.yml"]
        self.file = self.directory / "docker-compose.yml"
        self.client = Cluster([f"http://{settings.host_address(host)}:{PORT}"])
        write_file(self.file, project)
        before_up()
        self.up()
        self.seed(nodes)

    def clean(self):
        for container in hosts.docker(self.host, "ps", "-aq", "--filter", "name=single-host").split():
            hosts.docker(self.host, "rm", "-f", container)
        super().clean()
        for volume in self.unused_volumes():
            hosts.docker(self.host, "volume", "rm", volume)

    def unused_volumes(self):
        return hosts.docker(self.host, "volume", "ls", "-q", "--filter", "dangling=true").split()

    def up(self):
        return self.shell(*self.compose, "up", "-d", TEAM="search")

    def assert_survives_compose(self, version):
        self.assertNotRegex(self.up(), "(?i)warn")
        self.assert_cluster(version, self.nodes)
        self.shell(*self.compose, "down")
        self.up()
        self.assert_cluster(version, self.nodes)

    def confirm(self, *arguments):
        status, screen = terminal.converse(self.host, [str(BIN / "drover"), *arguments], self.directory, self.variables, 100)
        print(screen, file=sys.stderr)
        self.assertEqual((status, screen.count("[y/N]")), (0, 1), screen)
        return screen

    def refuse(self, command, *texts):
        before = self.snapshot()
        output = self.expect(self.drover(*command), REFUSED, *texts)
        self.assertEqual(self.snapshot(), before)
        return output

    def inside(self, *argv):
        return self.shell("docker", "exec", "-u", "0", self.containers()["opensearch"]["Id"], *argv)


class MoveTest(MoveCase):
    def test_an_upgrade_moves_the_data_first(self):
        self.start(ONE_NODE)
        self.inside("install", "-o", "7", "-g", "8", "-m", "604", "/dev/null", f"{DATA}/a b")
        self.refuse(("plan", ".", "--to", NEW), f"+      - opensearch-data:{DATA}", "Upgrade single-host")
        self.refuse(UPGRADE, "add --move-data")
        screen = " ".join(self.confirm("upgrade", ".", "--to", NEW).split())
        self.assertRegex(screen, r"Search was down for \d.*? Before that, the data move caused \d")
        self.assertNotRegex(screen, "Trying which version|A trial start of")
        self.assertEqual(self.file.read_text(), NAMED.replace(" data:", " opensearch-data:").replace(OLD, NEW))
        self.assertEqual(self.inside("stat", "-c", "%u:%g %a", DATA, f"{DATA}/a b"), "1000:1000 755\n7:8 604\n")
        self.assertEqual(self.inside("printenv", "TEAM"), "search\n")
        self.assert_survives_compose(NEW)
        self.expect(self.drover("rollback", ".", "--yes"), 0)
        self.up()
        self.assert_cluster(OLD)

    def test_the_owners_new_volume_and_tag_with_compose_1(self):
        self.start(ANONYMOUS, "h2")
        write_file(self.file, NAMED.replace(OLD, NEW))
        self.assertNotIn("P31", self.expect(self.drover(*UPGRADE, "--move-data"), 0, "the volume single-host_data"))
        self.assertEqual(self.file.read_text(), NAMED.replace(OLD, NEW))
        self.assert_survives_compose(NEW)

    def test_two_stopped_nodes_that_share_an_anchor(self):
        self.start(TWO_NODES, "h3", nodes=2)
        self.shell(*self.compose, "stop")
        self.expect(self.type_hint(self.refuse(("repair", ".", "--yes")), r"repair \. --move-data", "--yes"), 0)
        self.assert_survives_compose(OLD)

    def test_a_fleet_with_a_shell_that_keeps_sigterm(self):
        registry.tag(OLD, "opensearch-old", OLD, entrypoint=images.BELOW_A_SHELL)
        self.start(ONE_NODE.replace(images.reference(OLD), images.reference(OLD, "opensearch-old")))
        drover.up(BIN, [self.host])
        write_file(drover.HOME / "move.yaml", f"name: move\nendpoints: [http://{settings.host_address(self.host)}:{PORT}]\n"
                                              "members: [{host: h1, project: single-host, service: opensearch}]\n")
        drover.cli("cluster", "apply", str(drover.HOME / "move.yaml"))
        output = self.expect(drover.cli("repair", "move", "--move-data", check=False), REFUSED)
        agent = [str(BIN / "drover-agent"), "--state-dir", str(drover.state_folder(self.host)),
                 "--policy", str(drover.policy_path(self.host)), *shlex.split(re.search(r"sudo drover-agent (.*)", output)[1])]
        self.expect(terminal.execute(self.host, [*agent, "--confirm", "0"], self.directory), 1, "nothing was moved")
        self.shell(*agent, *self.shell(*agent).split()[-2:])
        run([BIN / "drover", "--address", drover.TARGET, "repair", "move", "--yes"], timeout=900)
        self.assert_survives_compose(OLD)


class SameImageTest(MoveCase):
    def build(self, version):
        write_file(self.directory / "Dockerfile", f"FROM {images.reference(version)}\nLABEL shop=search\n")
        self.shell("docker", "build", "-t", "shop:search", ".")

    def start_built(self):
        """The tag then names NEW."""
        self.start(BUILT, before_up=lambda: self.build(OLD))
        self.shell("docker", "tag", "shop:search", "shop:previous")
        self.addCleanup(self.shell, "docker", "rmi", "-f", "shop:search", "shop:previous")
        self.build(NEW)

    def move(self):
        image = self.containers()["opensearch"]["Image"]
        output = self.expect(self.drover(*MOVE), 0)
        self.assertNotIn("trial", output)
        self.assertEqual(self.containers()["opensearch"]["Image"], image)
        self.assert_cluster(OLD)

    def test_a_built_image_whose_tag_has_moved(self):
        self.start_built()
        self.move()
        self.expect(self.drover("upgrade", ".", "--to", NEW, "--from-files", "--yes", "--accept-downtime"), 0)
        self.assert_cluster(NEW)

    def test_an_upgrade_from_files_moves_the_data_first(self):
        self.start_built()
        upgrade = (*UPGRADE, "--from-files")
        self.refuse(upgrade, "First, move the data", "add --move-data")
        self.assertNotIn("D1", self.expect(self.drover(*upgrade, "--move-data"), 0))
        self.assert_cluster(NEW)
        self.expect(self.drover("rollback", ".", "--accept-loss", "--yes"), 0)
        self.assert_cluster(OLD)

    def test_a_stopped_node_whose_file_names_a_missing_image(self):
        self.start(ONE_NODE, "h2")
        self.shell(*self.compose, "stop")
        write_file(self.file, ONE_NODE.replace(OLD, "2.99.0"))
        self.move()
        self.assertIn(":2.99.0", self.file.read_text())


class BadDayTest(MoveCase):
    def interrupt(self, condition, number):
        with self.start_drover(*MOVE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as command:
            def agents():
                self.assertIsNone(command.poll())
                return processes.find(lambda argv: "move-data" in argv and str(self.state / "agent") in argv and "--json" not in argv)
            wait_until("the move", agents, 300, every=0.05)
            [agent] = agents()
            wait_until("the moment", condition, 300, every=0.002)
            os.kill(agent, number)
            output = command.communicate()[0]
        self.assertEqual(command.returncode, 1, output)
        return output

    def test_signals(self):
        self.start(ONE_NODE)
        self.inside("dd", "if=/dev/zero", f"of={DATA}/ballast", "bs=1M", "count=100")
        root = Path(self.shell("docker", "info", "-f", "{{.DockerRootDir}}").strip())
        volume = root / "volumes/single-host_opensearch-data/_data"
        copying = (volume / ".drover-move/copy/data").exists

        self.assertIn("started again", self.interrupt(lambda: self.file.read_text() != ONE_NODE, signal.SIGINT))
        self.assertEqual((self.file.read_text(), list(volume.iterdir())), (ONE_NODE, []))
        self.assert_cluster(OLD)

        self.interrupt(copying, signal.SIGKILL)
        self.up()
        self.assert_cluster(OLD)

        # The copy is mounted in the file, and then the old container takes another write.
        old = self.containers()["opensearch"]["Id"]
        self.interrupt(lambda: self.file.read_text() != ONE_NODE, signal.SIGKILL)
        self.shell("docker", "start", old)
        self.await_cluster()
        self.call("PUT", "/books/_doc/0", {"title": "later"})

        # Compose has created the second container.
        containers = root / "containers"
        self.interrupt(lambda: ".former" in (containers / old / "config.v2.json").read_text(), signal.SIGKILL)
        self.expect(self.drover(*MOVE), 0)
        self.assertEqual(self.shell("docker", "ps", "-a", "--filter", "name=single-host", "--format", "{{.Names}}"),
                         "single-host-opensearch-1\n")
        self.assert_survives_compose(OLD)
        self.assertEqual(self.call("GET", "/books/_source/0"), {"title": "later"})

    def test_a_target_that_is_full_or_has_files(self):
        self.start(ONE_NODE)
        disk = self.directory / "data"
        disk.mkdir()
        run(["mount", "-t", "tmpfs", "-o", "size=8m,nr_inodes=12", "none", disk])
        self.addCleanup(run, ["umount", "-l", disk])
        write_file(self.file, f"{ONE_NODE}    volumes: [./data:{DATA}]\n")
        write_file(disk / "theirs", "")
        self.refuse(MOVE, "which is not empty")
        (disk / "theirs").unlink()
        self.refuse(MOVE, "has 8 MiB free")
        run(["mount", "-o", "remount,size=300m", disk])
        self.expect(self.drover(*MOVE), 1, "no space left on device", "started again")
        self.assert_cluster(OLD)
        run(["mount", "-o", "remount,nr_inodes=10000", disk])
        self.expect(self.drover(*MOVE), 0)
        self.assert_survives_compose(OLD)


class UnusedVolumeTest(MoveCase):
    def test_an_anonymous_volume_after_down(self):
        self.start(ANONYMOUS)
        self.expect(self.drover(*UPGRADE), 0, "repair . --move-data (P15)")
        self.shell(*self.compose, "down")
        [volume] = self.unused_volumes()
        self.expect(self.drover("repair", ".", "--yes"), REFUSED, f"{volume} holds books, last written by {NEW}", "A backup of")
        self.confirm("repair", ".")
        self.assert_survives_compose(NEW)
        self.assertRegex(self.drover("cluster", "check", ".", "-v").stdout, "pass +P15")
        self.expect(self.drover("rollback", ".", "--yes"), 0)
        self.up()
        self.assert_cluster(OLD)

    def test_a_node_that_runs_empty_on_an_older_version(self):
        self.start(NAMED.replace(OLD, NEW))
        self.shell(*self.compose, "down")
        write_file(self.file, ONE_NODE)
        self.up()
        self.await_cluster()
        self.refuse(("repair", ".", "--yes"), "--mount-volume single-host_data")
        self.expect(self.drover("repair", ".", "--mount-volume", "typo"), 1, "no unused volume")
        self.assertNotIn("P31", self.confirm("repair", "."))
        self.assert_survives_compose(NEW)
        self.assertEqual(self.unused_volumes(), ["single-host_opensearch-replaced"])
        self.expect(self.drover("repair", "."), 0, "nothing to repair")


class RepositoryTest(MoveCase):
    def test_a_discovered_repository_in_the_data_volume(self):
        self.start(NAMED.replace("    ports:", f"      - path.repo={DATA}/backups\n    ports:"))
        self.call("PUT", "/_snapshot/mine", {"type": "fs", "settings": {"location": f"{DATA}/backups"}})
        self.expect(self.drover(*UPGRADE), 0, "repository mine is not used")
        self.up()
        self.assert_cluster(NEW)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
