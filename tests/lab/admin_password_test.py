#!/usr/bin/env python3
"""A secured node whose owner has only OPENSEARCH_INITIAL_ADMIN_PASSWORD. Usage: admin_password_test.py BIN [TEST...]"""

import sys
import unittest

from drover_lab import check, distribution, hosts, images, settings, terminal
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, wait_until, write_file
from repair_test import REPAIR, RepairCase
from safeguards_test import HOME, PORT, REFUSED
from single_host_test import BIN, HOST, NEW, OLD

VARIABLE = "OPENSEARCH_INITIAL_ADMIN_PASSWORD"
ENV_FILE = f"# secrets\nDB_PASSWORD=other\n{VARIABLE}='{distribution.ADMIN_PASSWORD}' # admin\n"
PROJECT = f"""services:
  opensearch:
    image: {images.reference(OLD, distribution.REPOSITORY)}
    restart: unless-stopped
    ports: ["{PORT}:9200"]
    environment:
      - discovery.type=single-node
      - OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m
      - {VARIABLE}=${{{VARIABLE}}}
      - path.repo=/snapshots
    volumes: ["data:{HOME}/data", "./snapshot-data:/snapshots"]
volumes:
  data:
"""


class SecuredCase(RepairCase):
    def start_secured(self, project=PROJECT):
        """The password is only in the shell."""
        distribution.ensure([OLD, NEW])
        write_file(self.directory / "compose.yaml", project)
        self.shell("install", "-d", "-o", "1000", "snapshot-data")
        self.shell(*self.compose, "up", "-d", **{VARIABLE: distribution.ADMIN_PASSWORD})
        ca, container = hosts.folder(HOST) / "demo-ca.pem", self.containers()["opensearch"]["Id"]
        wait_until("the demo installer", lambda: "### Success" in hosts.docker(HOST, "logs", container), 600, every=2)
        hosts.docker(HOST, "cp", f"{container}:{HOME}/config/root-ca.pem", str(ca))
        self.client = Cluster([f"https://{settings.host_address(HOST)}:{PORT}"],
                              Access(str(ca), "admin", distribution.ADMIN_PASSWORD, check_hostname=False))
        self.await_cluster()


class AdminPasswordTest(SecuredCase):
    def test_from_a_shell_to_an_env_file(self):
        self.start_secured()
        self.seed()
        self.assertRegex(self.expect(self.drover("outdated", "."), 0), rf"single-host +{OLD} +{NEW}")
        status, screen = terminal.converse(HOST, [str(BIN / "drover"), "plan", ".", "--to", NEW], self.directory, self.variables, 200)
        self.assertEqual(status, 0, screen)
        self.assertIn(f"only a shell has set {VARIABLE}", screen)
        self.assertNotIn(distribution.ADMIN_PASSWORD, screen)

        self.break_by_up()
        env = self.directory / ".env"
        print(self.expect(self.drover(*REPAIR), REFUSED, f"is empty. Put a strong value for {VARIABLE} in {env}"), file=sys.stderr)
        write_file(env, f"{VARIABLE}=admin\n")
        self.expect(self.drover(*REPAIR), REFUSED, "is too weak", "Cause      No custom admin password")
        write_file(env, ENV_FILE)
        self.expect(self.drover(*REPAIR, "--password-file", ".env"), 0)
        self.shell(*self.compose, "up", "-d")
        self.assert_cluster(OLD)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
    unittest.main()
