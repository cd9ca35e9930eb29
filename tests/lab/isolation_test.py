#!/usr/bin/env python3
"""Lab hosts and their containers reach nothing outside the lab. Only this test's own listeners are ever dialled."""

import ipaddress
import json
import socket
import sys
import unittest

from drover_lab import base_image, check, hosts, images, network, settings
from drover_lab.shell import exclusive, run

# Outside the lab's subnet, but assigned to its bridge during the test: no packet leaves the machine even if the test fails.
OUTSIDE = "10.77.1.1"


def in_container(mode, script):
    return hosts.docker("h1", "run", "--rm", "--network", mode, base_image.reference(), "bash", "-c", script)


def connects(mode, address):
    with socket.create_server((address, 0)) as listener:
        return in_container(mode, f"timeout 10 bash -c ': <> /dev/tcp/{address}/{listener.getsockname()[1]}'; echo $?") == "0\n"


class IsolationTest(unittest.TestCase):
    def test_only_the_lab_subnet_is_routed_off_a_host(self):
        for host in ("h1", "h2", "h3"):
            for family, allowed in (("-4", {"10.77.0.0/24"}), ("-6", {"fe80::/64"})):
                routes = json.loads(run(["ip", "-j", family, "-n", network.namespace(host), "route", "show", "dev", "eth0"]).stdout)
                self.assertLessEqual({route["dst"] for route in routes}, allowed)

    def test_engines_use_no_proxy(self):
        self.assertEqual(hosts.docker("h1", "info", "--format", "{{.HTTPProxy}}{{.HTTPSProxy}}").strip(), "")

    def test_containers_have_no_outside_name_server(self):
        for mode in ("bridge", "host"):
            servers = in_container(mode, "sed -n 's/^nameserver//p' /etc/resolv.conf").split()
            self.assertEqual({ipaddress.ip_address(server).is_loopback for server in servers}, {True})

    def test_a_listener_outside_the_subnet_is_unreachable(self):
        run(["ip", "addr", "replace", f"{OUTSIDE}/32", "dev", settings.BRIDGE])
        self.addCleanup(run, ["ip", "addr", "del", f"{OUTSIDE}/32", "dev", settings.BRIDGE])
        for mode in ("bridge", "host"):
            self.assertTrue(connects(mode, settings.BRIDGE_ADDRESS))
            self.assertFalse(connects(mode, OUTSIDE))
        # With a route, the same listener answers.
        route = ["ip", "-n", network.namespace("h1"), "route"]
        run([*route, "add", OUTSIDE, "via", settings.BRIDGE_ADDRESS])
        self.addCleanup(run, [*route, "del", OUTSIDE])
        self.assertTrue(connects("bridge", OUTSIDE))


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure(["2.17.1"])
    unittest.main()
