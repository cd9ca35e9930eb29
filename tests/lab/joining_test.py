#!/usr/bin/env python3
"""A node that cannot join gives its cause within half a minute, or is not stopped. Usage: joining_test.py BIN [TEST...]"""

import time

from drover_lab import hosts, network, settings
from drover_lab.engine import entered
from drover_lab.shell import run, wait_until, write_file
from drover_lab.three_nodes import NAME, event_times
from health_test import HealthCase, main

REFUSED = 2
HOST = "h2"
RESTART = ("restart", NAME, "--members", "os-2", "--yes")
# The half minute, and the time until the command has printed it.
PATIENCE = 40
# New connections to the container's transport port.
INBOUND = ["DOCKER-USER", "-p", "tcp", "--dport", "9300", "--syn", "!", "-d", f"{settings.host_address(HOST)}/24", "-j", "DROP"]


def iptables(*arguments):
    run(entered(network.namespace_path(HOST), ["iptables", "-w", *arguments]))


class LongTest(HealthCase):
    def setUp(self):
        self.start(rules="min_healthy_time: 0s")
        self.node = self.spec.members[1]
        self.file = self.spec.folder(HOST) / "docker-compose.yml"
        self.original = self.file.read_text(encoding="utf-8")

    def set_seed_hosts(self, seeds):
        [line] = [line for line in self.original.splitlines() if "discovery.seed_hosts=" in line]
        write_file(self.file, self.original.replace(line, f"      - discovery.seed_hosts={seeds}"))

    def restart_until(self, cause):
        restart = self.begin(*RESTART)
        wait_until(f"a wait that says {cause}", lambda: cause in restart.text() or restart.process.poll() is not None, 180, every=0.5)
        self.assertIn(cause, restart.text())
        self.assertLess(time.time() - event_times(self.node, "start", self.began)[-1], PATIENCE)
        return restart

    def test_firewall(self):
        iptables("-I", *INBOUND)
        try:
            restart = self.restart_until("from its log: ")
            self.assertRegex(restart.text(), "can reach its transport port|connect_timeout")
        finally:
            iptables("-D", *INBOUND)
        self.finish(restart, 0)

    def test_outdated_seed_hosts(self):
        self.set_seed_hosts("10.77.0.91:9300,10.77.0.92:9300")
        self.assertIn("has no address of another node (10.77.0.91:9300,10.77.0.92:9300)", self.drover(*RESTART, status=REFUSED))
        self.assertEqual(self.touched(), [])
        self.set_seed_hosts("old-1,10.77.0.91:9300")
        restart = self.restart_until("no other cluster manager answers at 10.77.0.91:9300; failed to resolve old-1")
        self.assertIn("after the restart: old-1,10.77.0.91:9300", restart.text())
        self.assertIn("failed to resolve old-1", self.health()[HOST][1])
        write_file(self.file, self.original)
        hosts.compose(HOST, NAME, "up", "-d")
        self.finish(restart, 0)


if __name__ == "__main__":
    main()
