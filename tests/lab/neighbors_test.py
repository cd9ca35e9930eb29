#!/usr/bin/env python3
"""A project whose other services and .env configure Docker and Compose. Usage: neighbors_test.py BIN [TEST...]"""

import json
import shutil
import sys
import time
import unittest
from pathlib import Path

from drover_lab import check, clusters, drover, hosts, images, specs, terminal
from drover_lab.shell import exclusive, run, write_file

NAME = "neighbors"
OLD, NEW = "2.17.1", "2.19.1"
PORT_OFFSET = 85
SOCKET = "unix:///var/run/docker.sock"
IDLE = f"image: {images.reference(OLD)}, entrypoint: [sleep, infinity], stop_signal: SIGKILL"
COMPOSE = f"""services:
  node:
    image: {images.reference("${VERSION}")}
    environment: [node.name=os-1, discovery.type=single-node, "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m",
                  "ENGINE=${{DOCKER_HOST:-{SOCKET}}}"]
    ports: ["{9200 + PORT_OFFSET}:9200"]
    volumes: ["data:/usr/share/opensearch/data"]
  shipper: {{{IDLE}, depends_on: [node], environment: ["DOCKER_HOST=${{DOCKER_HOST:-{SOCKET}}}"]}}
volumes:
  data: {{}}
"""
CHANGES = {"create", "start", "kill", "stop", "die", "rename", "destroy"}


class NeighborsCase(unittest.TestCase):
    def start(self, host):
        self.host, self.directory = host, hosts.folder(host) / "projects" / NAME
        self.spec = specs.plan(NAME, OLD, [host], 1, "", "plain", PORT_OFFSET)
        self.addCleanup(self.remove)
        write_file(self.directory / "docker-compose.yml", COMPOSE)
        write_file(self.directory / "extra.yml", f"services:\n  extra: {{{IDLE}}}\n")
        write_file(self.directory / ".env", f"VERSION={OLD}\nCOMPOSE_REMOVE_ORPHANS=true\nDOCKER_CONTEXT=default\n")
        self.compose("up", "-d")
        self.compose("-f", "docker-compose.yml", "-f", "extra.yml", "up", "-d", "extra")
        specs.save(self.spec)
        clusters.wait_complete(self.spec, 300)
        write_file(drover.HOME / f"{NAME}.yaml", f"name: {NAME}-{host}\nendpoints: [{self.spec.endpoints[0]}]\n"
                                                 f"members: [{{host: {host}, project: {NAME}, service: node}}]\n")
        drover.cli("cluster", "apply", str(drover.HOME / f"{NAME}.yaml"))

    def remove(self):
        self.compose("down", "--volumes", "--remove-orphans", "--timeout", "0")
        shutil.rmtree(self.directory)
        specs.forget(NAME)
        drover.cli("cluster", "remove", f"{NAME}-{self.host}", "--yes", check=False)

    def compose(self, *words):
        program = ["docker-compose"] if self.host == "h2" else ["docker", "compose"]
        done = terminal.execute(self.host, hosts.as_packaged(self.host, [*program, *words]), self.directory)
        self.assertEqual(done.returncode, 0, done.stderr)

    def drover(self, *words):
        done = run([drover.program("drover"), "--address", drover.TARGET, *words], check=False, timeout=600)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def changed_services(self, since):
        lines = hosts.docker(self.host, "events", "--since", f"{since:.6f}", "--until", f"{time.time():.6f}", "--format", "{{json .}}",
                             "--filter", "type=container", "--filter", f"label=com.docker.compose.project={NAME}").splitlines()
        return {e["Actor"]["Attributes"]["com.docker.compose.service"] for e in map(json.loads, lines) if e["Action"] in CHANGES}

    def check_and_upgrade(self, host):
        self.start(host)
        self.assertNotIn(b"DOCKER_HOST=", Path(f"/proc/{drover.agent_pid(host)}/environ").read_bytes())
        target = [f"{NAME}-{host}", "--to", NEW, "--strategy", "full", "--accept-downtime"]
        since = time.time()
        self.drover("cluster", "check", *target)
        self.drover("plan", *target)
        self.drover("status")
        self.assertEqual(self.changed_services(since), set())

        self.drover("upgrade", *target, "--yes")
        self.assertEqual(self.changed_services(since), {"node"})
        self.assertEqual(clusters.status(NAME)["nodes"][0]["version"], NEW)
        node = hosts.docker(host, "ps", "--quiet", "--filter", f"name={NAME}.node").strip()
        self.assertIn(f"ENGINE={SOCKET}", json.loads(hosts.docker(host, "inspect", node))[0]["Config"]["Env"])


class NewestTest(NeighborsCase):
    def test_newest_compose(self):
        self.check_and_upgrade("h1")


class LongOlderTest(NeighborsCase):
    def test_compose_1(self):
        self.check_and_upgrade("h2")

    def test_compose_2_26(self):
        self.check_and_upgrade("h3")


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
        drover.up(Path(sys.argv.pop(1)), ["h1", "h2", "h3"])
    unittest.main()
