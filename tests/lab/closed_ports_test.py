#!/usr/bin/env python3
"""Clusters that publish no port, on a host that drops every connection from the controller: REST goes through the agent.

Usage: closed_ports_test.py BIN_DIRECTORY [TEST...]. The test's own requests are made inside the host's namespace.
"""

import base64
import json
import os
import re
import shutil
import sys
import unittest
from pathlib import Path

from drover_lab import check, drover, foreign, hosts, images, network, secured, settings, specs
from drover_lab.engine import entered
from drover_lab.shell import exclusive, run, wait_until, write_file

HOST = "h1"
OLD, NEW = "2.19.1", "2.19.4"
DOCUMENTS = 50
DROP = ["PREROUTING", "-t", "raw", "-s", settings.BRIDGE_ADDRESS, "-p", "tcp", "--syn", "-j", "DROP"]


def on_host(*argv, **options):
    return run(entered(network.namespace_path(HOST), argv), **options)


def cli(*arguments, code=0):
    done = run([drover.program("drover"), "--address", drover.TARGET, *arguments], check=False, timeout=900)
    print(f"$ drover {' '.join(map(str, arguments))}\n{done.stdout}{done.stderr}", flush=True)
    assert done.returncode == code, f"exit code {done.returncode}, expected {code}"
    return done.stdout + done.stderr if "json" not in arguments else json.loads(done.stdout)


def set_reach(allowed):
    drover.write_policy(HOST)
    if allowed:
        path = drover.policy_path(HOST)
        write_file(path, path.read_text(encoding="utf-8") + "reach: [9200]\n", mode=0o600)


def memory_of(pid):
    """The writable memory of one of the lab's processes, mapping by mapping."""
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for line in Path(f"/proc/{pid}/maps").read_text(encoding="utf-8").splitlines():
            start, end = (int(address, 16) for address in line.split()[0].split("-"))
            if line.split()[1].startswith("rw") and end - start < 2**28:
                try:
                    yield os.pread(memory.fileno(), end - start, start)
                except OSError:  # unmapped meanwhile
                    continue


