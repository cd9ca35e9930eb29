#!/usr/bin/env python3
"""Two controllers on PostgreSQL fail during an upgrade and a host reboot, under load. Usage: failover_test.py BIN_DIRECTORY [TEST...]."""

import json
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path

from drover_lab import check, clusters, drover, evidence, hosts, images, load, network, settings, summary
from drover_lab.engine import entered
from drover_lab.shell import exclusive, run, wait_until, write_file
from host_maintenance_test import running, set_actions

sys.path.append(str(Path(__file__).parent.parent / "postgres"))
from server import Server

NAME = "failover"
OLD, NEW = "2.19.1", "2.19.4"
HOSTS = ["h1", "h2", "h3"]
HOME = drover.HOME


def lab(*arguments):
    return run([settings.SOURCE / "lab", *arguments], timeout=900)


class Controller:
    def __init__(self, machine, servers):
        self.machine, self.home, self.process = machine, HOME / machine, None
        self.address = f"{settings.host_address(machine)}:{settings.CONTROLLER_PORT}"
        self.sockets = self.home / "postgres"
        self.sockets.mkdir(parents=True)
        for number, server in enumerate(servers):
            (self.sockets / str(number)).symlink_to(server.directory)
        url = f"postgresql://drover@/drover?host={self.sockets}/0,{self.sockets}/1&application_name={machine}"
        write_file(self.home / "config", json.dumps({
            "data_folder": str(self.home / "data"), "control_socket": str(self.home / "sock"), "agent_address": self.address,
            "agent_listen": self.address,
            "database": {"url": url, "fleet_key_file": str(HOME / "fleet.key")}}))
        self.argv = [drover.program("drover-controller"), "--config", self.home / "config"]
        self.target = f"unix://{self.home}/sock"

    def start(self):
        self.process = drover.spawn(entered(network.namespace_path(self.machine), self.argv), self.home / "log", None)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def ask(self, *arguments):
        return run([drover.program("drover"), "--address", self.target, *arguments], check=False, timeout=60)

    def leads(self):
        """A standby would relay the question, and wait for a lost leader."""
        return "serves agents" in (self.home / "log").read_text().rpartition("this controller ")[2]


class FailoverCase(unittest.TestCase):
    # Namespaces without an Engine.
    machines = ("h8", "h9")

    def setUp(self):
        drover.down()
        self.addCleanup(drover.down)
        drover.choose_programs(BIN)
        self.primary = self.enterContext(Server())
        self.primary.sql("CREATE DATABASE drover OWNER drover")
        self.replica = self.enterContext(Server(self.primary))
        self.primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")
        self.primary.sql("SELECT pg_reload_conf()")
        wait_until("the replica", lambda: self.primary.sql("SELECT sync_state FROM pg_stat_replication") == "sync", 60)
        self.leader, self.standby = (Controller(machine, [self.primary, self.replica]) for machine in self.machines)
        run([*self.leader.argv, "init"])
        for controller in (self.leader, self.standby):
            if controller.machine not in HOSTS:
                network.add_host(controller.machine)
                self.addCleanup(network.remove_host, controller.machine)
            controller.start()
            self.addCleanup(controller.kill)
            self.addCleanup(lambda log=controller.home / "log": print(log.read_text()))
            wait_until("the leader", self.leader.leads, 60)
        # An earlier run had other hardware addresses.
        for host in HOSTS:
            run(["ip", "-n", network.namespace(host), "neigh", "flush", "all"])
        run(["ip", "neigh", "flush", "dev", network.BRIDGE])
        drover.ADDRESS, drover.TARGET, drover.SOCKET = self.leader.address, self.leader.target, self.leader.home / "sock"
        for host in HOSTS:
            drover.join(host)
            drover.start_agent(host)
        drover.await_connected(HOSTS)
        # The agents joined at the leader's address, and learn that of the standby.
        self.addCleanup(lab, "down", "--cluster", NAME)
        lab("cluster", "up", NAME, "--version", OLD, "--hosts", ",".join(HOSTS), "--port-offset", "70")
        lab("cluster", "seed", NAME, "--indices", "2", "--docs", "1000")
        drover.cli("cluster", "apply", settings.LAB / f"clusters/{NAME}.yaml")

    def await_takeover(self, what, since):
        wait_until("the takeover", self.standby.leads, 60, 0.3)
        led = time.monotonic()
        self.leader, self.standby = self.standby, self.leader
        drover.TARGET, drover.SOCKET = self.leader.target, self.leader.home / "sock"
        drover.await_connected(HOSTS)
        print(f"{what}: new leader after {led - since:.1f} s, all agents after {time.monotonic() - since:.1f} s", flush=True)


