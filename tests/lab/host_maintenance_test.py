#!/usr/bin/env python3
"""Drains and reboots of hosts that clusters share, under load.

Usage: host_maintenance_test.py BIN_DIRECTORY [TEST...]. The policy's `reboot` only creates a file; the test then reboots the
lab host.
"""

import json
import re
import subprocess
import sys
import unittest

from drover_lab import check, clusters, drover, hosts, images, load, secured, settings, specs
from drover_lab.shell import exclusive, run, wait_until, write_file

HOSTS = ["h1", "h2", "h3"]
VERSION = "2.19.4"
ACTIONS = """actions:
  reboot: {{run: [/usr/bin/touch, {request}], reboots: true, if_exists: {required}}}
  broken: {{run: [/usr/bin/false]}}
reach: [9200]
"""


def command(*arguments):
    return [drover.program("drover"), "--address", drover.TARGET, *arguments]


def cli(*arguments, code=0):
    done = run(command(*arguments), check=False, timeout=900)
    print(f"$ drover {' '.join(map(str, arguments))}\n{done.stdout}{done.stderr}", flush=True)
    assert done.returncode == code, f"exit code {done.returncode}, expected {code}"
    return done.stdout + done.stderr


def query(*arguments):
    return json.loads(drover.cli(*arguments, "-o", "json").stdout)


def drain_state(host):
    shown = next(one for one in query("host", "ls")["hosts"] if one["name"] == host and not one["revoked"])
    return (shown.get("drain") or {}).get("state", "")


def running(host):
    """The IDs of the running containers."""
    return set(hosts.docker(host, "ps", "--quiet").split())


def reboot(host):
    hosts.reboot(host)
    drover.start_agent(host)
    drover.await_connected([host])


def set_actions(host, allowed):
    drover.end_agent(host, drover.STOP_PATIENCE)
    drover.write_policy(host)
    if allowed:
        actions = ACTIONS.format(request=hosts.folder(host) / "reboot-requested", required=hosts.folder(host) / "reboot-required")
        write_file(drover.policy_path(host), drover.policy_path(host).read_text(encoding="utf-8") + actions, mode=0o600)
    drover.start_agent(host)
    drover.await_connected([host])


class MaintenanceCase(unittest.TestCase):
    def setUp(self):
        for spec in specs.all_specs():  # every cluster on a host would be drained
            self.remove(spec.name)
        for host in HOSTS:
            set_actions(host, True)
            self.addCleanup(set_actions, host, False)

    def remove(self, name):
        load.discard(name)
        drover.cli("cluster", "remove", name, "--yes", check=False)
        clusters.remove(name)

    def add_cluster(self, name, on, restart, per_host=1, offset=0, repository="opensearch"):
        self.addCleanup(self.remove, name)
        clusters.bring_up(name, VERSION, on, per_host, "200m", "plain", offset, repository)
        clusters.seed(name, 1, 2, 1, 200)
        for host in on:
            ids = hosts.docker(host, "ps", "--quiet", "--filter", f"label=com.docker.compose.project={name}").split()
            hosts.docker(host, "update", "--restart", restart, *ids)
        cli("cluster", "apply", settings.LAB / "clusters" / f"{name}.yaml")

    def expect_intact(self, name, nodes):
        status = clusters.status(name)
        self.assertEqual((status["health"]["status"], len(status["nodes"])), ("green", nodes), status)
        self.assertNotIn("cluster.routing", json.dumps(status["settings"]))