class ClosedPortsCase(unittest.TestCase):
    name = ""
    nodes = 1
    is_secured = False

    def setUp(self):
        self.services = [f"os-{number + 1}" for number in range(self.nodes)]
        self.file = settings.LAB / f"{self.name}-discovered.yaml"
        self.snapshots = settings.SNAPSHOTS / self.name
        self.remove()
        self.addCleanup(self.remove)
        on_host("iptables", "-w", "-I", *DROP)
        self.addCleanup(on_host, "iptables", "-w", "-D", *DROP)
        self.addCleanup(set_reach, False)
        self.snapshots.mkdir(parents=True)
        os.chown(self.snapshots, secured.NODE_USER, secured.NODE_USER)
        if self.is_secured:
            secured.make_certificates(self.name, ["127.0.0.1"])
        services = {service: self.service(service) for service in self.services}
        write_file(hosts.folder(HOST) / "projects" / self.name / "compose.yaml",
                   json.dumps({"services": services, "volumes": {service: {} for service in services}}, indent=1))
        hosts.compose(HOST, self.name, "up", "-d")
        wait_until("the cluster", lambda: self.call("GET", "/_cluster/health").get("number_of_nodes") == self.nodes, 600, 1)
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snap"}})
        self.call("PUT", "/orders", {"settings": {"number_of_replicas": self.nodes - 1}})
        self.call("POST", "/orders/_bulk?refresh=true", '{"index": {}}\n{"paid": true}\n' * DOCUMENTS)
        self.call("GET", "/_cluster/health?wait_for_status=green&timeout=60s")

    def service(self, name):
        environment = [f"cluster.name={self.name}", f"node.name={name}", "path.repo=/snap",
                       "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m"]
        everyone = ",".join(self.services)
        environment += (["discovery.type=single-node"] if self.nodes == 1 else
                        [f"discovery.seed_hosts={everyone}", f"cluster.initial_cluster_manager_nodes={everyone}"])
        volumes = [f"{name}:/usr/share/opensearch/data", f"{self.snapshots}:/snap"]
        if self.is_secured:
            environment += ["DISABLE_INSTALL_DEMO_CONFIG=true", *secured.NODE_SETTINGS]
            volumes.append(f"{secured.folder(self.name)}:/usr/share/opensearch/config/certs:ro")
        else:
            environment.append("DISABLE_SECURITY_PLUGIN=true")
        image = images.reference(OLD, secured.REPOSITORY if self.is_secured else "opensearch")
        return {"image": image, "restart": "unless-stopped", "environment": environment, "volumes": volumes}

    def remove(self):
        drover.cli("cluster", "remove", self.name, "--yes", check=False)
        foreign.down(self.name)
        for directory in (self.snapshots, secured.folder(self.name)):
            shutil.rmtree(directory, ignore_errors=True)

    def call(self, method, path, body=None):
        """The first node's answer; {} if there is none yet."""
        address = hosts.docker(HOST, "inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}",
                               f"{self.name}-os-1-1").strip()
        self.assertTrue(address)
        argv = ["curl", "--silent", "--noproxy", "*", "--max-time", "90", "-X", method, "-H", "Content-Type: application/json"]
        if self.is_secured:
            argv += ["--insecure", "--user", ":".join(secured.ADMINISTRATOR)]
        if body is not None:
            argv += ["--data-binary", body if isinstance(body, str) else json.dumps(body)]
        text = on_host(*argv, f"{'https' if self.is_secured else 'http'}://{address}:9200{path}", check=False).stdout
        return json.loads(text) if text.startswith("{") else {}

    def discover(self):
        self.file.unlink(missing_ok=True)
        cli("cluster", "discover", self.name, "--out", self.file, "--force")
        return self.file.read_text(encoding="utf-8")

    def apply(self, text):
        write_file(self.file, specs.without_watch(text))
        cli("cluster", "apply", self.file)

    def newest_rollout(self):
        return cli("rollout", "ls", "--cluster", self.name, "-o", "json")["rollouts"][0]["id"]

    def expect_intact(self, version):
        self.assertEqual([node["version"] for node in self.call("GET", "/_nodes/http")["nodes"].values()], [version] * self.nodes)
        self.assertEqual(self.call("GET", "/orders/_count")["count"], DOCUMENTS)
        self.assertEqual(self.call("GET", "/_cluster/settings"), {"persistent": {}, "transient": {}})
        self.assertNotIn("->", hosts.docker(HOST, "ps", "--filter", f"name={self.name}-", "--format", "{{.Ports}}"))


class PlainTest(ClosedPortsCase):
    name = "closed"

    def test_from_the_first_refusal_to_an_upgrade(self):
        guessed = self.discover()
        self.assertIn("set reach: [9200] in", guessed)
        # Only the lab's host is ever dialled.
        self.apply(re.sub(r"(?m)^endpoints:.*", f"endpoints: [http://{settings.host_address(HOST)}:9200]", guessed))
        self.assertIn("set endpoints: {via: agents, scheme: http}", " ".join(cli("cluster", "check", self.name, code=2).split()))
        self.apply(re.sub(r"(?m)^endpoints:.*", "endpoints: {via: agents, scheme: http}", guessed))
        self.assertIn("set reach: [9200] in", " ".join(cli("cluster", "check", self.name, code=2).split()))

        set_reach(True)
        found = self.discover()
        for text in ("endpoints: {via: agents, scheme: http, port: 9200}",
                     "snapshot: {repository: backups, upgrade_folder: auto, use: optional}"):
            self.assertIn(text, found)
        self.apply(found)
        cli("upgrade", self.name, "--to", NEW, "--accept-downtime", "--yes")
        self.expect_intact(NEW)


