#!/usr/bin/env python3
"""Holds the model of tests/commands against real nodes. Usage: model_test.py BIN [TEST...]

CasesTest plays the files that say lab=yes, with the expectations that the model meets. ContractTest puts both into the same states.
"""

import contextlib
import itertools
import json
import re
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

from drover_lab import clusters, drover, faults, hosts, images, network, registry, settings, specs, three_nodes
from drover_lab.rest import Cluster
from drover_lab.shell import LabError, exclusive, run, wait_until, write_file
from drover_lab.three_nodes import PATIENCE
from health_test import main
from single_host_test import BIN, NEW, OLD

NAME = "shop"
CLOSED = "drover.closed"  # a label
CASES = Path(__file__).resolve().parents[1] / "commands/cases"
FILE = settings.CLUSTERS / f"{NAME}.yaml"
FAULTS = {"exits": "jvm-option", "hangs": "startup-exception", "crashes": "crash-in-service"}
EARLIER = {OLD: "2.17.1", NEW: OLD, "2.19.5": NEW}  # for the files that need a third version
RESTING = {"PAUSED", "SUCCEEDED", "FAILED", "ABORTED", "ROLLED_BACK"}


def read_case(path):
    """The options of its cluster, and its steps with their indented lines."""
    options, steps = {}, []
    text = path.read_text()
    if "2.19.5" in text:
        text = re.sub(r"2\.19\.\d", lambda version: EARLIER[version[0]], text)
        options["from"] = EARLIER[OLD]
    for line in text.splitlines():
        if line.startswith("cluster "):
            options |= dict(option.split("=") for option in line.split()[1:])
        elif line.startswith(" "):
            steps[-1][1].append(line.strip())
        elif line and not line.startswith("#"):
            steps.append((line, []))
    return options, steps


class ShopCase(unittest.TestCase):
    maxDiff = None

    def remove(self):
        drover.down()
        if any(spec.name == NAME for spec in specs.all_specs()):
            clusters.remove(NAME)

    def start(self, nodes, prepare=None, version=OLD):
        """With the indexes and documents of the model."""
        self.remove()
        self.addCleanup(self.remove)
        clusters.bring_up(NAME, version, three_nodes.HOSTS[:nodes], 1, "256m", "plain", None, prepare=prepare)
        self.spec = specs.load(NAME)
        self.call = self.spec.client.call
        self.call("PUT", "/logs", {"settings": {"number_of_shards": nodes, "number_of_replicas": 1}})
        self.write(10 * nodes)
        if nodes > 1:
            self.call("PUT", "/users", {"settings": {"number_of_replicas": 2}})
            self.write(10, "users")
            clusters.wait_complete(self.spec, 60)
        self.call("POST", "/_refresh")

    def write(self, count, index="logs"):
        for _ in range(count):
            self.call("POST", f"/{index}/_doc", {"text": "a few words"})

    def container(self, member):
        return faults.inspect(member.host, f"{NAME}-{member.name}")


