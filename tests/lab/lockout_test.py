#!/usr/bin/env python3
"""A secured node with the Security plugin's default `ip` limiter never blocks Drover. Usage: lockout_test.py BIN [TEST...]"""

import json
import re
import sys
import unittest

from admin_password_test import PROJECT, SecuredCase
from drover_lab import check, drover, hosts, terminal
from drover_lab.shell import exclusive, write_file
from safeguards_test import HOME
from single_host_test import BIN, HOST

API = "/_plugins/_security/api"
ALLOWED_TRIES = 10  # by default
CONFIG = """_meta: {type: config, config_version: 2}
config:
  dynamic:
    authc:
      basic:
        http_enabled: true
        order: 0
        http_authenticator: {type: basic, challenge: true}
        authentication_backend: {type: intern}
    auth_failure_listeners:
      ip_rate_limiting: {type: ip}
"""
FIRST, SECOND = "lab-First-41c7e0!", "lab-Second-93ab52!"
STATUS = ("status", ".", "--user", "owner", "--password-file", "password")


class LockoutTest(SecuredCase):
    def set_password(self, password):
        self.call("PUT", f"{API}/internalusers/owner", {"password": password, "backend_roles": ["admin"]})

    def refusals(self):
        return hosts.docker(HOST, "logs", self.containers()["opensearch"]["Id"]).count("Authentication finally failed for owner")

    def test_a_changed_password(self):
        write_file(self.directory / "config.yml", CONFIG, mode=0o644)
        self.start_secured(PROJECT.replace('volumes: ["', f'volumes: ["./config.yml:{HOME}/config/opensearch-security/config.yml:ro", "'))
        self.set_password(FIRST)
        self.on_a_single_host()
        self.in_a_fleet()

    def on_a_single_host(self):
        """Each command discovers the cluster, first without a password."""
        self.variables |= {"DROVER_LOCAL_IDLE": "0s"}
        write_file(self.directory / "password", FIRST)
        for _ in range(ALLOWED_TRIES + 1):
            self.expect(self.drover(*STATUS), 0)
        self.set_password(SECOND)
        for _ in range(ALLOWED_TRIES + 1):
            self.assertIn("(401)", self.drover(*STATUS).stderr)
        self.assertIn(self.refusals(), (1, 2))
        write_file(self.directory / "password", SECOND)
        self.expect(self.drover(*STATUS), 0)

    def in_a_fleet(self):
        policy, text = re.findall(r":\n\n(.*?)\n\n", self.expect(self.join(), 0), re.DOTALL)
        write_file(drover.policy_path(HOST), policy)
        write_file(drover.HOME / "joined.yaml", re.sub(r"/etc/drover/[\w.-]+", str(self.directory / "password"), text))
        drover.start_agent(HOST)
        drover.await_connected([HOST])
        name = json.loads(drover.cli("cluster", "apply", str(drover.HOME / "joined.yaml"), "-o", "json").stdout)["cluster"]["name"]

        def problem():
            return json.loads(drover.cli("cluster", "show", name, "-o", "json").stdout)["problem"]

        self.assertEqual(problem(), "")
        before = self.refusals()
        self.set_password(FIRST)
        for _ in range(ALLOWED_TRIES + 1):
            self.assertIn("refused user owner (401)", problem())
            drover.cli("cluster", "check", name, check=False)
        self.assertIn(self.refusals() - before, (1, 2))
        self.set_password(SECOND)
        update = [str(BIN / "drover"), "host", "add", "--cluster", name, "--yes"]
        self.expect(terminal.execute(HOST, update, self.directory, {"DROVER_ADDRESS": drover.TARGET}), 0)
        self.assertEqual(problem(), "")


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
    unittest.main()