class LongPlainTest(ClosedPortsCase):
    name = "closed-jobs"

    def test_jobs_and_a_campaign(self):
        set_reach(True)
        self.apply(self.discover() + "labels: {suite: closed}\n")
        self.assertIn("green", cli("cluster", "show", self.name))
        cli("status")
        cli("snapshot", "create", self.name, "--name", "before")
        self.call("DELETE", "/orders")
        cli("snapshot", "restore", self.name, "before", "orders", "--yes")
        cli("upgrade", "--selector", "suite=closed", "--to", NEW, "--accept-downtime", "--yes")
        # A reindex has a client of its own, which must have seen the index to skip it.
        self.assertIn(f"orders is skipped: it was created by {OLD}", cli("index", "reindex", self.name, "orders", "--yes"))
        self.expect_intact(NEW)


class LongSecuredTest(ClosedPortsCase):
    name = "closed-secured"
    nodes = 3
    is_secured = True

    def setUp(self):
        super().setUp()
        self.call("PUT", f"/_plugins/_security/api/internalusers/{secured.USER}",
                  {"password": secured.PASSWORD, "backend_roles": ["admin"]})
        set_reach(True)
        found = self.discover()
        for text in ("endpoints: {via: agents, scheme: https, port: 9200}", "tls: {trust: agent}"):
            self.assertIn(text, found)
        self.tls = secured.folder(self.name)
        self.text = (f"{found}\nauth: {{username: {secured.USER}, password_file: {self.tls}/password}}\n"
                     "snapshot: {repository: backups}\n")
        self.apply(self.text)

    def expect_no_password_on_the_host(self):
        secrets = [secured.PASSWORD.encode(), base64.b64encode(f"{secured.USER}:{secured.PASSWORD}".encode())]
        files = [drover.agent_log(HOST), *(path for path in drover.state_folder(HOST).glob("*") if path.is_file())]
        seen = [*memory_of(drover.agent_pid(HOST)), *(path.read_bytes() for path in files)]
        self.assertTrue(any(self.name.encode() in part for part in seen[:-len(files)]), "the agent's memory was not read")
        self.assertFalse(any(secret in part for secret in secrets for part in seen))

    def test_rolling_upgrade_with_a_controller_crash_and_tier_3(self):
        cli("upgrade", self.name, "--to", NEW, "--yes", "--detach")
        upgrade = self.newest_rollout()
        wait_until("the first new container", lambda: NEW in hosts.docker(HOST, "ps", "--format", "{{.Image}}"), 300, 0.5)
        drover.end_controller(0)
        drover.start_controller()
        cli("rollout", "watch", upgrade)
        self.expect_intact(NEW)
        admin = f"trust: agent, client_certificate: {self.tls}/admin.pem, client_key: {self.tls}/admin-key.pem}}"
        self.apply(self.text.replace("trust: agent}", admin))
        cli("rollout", "rollback", upgrade, "--tier", "3", "--yes")
        self.expect_intact(OLD)
        self.expect_no_password_on_the_host()

    def test_full_cluster_restart_and_tier_2(self):
        cli("upgrade", self.name, "--to", NEW, "--strategy", "full", "--accept-downtime", "--yes")
        self.expect_intact(NEW)
        cli("rollout", "rollback", self.newest_rollout(), "--tier", "2", "--yes")
        self.expect_intact(OLD)
        self.expect_no_password_on_the_host()


class LongCanaryTest(ClosedPortsCase):
    name = "closed-canary"
    nodes = 3

    def test_canary_and_tier_1(self):
        set_reach(True)
        self.apply(self.discover().replace("pause_after: []", "pause_after: [first]"))
        cli("upgrade", self.name, "--to", NEW, "--yes", code=5)
        self.assertIn(NEW, hosts.docker(HOST, "ps", "--format", "{{.Image}}"))
        cli("rollout", "rollback", self.newest_rollout(), "--tier", "1", "--yes")
        self.expect_intact(OLD)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        if HOST not in hosts.names():
            hosts.bring_up(1, "none")
        images.ensure([OLD, NEW])
        if len(sys.argv) == 2 or any("Secured" in test for test in sys.argv[2:]):
            secured.ensure([OLD, NEW])
        drover.up(sys.argv[1], [HOST])
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