class LongUpgradeTest(FailoverCase):
    def touched_nodes(self):
        return sum(OLD not in hosts.docker(host, "ps", "--filter", f"name={NAME}", "--format", "{{.Image}}") for host in HOSTS)

    def lose_the_machine(self):
        """Its packets vanish, as if it had lost power."""
        lost = self.leader
        network.set_link(lost.machine, "down")
        lost.kill()
        self.await_takeover("machine lost", time.monotonic())
        network.set_link(lost.machine, "up")
        lost.start()

    def freeze(self):
        frozen = self.leader
        frozen.process.send_signal(signal.SIGSTOP)
        since = time.monotonic()
        wait_until("the takeover", self.standby.leads, 60, 0.3)
        self.assertEqual(frozen.process.poll(), -signal.SIGKILL, "it could wake up beside the new leader")
        self.await_takeover("frozen", since)
        frozen.start()

    def cut_off_from_the_database(self):
        isolated = self.leader
        isolated.sockets.rename(isolated.home / "away")
        self.primary.sql(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '{isolated.machine}'")
        since = time.monotonic()
        self.assertIn("with changed cluster settings", " ".join(isolated.ask("status").stdout.split()))
        self.await_takeover("cut off", since)
        self.assertIn("waits for its database", " ".join(isolated.ask("status").stderr.split()))
        (isolated.home / "away").rename(isolated.sockets)

    def fail_the_database_over(self):
        self.primary.crash()
        wait_until("the lease ends", lambda: "waits for" in self.leader.ask("status").stderr, 60, 1)
        self.replica.sql("SELECT pg_promote()")
        since = time.monotonic()
        wait_until("the same leader", self.leader.leads, 60, 0.3)
        print(f"database failover: leads again {time.monotonic() - since:.1f} s after the promotion", flush=True)

    def test_an_upgrade_finishes_without_a_person(self):
        wait_until("a standby", lambda: "drover_controller_standbys 1" in self.leader.ask("metrics").stdout, 60, 0.5)
        identity = HOME / "alice.pem"
        drover.cli("operator", "create", "alice", "--role", "viewer", "--out", identity)
        evidence.save(NAME)
        lab("load", "start", NAME, "--rate", "5")
        self.addCleanup(load.discard, NAME)
        run([drover.program("drover"), "--address", drover.TARGET, "upgrade", NAME, "--to", NEW, "--yes", "--detach"], timeout=300)
        rollout = json.loads(drover.cli("rollout", "ls", "-o", "json").stdout)["rollouts"][0]["id"]
        # A remote client that has the addresses from its certificate file.
        watch = self.enterContext(subprocess.Popen([drover.program("drover"), "--certificate", identity, "rollout", "watch", rollout],
                                                   env={}))
        self.addCleanup(watch.kill)
        for fault, touched in ((self.lose_the_machine, 1), (self.freeze, 1), (self.cut_off_from_the_database, 2),
                               (self.fail_the_database_over, 3)):
            wait_until("a standby", lambda: "drover_controller_standbys 1" in self.leader.ask("metrics").stdout, 60, 0.5)
            wait_until(f"node {touched} stops", lambda wanted=touched: self.touched_nodes() >= wanted, 600, 1)
            state = json.loads(drover.cli("rollout", "show", rollout, "-o", "json").stdout)["state"]
            self.assertEqual(state, "ROLLOUT_STATE_ROLLING")
            fault()
        self.assertEqual(watch.wait(600), 0)
        self.assertNotIn("database.lost", drover.cli("events", "-o", "json").stdout)
        verdicts = summary.verdicts(evidence.compare(NAME), load.stop(NAME), NEW)
        print(*verdicts, sep="\n")
        self.assertEqual([verdict for verdict in verdicts if not verdict[0]], [])

        wait_until("a standby", lambda: "drover_controller_standbys 1" in self.leader.ask("metrics").stdout, 60, 0.5)
        since = time.monotonic()
        drover.cli("controller", "hand-over")
        self.await_takeover("handed over", since)


class LongRebootTest(FailoverCase):
    machines = ("h3", "h9")

    def test_the_leader_reboots_its_own_machine(self):
        wait_until("a standby", lambda: "drover_controller_standbys 1" in self.leader.ask("metrics").stdout, 60, 0.5)
        set_actions("h3", True)
        request, required = (hosts.folder("h3") / name for name in ("reboot-requested", "reboot-required"))
        write_file(required, "")
        before = {host: running(host) for host in HOSTS}
        lab("load", "start", NAME, "--rate", "5")
        self.addCleanup(load.discard, NAME)
        command = self.enterContext(subprocess.Popen([drover.program("drover"), "--address", self.standby.target, "host", "reboot", "h3",
                                                      "--yes"], env={}))
        self.addCleanup(command.kill)
        wait_until("the reboot request", lambda: request.exists() or command.poll() is not None, 600, 0.5)
        request.unlink()
        required.unlink()
        since = time.monotonic()
        hosts.reboot("h3")
        drover.start_agent("h3")
        self.await_takeover("rebooted", since)

        self.assertEqual(command.wait(600), 0)
        self.assertFalse(request.exists(), "the host was rebooted twice")
        self.assertEqual({host: running(host) for host in HOSTS}, before)
        counts = load.stop(NAME)
        self.assertEqual((counts["lost"], counts["red"], counts["verified"]), (0, 0, counts["acknowledged"]))
        status = clusters.status(NAME)
        self.assertEqual((status["health"]["status"], len(status["nodes"])), ("green", 3))
        self.assertNotIn("cluster.routing", json.dumps(status["settings"]))


if __name__ == "__main__":
    BIN = sys.argv.pop(1)
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(max(3, len(hosts.names())), "h2")
        images.ensure([OLD, NEW])
    unittest.main(warnings="ignore")