class CasesTest(ShopCase):
    def tags(self):
        return sorted(self.container(member)["Config"]["Image"].rpartition(":")[2] for member in self.spec.members)

    def documents(self):
        self.await_primaries()
        self.ask("POST", "/_refresh")
        return self.ask("GET", "/_count")["count"]

    def ask(self, method, path):
        """Also a node that a rollback has closed, at the port on its host's loopback address."""
        for member in self.spec.members:
            container = self.container(member)
            if not container or not container["State"]["Running"] or CLOSED not in container["Config"]["Labels"]:
                continue
            bindings = itertools.chain(*filter(None, container["NetworkSettings"]["Ports"].values()))
            [port] = [one["HostPort"] for one in bindings if one["HostIp"] == "127.0.0.1"]
            request = ["curl", "-sSf", "--noproxy", "*", "-m", "70", "-X", method, f"http://127.0.0.1:{port}{path}"]
            return json.loads(run(hosts.entered(network.namespace_path(member.host), request)).stdout)
        return self.call(method, path)

    def write_if_open(self, count):
        """As in the model, a closed cluster takes none."""
        containers = [self.container(member) for member in self.spec.members]
        if not all(one and CLOSED in one["Config"]["Labels"] for one in containers):
            self.write(count)

    def await_primaries(self):
        def have_started():
            with contextlib.suppress(LabError):
                return not self.ask("GET", "/_cluster/health?wait_for_status=yellow&timeout=5s")["timed_out"]
            return False

        wait_until("the primaries", have_started, 120)

    def starts(self):
        """Of the nodes' containers that run, by ID."""
        found = [self.container(member) for member in self.spec.members]
        return {one["Id"]: one["State"]["StartedAt"] for one in found if one and one["State"]["Running"]}

    def interrupt(self, command, count, what):
        before, seen = self.starts(), set()

        def has_happened():
            now = self.starts()
            seen.update(before.keys() - now.keys() if what.startswith("stop") else now.keys() - before.keys())
            return len(seen) >= count or command.process.poll() is not None

        wait_until(f"{count} {what}", has_happened, PATIENCE, every=0.1)
        command.process.send_signal(signal.SIGINT)

    def type(self, line, details):
        self.last_command = line
        with three_nodes.command(*line.replace("REPOSITORY:", images.reference("")).split()[1:]) as command:
            for words in map(str.split, details):
                if words[0] == "interrupt":
                    self.interrupt(command, int(words[2]), words[3])
            self.exit, self.output = command.end()
        print(f"\n$ {line}\n{self.output}exit {self.exit}", file=sys.stderr)

    def rollouts(self):
        return json.loads(drover.cli("rollout", "ls", "-o", "json").stdout)["rollouts"]

    def states(self):
        return {rollout["state"].removeprefix("ROLLOUT_STATE_") for rollout in self.rollouts()}

    def member(self, name):
        if name == "upgraded":
            return next(member for member in self.spec.members if not self.container(member)["Config"]["Image"].endswith(OLD))
        return next(member for member in self.spec.members if member.name == name)

    def up_by_hand(self, member, tag):
        file = self.spec.folder(member.host) / "docker-compose.yml"
        write_file(file, file.read_text().replace(self.container(member)["Config"]["Image"], images.reference(tag)))
        hosts.compose(member.host, NAME, "up", "-d")

        def has_settled():
            with contextlib.suppress(LabError):
                return Cluster([member.endpoint]).call("GET", "/", timeout=5)
            return faults.has_failed(member.host, f"{NAME}-{member.name}")

        wait_until(f"{member.name} on {tag}", has_settled, PATIENCE)

    def step(self, line, details):
        match line.split():
            case ["drover", *_]:
                self.type(line, details)
            case ["again"]:
                self.type(self.last_command, details)
            case ["wait", *seconds]:
                time.sleep(int(seconds[0]) if seconds else 0)
                wait_until("the rollout", lambda: self.states() <= RESTING, PATIENCE, every=1)
            case ["write", count]:
                self.write_if_open(int(count))
            case ["delete", "snapshots"]:
                for rollout in self.rollouts():
                    drover.cli("snapshot", "delete", NAME, f"drover-{rollout['id']}", "--yes")
            case ["stop", node]:
                hosts.compose(self.member(node).host, NAME, "stop")
                wait_until("Drover's verdict", lambda: "ROLLING" not in self.states(), PATIENCE, every=1)
            case ["start", node]:
                hosts.compose(self.member(node).host, NAME, "start")
                self.await_primaries()
            case ["up", node, tag]:
                self.up_by_hand(self.member(node), tag)
            case ["restart", "controller"]:
                drover.end_controller(0)
                drover.start_controller()
            case _:
                self.fail(f"the lab has no step `{line}`")

    def expect(self, detail):
        what, _, wanted = detail.partition(" ")
        seen = {"exit": lambda: str(self.exit), "runs": lambda: " ".join(self.tags()), "documents": lambda: str(self.documents())}
        if what in seen:
            self.assertEqual(seen[what](), wanted, detail)
        elif what != "interrupt":
            self.assertEqual(wanted in self.output, what == "says", detail)

    def play(self, options, steps):
        for version, build in set(re.findall(r"(2\.19\.\d)-(\w+)", str(steps))):
            if build in FAULTS:
                faults.image(FAULTS[build], version, tag=f"{version}-{build}")
            else:
                registry.tag(version, "opensearch", f"{version}-{build}", f"BUILD={build}")
        with exclusive():
            images.ensure([options.get("from", OLD)])
        self.start(int(options["nodes"]), version=options.get("from", OLD))
        with exclusive():
            drover.up(BIN, self.spec.hosts)
        rules = f"rules: {{join_timeout: 90s, min_healthy_time: {options.get('watch', 0)}s}}"
        text = re.sub(r"(?m)^rules: .*", rules, FILE.read_text())
        write_file(FILE, re.sub(r"(?m)^snapshot: .*\n", "", text) if options.get("repository") == "no" else text)
        drover.cli("cluster", "apply", str(FILE))
        self.follow(steps)

    def follow(self, steps):
        for line, details in steps:
            self.step(line, details)
            for detail in details:
                self.expect(detail)

    def test_fixed_build_brings_back_red_shards(self):
        """The model has no index that gains its only copy on a node after the checks."""
        upgrade = f"drover upgrade shop --to {NEW} --image REPOSITORY:{NEW}"
        registry.tag(NEW, "opensearch", f"{NEW}-fixed", "BUILD=fixed")
        self.play({"nodes": 3, "watch": 60}, [(f"{upgrade}-crashes --yes", ["interrupt after 1 start", "exit 9"])])
        name = self.member("upgraded").name
        wait_until(name, lambda: name in str(self.call("GET", "/_cat/nodes?format=json")), PATIENCE)
        self.call("PUT", "/import", {"settings": {"number_of_replicas": 0, "routing.allocation.require._name": name}})
        self.write(5, "import")
        self.call("PUT", "/import/_settings", {"index.routing.allocation.require._name": None})
        waive = "--waive P16 --reason import"
        ending = ["exit 0", f"runs {NEW}-fixed {NEW}-fixed {NEW}-fixed", "documents 45"]
        self.follow([("wait", []), (f"{upgrade}-fixed {waive} --continue --yes", ending)])

    def test_dead_host_is_the_owners_decision(self):
        self.play({"nodes": 3}, [(f"drover upgrade shop --to {NEW} --image REPOSITORY:{NEW}-exits --yes", ["exit 5"])])
        host = self.member("os-3").host
        self.addCleanup(hosts.start, [host])
        hosts.kill(host)
        wait_until("the controller to miss the host", lambda: host not in drover.connected(), PATIENCE, every=1)
        for goal in (f"upgrade shop --to {NEW}", "repair shop"):
            self.follow([(f"drover {goal} --continue --yes", ["exit 2", "says gone for good"])])

    def test_host_that_dies_in_a_roll_takes_three_commands(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        upgrade = f"drover upgrade shop --to {NEW} --continue --yes"
        self.play({"nodes": 3}, [(upgrade, ["interrupt after 2 starts", "exit 9"])])
        host = max(self.spec.members, key=lambda member: self.container(member)["State"]["StartedAt"]).host
        self.addCleanup(hosts.start, [host])
        hosts.kill(host)
        wait_until("the controller to miss the host", lambda: host not in drover.connected(), PATIENCE, every=1)
        revoke, remove = f"drover host revoke {host}", "drover host add --cluster shop"
        self.follow([("drover status", ["says Drover waits up to", f"says {revoke}", f"says {remove}"]),
                     (f"{revoke} --yes", ["exit 0"]), (f"{remove} --yes", ["exit 0", "says with 2 nodes"]),
                     (upgrade, ["exit 0", "documents 40"])])
        self.assertEqual([node["version"] for node in self.call("GET", "/_nodes")["nodes"].values()], [NEW] * 2)


def add_cases():
    for path in sorted(CASES.glob("*.txt")):
        case = read_case(path)
        if case[0].get("lab") == "yes":
            setattr(CasesTest, f"test_{path.stem}", lambda self, case=case: self.play(*case))


class ContractTest(ShopCase):
    def assert_agreement(self, state):
        """The real cluster takes a moment to settle in a state."""
        model = run([BIN / "drover_commands", "--describe-model", state]).stdout
        real = []

        def agrees():
            real[:] = [run([BIN / "drover_commands", "--describe-cluster", FILE]).stdout]
            return real[0] == model

        with contextlib.suppress(LabError):
            wait_until(state, agrees, 20, every=1)
        with self.subTest(state):
            self.assertEqual(real[0], model)

    def set(self, name, value):
        self.call("PUT", "/_cluster/settings", {"transient": {name: value}})

    def recover_slowly(self):
        self.call("PUT", "/users/_settings", {"number_of_replicas": 1})
        self.set("indices.recovery.max_bytes_per_sec", "10b")
        self.call("POST", "/_flush")
        self.call("PUT", "/users/_settings", {"number_of_replicas": 2})
        self.assert_agreement("recovering")
        self.set("indices.recovery.max_bytes_per_sec", None)
        for replicas in (1, 2):
            self.call("PUT", "/users/_settings", {"number_of_replicas": replicas})
        clusters.wait_complete(self.spec, 120)

    def fail_a_primary(self):
        """The cluster manager refuses the index unless it has the file itself."""
        manager = self.call("GET", "/_cat/cluster_manager?format=json")[0]["node"]
        node = next(member for member in self.spec.members if member.name != manager)
        three_nodes.stop_words(self.spec, node.host).unlink()
        analysis = {"analyzer": {"default": {"type": "stop", "stopwords_path": "analysis/stop.txt"}}}
        index = {"number_of_replicas": 0, "routing.allocation.require._name": node.name, "analysis": analysis}
        self.call("PUT", "/products?wait_for_active_shards=0", {"settings": index})
        shards = "/_cluster/state/routing_table/products?filter_path=**.failed_attempts"
        wait_until("five failures", lambda: '"failed_attempts": 5' in json.dumps(self.call("GET", shards)), 60)
        self.call("PUT", "/products/_settings", {"index.routing.allocation.require._name": None})
        self.assert_agreement("failed-primary")
        self.call("DELETE", "/products")

    def trip_a_breaker(self):
        self.set("indices.breaker.request.limit", "1b")
        with contextlib.suppress(LabError):
            self.call("POST", "/logs/_search", {"aggs": {"texts": {"terms": {"field": "text.keyword"}}}})
        self.set("indices.breaker.request.limit", None)
        self.assert_agreement("tripped-breaker")

    def test_states(self):
        self.start(3, three_nodes.with_stop_words)
        self.assert_agreement("idle")
        self.recover_slowly()
        self.fail_a_primary()
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snap", "max_snapshot_bytes_per_sec": "200b"}})
        self.call("PUT", "/_snapshot/backups/slow")
        self.assert_agreement("snapshot")
        self.call("DELETE", "/_snapshot/backups/slow", timeout=PATIENCE)
        self.trip_a_breaker()
        for member in self.spec.members[1:]:
            hosts.compose(member.host, NAME, "stop")
        self.assert_agreement("no-quorum")


add_cases()

if __name__ == "__main__":
    main()
