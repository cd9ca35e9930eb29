#!/usr/bin/env python3
"""opensearch-py without retries, behind a real HAProxy, while three nodes on three hosts are rolled.

Usage: load_balancer_test.py BIN_DIRECTORY [TEST...]. DROVER_UPGRADES, from 1 to 5 (the default), is the number of upgrades.
"""

import collections
import contextlib
import csv
import json
import logging
import os
import re
import shutil
import socket
import subprocess
import sys
import threading
import unittest

from drover_lab import check, clusters, drover, hosts, images, settings, specs
from drover_lab.shell import exclusive, retry, run, wait_until, write_file

NAME = "balanced"
HOSTS = ["h1", "h2", "h3"]
UPGRADES = int(os.environ.get("DROVER_UPGRADES", "5"))
VERSIONS = ["1.3.20", "2.17.1", "2.19.1", "2.19.3", "2.19.4", "3.8.0"][-UPGRADES - 1:]
CLIENT = "opensearch-py==3.2.0"
CLIENT_DIRECTORY = settings.CACHE / CLIENT.replace("==", "-")
HOME = settings.LAB / "load-balancer"
PORT, ADMIN_PORT = 19200, 19299
NODES = ["os-1", "os-2", "os-3"]
ALL_UP = dict.fromkeys(NODES, "UP")


def cli(*arguments, code=0):
    done = run([drover.program("drover"), "--address", drover.TARGET, *arguments], check=False, timeout=1200)
    if "json" not in arguments:
        print(f"$ drover {' '.join(map(str, arguments))}\n{done.stdout}{done.stderr}", flush=True)
    assert done.returncode == code, f"exit code {done.returncode}, expected {code}: {done.stderr}"
    return json.loads(done.stdout) if "json" in arguments else " ".join((done.stdout + done.stderr).split())


def pool():
    """Each server's state, as HAProxy reports it."""
    with socket.create_connection((settings.BRIDGE_ADDRESS, ADMIN_PORT), 10) as connection, connection.makefile() as answer:
        connection.sendall(b"show stat search 4 -1\n")
        return {row["svname"]: row["status"].split()[0] for row in csv.DictReader(answer.read().strip().splitlines())}


def write_policy(host, smoke="/bin/true"):
    lb = ["--socket", f"{settings.BRIDGE_ADDRESS}:{ADMIN_PORT}", "--backend", "search"]
    program = str(HOME / "haproxy.py")
    hooks = {"lb": {"run": [program, "drain", *lb], "undo": [program, "enable", *lb]}, "smoke": {"run": [smoke]}}
    # It only creates a file; the test then reboots the lab's host.
    actions = {"reboot": {"run": ["/usr/bin/touch", str(HOME / f"reboot-{host}")], "reboots": True}}
    text = drover.POLICY.format(host=host, projects=hosts.folder(host) / "projects", registry=settings.REGISTRY)
    write_file(drover.policy_path(host), f"{text}hooks: {json.dumps(hooks)}\nactions: {json.dumps(actions)}\n", mode=0o600)
    wait_until("the agent's report", lambda: "lb, smoke" in drover.cli("host", "show", host, "-o", "json").stdout, 60, 0.5)


class Clients(contextlib.ExitStack):
    """One writer and one reader. Searches that a stop interrupts are listed apart from failed requests."""

    def __init__(self, index, node_ids):
        super().__init__()
        self.index, self.sent, self.failures, self.written = index, collections.Counter(), [], 0
        self.done, self.interrupted, self.node_ids = threading.Event(), [], node_ids

    def __enter__(self):
        for request in (self.bulk, self.search):
            thread = threading.Thread(target=self.repeat, args=(request,))
            thread.start()
            self.callback(thread.join)
        self.callback(self.done.set)
        return self

    def repeat(self, request):
        import opensearchpy

        client = opensearchpy.OpenSearch(f"http://127.0.0.1:{PORT}", max_retries=0, retry_on_status=(), timeout=120)
        while not self.done.wait(0.1):
            self.sent[request.__name__] += 1
            try:
                problem = request(client)
            except opensearchpy.OpenSearchException as error:
                problem = repr(error)
            if problem:
                self.failures.append(f"{request.__name__}: {str(problem)[:400]}")
        client.close()

    def bulk(self, client):
        answer = client.bulk(index=self.index, body=[{"index": {}}, {"n": 1}] * 5)
        errors = [item["index"]["error"] for item in answer["items"] if "error" in item["index"]]
        self.written += len(answer["items"]) - len(errors)
        return errors

    def search(self, client):
        import opensearchpy

        try:
            answer = client.search(index=self.index, body={"query": {"term": {"n": 1}}})
        except opensearchpy.TransportError as error:
            gone = re.findall(r"'phase': 'fetch'.*'node_not_connected_exception', 'reason': '\[([^]]+)]", repr(error))
            return self.unless_interrupted({self.node_ids[name] for name in gone}, repr(error))
        shards = answer["_shards"]
        if shards["successful"] == shards["total"] and not answer["timed_out"]:
            return None
        return self.unless_interrupted({failure.get("node") for failure in shards.get("failures", [])}, shards)

    def unless_interrupted(self, nodes, problem):
        # No drain saves a search that is between its query and its fetch when a node stops. Only then does a failure name one
        # node although the shard has another copy. There is one reader, so each node can cause that once.
        if len(nodes) != 1 or None in nodes or nodes <= set(self.interrupted):
            return problem
        print(f"interrupted search: {problem}", flush=True)
        self.interrupted += nodes
        return None