class LongSharedHostsTest(MaintenanceCase):
    def test_a_killed_playbook_and_a_reboot_of_the_other_hosts(self):
        names = {"starts": "always", "stays": "no"}
        for offset, (name, restart) in enumerate(names.items()):
            self.add_cluster(name, HOSTS, restart, offset=10 * offset)
            load.start(name, 5, None)
        before = {host: running(host) for host in HOSTS}

        self.killed_playbook("h2")
        self.reboot_campaign(["h1", "h3"])

        self.assertEqual({host: running(host) for host in HOSTS}, before, "the same containers run")
        for name in names:
            counts = load.stop(name)
            print(name, counts, flush=True)
            self.assertGreater(counts["acknowledged"], 100)
            self.assertEqual((counts["lost"], counts["red"], counts["verified"]), (0, 0, counts["acknowledged"]))
            self.expect_intact(name, 3)

    def killed_playbook(self, host):
        cli("host", "drain", host, "--reason", "kernel", "--for", "20s", "--yes")
        self.assertEqual(running(host), set())
        self.assertIn("P29", cli("host", "drain", "h3", "--yes", code=2))
        drover.end_controller(0)
        drover.start_controller()
        drover.await_connected(HOSTS)
        wait_until("the hold to expire", lambda: drain_state(host) == "DRAIN_STATE_OVERDUE", 180, 2)
        self.assertIn(f"the nodes on {host} are still held down", cli("status"))
        self.assertIn(f'drover_host_drain{{host="{host}",state="overdue"}} 1', drover.cli("metrics").stdout)
        cli("host", "drain", host, "--yes")
        self.assertEqual(running(host), set())

        # The playbook runs again. Its reboot starts one of the nodes, so its second drain has to stop that one again.
        reboot(host)
        wait_until("the node with restart: always", lambda: "started again without Drover" in cli("host", "show", host), 60, 2)
        cli("host", "drain", host, "--yes")
        self.assertEqual(running(host), set())
        cli("host", "undrain", host)
        self.assertIn("is not drained", cli("host", "undrain", host))

    def reboot_campaign(self, due):
        for host in due:
            write_file(hosts.folder(host) / "reboot-required", "")
        rebooted = []
        with subprocess.Popen(command("host", "reboot", "--all", "--yes", "--timeout", "20m")) as campaign:
            def requested():
                return [host for host in HOSTS if (hosts.folder(host) / "reboot-requested").exists()]

            while campaign.poll() is None:
                wait_until("a reboot request", lambda: requested() or campaign.poll() is not None, 1200, 0.5)
                for host in requested():
                    self.assertEqual([len(running(one)) for one in HOSTS], [0 if one == host else 2 for one in HOSTS])
                    (hosts.folder(host) / "reboot-requested").unlink()
                    (hosts.folder(host) / "reboot-required").unlink()
                    reboot(host)
                    rebooted.append(host)
        self.assertEqual((campaign.returncode, sorted(rebooted)), (0, due))
        self.assertIn("not needed", cli("host", "reboot", "--all", "--yes"))


class LongOneHostTest(MaintenanceCase):
    def test_accepted_downtime_and_a_failed_action(self):
        self.add_cluster("alone", ["h1"], "no", per_host=2)
        self.assertIn("H1", cli("host", "drain", "h1", "--yes", code=2))
        self.assertIn("has no action 'missing'", cli("host", "run", "missing", "h1", "--yes", code=1))
        self.assertIn("has no node", cli("host", "drain", "h2", "--yes"))
        self.assertEqual(len(running("h1")), 2)

        cli("host", "run", "broken", "h1", "--accept-downtime", "--yes", code=5)
        self.assertEqual((drain_state("h1"), running("h1")), ("DRAIN_STATE_OVERDUE", set()))
        cli("host", "undrain", "h1")
        self.expect_intact("alone", 2)
        campaign = query("status")["campaigns"]["campaigns"][0]["id"]
        self.assertIn("broken on h1 failed", cli("rollout", "show", campaign))
        cli("rollout", "abort", campaign, "--yes")


class LongClosedPortsTest(MaintenanceCase):
    """Security is on, and REST goes through the agents."""

    def test_a_reboot_with_pending_edits_and_a_removed_container(self):
        secured.ensure([VERSION])
        self.add_cluster("closed", HOSTS, "no", repository="opensearch-security")
        file = settings.LAB / "clusters/closed.yaml"
        text = re.sub("endpoints: .*", "endpoints: {via: agents, scheme: https, port: 9200}", file.read_text(encoding="utf-8"))
        write_file(file, re.sub("tls: .*", "tls: {trust: agent}", text))
        cli("cluster", "apply", file)
        self.reboot_with_pending_edits("h1")

        cli("host", "drain", "h3", "--yes")
        hosts.docker("h3", "rm", *hosts.docker("h3", "ps", "--all", "--quiet").split())
        self.assertIn("its container no longer exists", cli("host", "undrain", "h3", code=5))
        self.assertEqual(running("h3"), set())
        cli("host", "undrain", "h3")
        self.expect_intact("closed", 3)

    def reboot_with_pending_edits(self, host):
        (container,) = running(host)
        hosts.docker(host, "exec", container, "touch", "/usr/share/opensearch/config/synonyms.txt")
        compose = next((hosts.folder(host) / "projects/closed").glob("*compose.y*ml"))
        before = compose.read_text(encoding="utf-8")
        self.assertIn(f":{VERSION}", before)
        write_file(compose, before.replace(f":{VERSION}", ":2.19.9"))
        request = hosts.folder(host) / "reboot-requested"
        with subprocess.Popen(command("host", "reboot", host, "--always", "--yes", "--timeout", "10m")) as campaign:
            wait_until("the reboot request", lambda: request.exists() or campaign.poll() is not None, 600, 0.5)
            request.unlink()
            self.assertEqual(running(host), set())
            reboot(host)
        self.assertEqual((campaign.returncode, running(host)), (0, {container}))
        write_file(compose, before)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        if not set(HOSTS) <= set(hosts.names()):
            hosts.bring_up(len(HOSTS), "h2")
        images.ensure([VERSION])
        drover.up(sys.argv[1], HOSTS)
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
