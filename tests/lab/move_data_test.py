#!/usr/bin/python3
"""The script that P15 prints, pasted as it is on each generation of Docker. Usage: move_data_test.py BIN [TEST...]"""

import os
import shlex
import shutil
import sys
import unittest
from pathlib import Path

from drover_lab import check, clusters, drover, hosts, images, registry, specs, terminal
from drover_lab.shell import exclusive, run, write_file

NAME = "move"
OLD, NEW = "2.17.1", "2.19.1"
DATA = "/usr/share/opensearch/data"
PORT_OFFSET = 80
DOCUMENTS = 500
COMPOSE = """services:
  node:
    image: {image}
    container_name: move-node
    restart: always
    environment: [node.name=os-1, discovery.type=single-node, DISABLE_SECURITY_PLUGIN=true, "TEAM=${{TEAM}}"]
    ports: ["{port}:9200"]
    volumes: [{mount}]
volumes:
  data: {{}}
"""


class MoveDataTest(unittest.TestCase):
    def start(self, host, mount="", options=(), repository="opensearch", file="docker-compose.yml"):
        self.host, self.shell = host, {"TEAM": "search"}
        self.spec = specs.plan(NAME, OLD, [host], 1, "", "plain", PORT_OFFSET)
        self.directory = hosts.folder(host) / "projects" / "it's a $project"
        self.compose = ["docker-compose"] if host == "h2" else ["docker", "compose"]
        self.compose += ["-p", NAME, *options]
        self.addCleanup(self.remove)
        write_file(self.directory / file, COMPOSE.format(image=images.reference(OLD, repository), port=9200 + PORT_OFFSET, mount=mount))
        write_file(self.directory / "the.env", "UNUSED=1\n")
        self.type(*self.compose, "up", "-d")
        specs.save(self.spec)
        clusters.wait_complete(self.spec, 300)
        clusters.seed(NAME, 1, 2, 0, DOCUMENTS)
        self.spec.client.call("PUT", "/seed-01/_doc/only-in-the-translog", {"n": 0})
        write_file(drover.HOME / "move.yaml", f"name: {NAME}-{host}\nendpoints: [{self.spec.endpoints[0]}]\n"
                                              f"members: [{{host: {host}, project: {NAME}, service: node}}]\n")
        drover.cli("cluster", "apply", str(drover.HOME / "move.yaml"))

    def remove(self):
        for command in (["rm", "-fv", "move-node", "move_node-data-copy"], ["volume", "rm", "move_data", "move_node-data"],
                        ["network", "rm", "move_default"]):
            hosts.docker(self.host, *command, check=False)
        shutil.rmtree(self.directory)
        specs.forget(NAME)
        drover.cli("cluster", "remove", f"{NAME}-{self.host}", "--yes", check=False)

    def type(self, *words):
        done = terminal.paste(self.host, shlex.join(words), self.directory, self.shell)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def drover(self, command, *options):
        argv = [drover.program("drover"), "--address", drover.TARGET, command, f"{NAME}-{self.host}", "--to", NEW,
                "--strategy", "full", "--accept-downtime", *options]
        return run(argv, check=False, timeout=900)

    def script(self, blocks=True):
        plan = self.drover("upgrade", "--yes") if blocks else self.drover("plan")
        self.assertEqual(plan.returncode, 2 if blocks else 0, plan.stdout + plan.stderr)
        script = terminal.printed_script(plan.stdout + plan.stderr)
        self.assertTrue(script, plan.stdout + plan.stderr)
        return script

    def container(self):
        return self.type("docker", "inspect", "-f", "{{.Id}} {{.State.Status}} {{.State.ExitCode}}", "move-node").split()

    def assert_documents(self, version):
        clusters.wait_complete(self.spec, 300)
        status = clusters.status(NAME)
        self.assertEqual((status["nodes"][0]["version"], status["indices"]), (version, {"seed-01": DOCUMENTS + 1}))

    def move_and_upgrade(self, script):
        self.type("docker", "exec", "-u", "0", "move-node", "install", "-o", "7", "-g", "8", "-m", "604", "/dev/null", f"{DATA}/a b")
        done = terminal.paste(self.host, script, Path("/"), self.shell)
        self.assertEqual(done.returncode, 0, script + done.stderr)
        self.assert_documents(OLD)
        self.assertEqual(self.type("docker", "exec", "move-node", "stat", "-c", "%u:%g %a", DATA, f"{DATA}/a b"),
                         "1000:1000 755\n7:8 604\n")
        self.assertNotEqual(terminal.paste(self.host, script, Path("/"), self.shell).returncode, 0, "it ran twice")
        upgrade = self.drover("upgrade", "--yes")
        self.assertEqual(upgrade.returncode, 0, upgrade.stdout + upgrade.stderr)
        self.assertNotIn("P15", upgrade.stdout + upgrade.stderr)
        self.assert_documents(NEW)

    def test_writable_layer_with_own_files_and_a_shell_that_keeps_sigterm(self):
        for version in (OLD, NEW):
            registry.tag(version, "opensearch-old", version, entrypoint=images.BELOW_A_SHELL)
        self.start("h1", options=["-f", "my stack.yml", "--env-file", "the.env"], file="my stack.yml",
                   repository="opensearch-old")
        script, before = self.script(), self.container()
        self.assertNotEqual(terminal.paste("h1", script, Path("/")).returncode, 0, "the shell lacks a variable")
        self.assertEqual(self.container(), before)

        # A copy that goes wrong without an error.
        faulty = self.directory / "faulty"
        write_file(faulty / "docker", f'#!/bin/sh\n[ "$1 $2" = "cp -" ] && exec cat > /dev/null\n'
                                      f'exec {hosts.folder("h1")}/bin/docker "$@"\n', mode=0o755)
        done = terminal.paste("h1", script, Path("/"), self.shell | {"PATH": f"{faulty}:{os.defpath}"})
        self.assertRegex(done.stderr.splitlines()[-1], r"^\+ test [0-9a-f]{64} .* = [0-9a-f]{64}")
        self.assertEqual(self.container(), [before[0], "exited", "143"])
        self.assertFalse((self.directory / "compose.data.yaml").exists())
        for command in (["start", "move-node"], ["rm", "move_node-data-copy"], ["volume", "rm", "move_node-data"]):
            self.type("docker", *command)
        self.assert_documents(OLD)
        self.move_and_upgrade(script)

    def test_wrong_mount_target_with_compose_1(self):
        self.start("h2", mount="'data:/opensearch/data'")
        self.move_and_upgrade(self.script())
        self.type(*self.compose, "down", "--volumes")
        self.type(*self.compose, "up", "-d")
        self.assert_documents(NEW)

    def test_anonymous_volume(self):
        self.start("h3", mount=DATA)
        self.move_and_upgrade(self.script(blocks=False))
        self.type(*self.compose, "down", "--volumes")
        self.type(*self.compose, "up", "-d")
        self.assert_documents(NEW)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
        drover.up(Path(sys.argv.pop(1)), ["h1", "h2", "h3"])
    unittest.main()