class LongLoadBalancerTest(unittest.TestCase):
    """The cases share one cluster, and run in the order of their names."""

    @classmethod
    def setUpClass(cls):
        for other in specs.all_specs():  # a reboot would drain them too
            drover.cli("cluster", "remove", other.name, "--yes", check=False)
            clusters.remove(other.name)
        HOME.mkdir(exist_ok=True)
        cls.addClassCleanup(shutil.rmtree, HOME)
        shutil.copy(settings.SOURCE.parent.parent / "deploy/hooks/haproxy.py", HOME)
        for host in HOSTS:
            write_policy(host)
            cls.addClassCleanup(drover.write_policy, host)
        clusters.bring_up(NAME, VERSIONS[0], HOSTS, 1, "256m", "mixed", None)
        cls.addClassCleanup(clusters.remove, NAME)
        cls.addClassCleanup(drover.cli, "cluster", "remove", NAME, "--yes", check=False)
        cls.spec = specs.load(NAME)
        servers = "".join(f"  server {node} {url.removeprefix('http://')} check\n"
                          for node, url in zip(NODES, cls.spec.endpoints, strict=True))
        # HAProxy does not retry either.
        write_file(HOME / "haproxy.cfg",
                   f"global\n  nbthread 1\n  stats socket ipv4@{settings.BRIDGE_ADDRESS}:{ADMIN_PORT} level admin\n"
                   "defaults\n  mode http\n  retries 0\n  timeout connect 10s\n  timeout client 2m\n  timeout server 2m\n"
                   f"  timeout check 20s\nlisten search\n  bind 127.0.0.1:{PORT}\n  balance roundrobin\n  option httpchk GET /\n{servers}")
        haproxy = drover.spawn(["/usr/sbin/haproxy", "-db", "-f", HOME / "haproxy.cfg"], HOME / "haproxy.log", None)
        cls.addClassCleanup(haproxy.wait)
        cls.addClassCleanup(haproxy.kill)
        retry("HAProxy", lambda: run(["curl", "--silent", "--fail", "--noproxy", "*", f"http://127.0.0.1:{PORT}"]))

    def apply(self, hooks):
        text = (settings.LAB / f"clusters/{NAME}.yaml").read_text(encoding="utf-8")
        write_file(HOME / "cluster.yaml", text + (f"hooks: {hooks}\n" if hooks else ""))
        cli("cluster", "apply", HOME / "cluster.yaml")

    def failures_during(self, work):
        """With a new index each time: 3.x cannot read one that 1.x created."""
        wait_until("all servers", lambda: pool() == ALL_UP, 60)
        self.spec.client.call("PUT", "/orders", {"settings": {"number_of_shards": 3, "number_of_replicas": 1}})
        clusters.wait_complete(self.spec, 60)
        nodes = self.spec.client.call("GET", "/_cat/nodes?h=name,id&full_id&format=json")
        with Clients("orders", {node["name"]: node["id"] for node in nodes}) as clients:
            work()
        print(f"RESULT {self.id().split('.')[-1]}: {len(clients.failures)} failed of {dict(clients.sent)}, "
              f"{len(clients.interrupted)} interrupted searches", flush=True)
        self.spec.client.call("POST", "/orders/_refresh")
        self.assertGreaterEqual(self.spec.client.call("GET", "/orders/_count")["count"], clients.written)
        self.spec.client.call("DELETE", "/orders")
        self.assertGreater(min(clients.sent["bulk"], clients.sent["search"]), 30)
        return clients.failures

    def rollout(self):
        newest = cli("rollout", "ls", "--cluster", NAME, "-o", "json")["rollouts"][0]["id"]
        return cli("rollout", "show", newest, "-o", "json")

    def test_1_without_hooks_requests_fail(self):
        self.apply(None)
        self.assertTrue(self.failures_during(lambda: cli("restart", NAME, "--yes")))

    def test_2_with_hooks_no_request_fails_in_any_upgrade(self):
        self.apply("{around: [lb], verify: [smoke]}")
        for version in VERSIONS[1:]:
            failures = self.failures_during(lambda to=version: cli("upgrade", NAME, "--to", to, "--accept-no-return", "--yes"))
            self.assertEqual(failures, [], version)
            self.assertEqual([node["version"] for node in clusters.status(NAME)["nodes"]], [version] * 3)
            self.assertEqual(pool(), ALL_UP)

    def test_2_with_hooks_no_request_fails_while_all_hosts_reboot(self):
        self.apply("{around: [lb], verify: [smoke]}")
        rebooted = []

        def requested():
            return [host for host in HOSTS if (HOME / f"reboot-{host}").exists()]

        def reboot_all():
            argv = [drover.program("drover"), "--address", drover.TARGET, "host", "reboot", *HOSTS, "--always", "--yes"]
            with subprocess.Popen(argv) as command, contextlib.ExitStack() as cleanup:
                cleanup.callback(command.kill)
                while command.poll() is None:
                    wait_until("a reboot request", lambda: requested() or command.poll() is not None, 900, 0.5)
                    for host in requested():
                        (HOME / f"reboot-{host}").unlink()
                        hosts.reboot(host)
                        drover.start_agent(host)
                        rebooted.append(host)
            self.assertEqual((command.returncode, sorted(rebooted)), (0, HOSTS))

        self.assertEqual(self.failures_during(reboot_all), [])
        self.assertEqual(pool(), ALL_UP)

    def test_3_preflight_names_a_missing_hook_and_an_open_scroll(self):
        self.apply("{around: [lb, typo]}")
        self.spec.client.call("PUT", "/scrolled", {})
        self.spec.client.call("POST", "/scrolled/_doc?refresh=true", {"n": 1})
        self.spec.client.call("POST", "/scrolled/_search?scroll=5m", {})
        clusters.wait_complete(self.spec, 60)
        said = cli("cluster", "check", NAME, code=2)
        self.spec.client.call("DELETE", "/scrolled")
        self.assertIn("has no hook typo", said)
        self.assertIn("1 scroll", said)

    def test_4_an_undo_outlives_an_abort_and_a_restart_of_the_controller(self):
        self.apply("{around: [lb]}")
        self.addCleanup(drover.start_agent, "h2")
        cli("restart", NAME, "--members", "os-2", "--yes", "--detach")
        wait_until("the start of os-2", lambda: self.rollout()["members"][0]["state"] == "MEMBER_STATE_JOINED", 300, 0.5)
        drover.end_agent("h2", 0)
        wait_until("the undo", lambda: self.rollout().get("pending_undo"), 300, 1)
        cli("rollout", "abort", NAME)
        wait_until("the abort", lambda: self.rollout()["state"] == "ROLLOUT_STATE_ABORTED", 120, 0.5)
        drover.end_controller(0)
        drover.start_controller()
        self.assertIn("the undo of hook lb for os-2 on h2", " ".join(drover.cli("status", check=False).stdout.split()))
        self.assertEqual(pool()["os-2"], "MAINT")
        drover.write_policy("h2")  # without the hook
        self.addCleanup(write_policy, "h2")
        drover.start_agent("h2")
        wait_until("the undo", lambda: not self.rollout().get("pending_undo"), 120, 0.5)
        self.assertEqual(pool(), ALL_UP)

    def test_5_a_node_that_fails_verification_stays_out_until_an_admin_waives_the_undo(self):
        write_policy("h2", "/bin/false")
        self.addCleanup(write_policy, "h2")
        self.apply("{around: [lb], verify: [smoke]}")
        self.assertIn("hook smoke exited with status 1", cli("restart", NAME, "--members", "os-2", "--yes", code=5))
        self.assertEqual(pool()["os-2"], "MAINT")
        cli("rollout", "abort", NAME)
        wait_until("the abort", lambda: self.rollout()["state"] == "ROLLOUT_STATE_ABORTED", 120, 0.5)
        self.assertIn("passes its verify hooks", cli("rollout", "show", NAME))
        self.assertIn("os-2 failed a verify hook and is still drained", cli("host", "drain", "h1", "--yes", code=2))
        cli("rollout", "waive-undo", NAME, "--reason", "enabled by hand", "--yes")
        self.assertFalse(self.rollout().get("pending_undo"))
        self.assertEqual(pool()["os-2"], "MAINT")


def install_client():
    if not (CLIENT_DIRECTORY / "opensearchpy").is_dir():
        retry("pip", lambda: run([sys.executable, "-m", "pip", "install", "--quiet", "--target", CLIENT_DIRECTORY, CLIENT]))
    sys.path.insert(0, str(CLIENT_DIRECTORY))
    logging.getLogger("opensearch").setLevel(logging.ERROR)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        install_client()
        if not set(HOSTS) <= set(hosts.names()):
            hosts.bring_up(len(HOSTS), "h2")
        images.ensure(VERSIONS)
        drover.up(sys.argv[1], HOSTS)
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
