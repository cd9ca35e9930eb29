"""A secured cluster on the SSH hosts, with no file edited by hand. Usage: first_months_test.py PACKAGE-DIRECTORY [TEST...]"""

import re
import sys
import unittest
from datetime import UTC, datetime, timedelta

from drover_lab import check, clusters, registry, secured
from drover_lab.machines import ssh_hosts
from drover_lab.machines.owner import Terminal
from drover_lab.machines.ssh_hosts import CLUSTER, CONTROL, NEW, OLD, documented, machine
from drover_lab.shell import wait_until
from host_add_test import ADD, COPY_CERTIFICATE, PACKAGES, HostAddCase

FIRST = "2.19.1"
PASSWORDS = ("lab-Second-41c7e0!", "lab-Third-93ab52!")
UNIT = "drover-patch-cluster@search.service"
# The shipped command, without its ten minutes of watching.
SHORTER_WATCH = f"""mkdir -p /run/systemd/system/{UNIT}.d
(echo '[Service]'; echo ExecStart=; systemctl cat {UNIT} | sed -n 's/^ExecStart=.*/& --min-healthy-time 1s/p') > /run/watch.conf
mv /run/watch.conf /run/systemd/system/{UNIT}.d; systemctl daemon-reload"""


class LongTest(HostAddCase):
    def shown(self, text):
        print(text, file=sys.stderr)
        return text

    def printed(self, output, pattern):
        command = re.search(rf"sudo drover {pattern}", " ".join(self.shown(output).split()))
        self.assertTrue(command, output)
        return command[0]

    def status_with(self, text):
        wait_until(text, lambda: text in self.script("sudo drover status"), 120, every=3)
        return self.script("sudo drover status")

    def versions(self):
        return [node["version"] for node in clusters.status(CLUSTER)["nodes"]]

    def set_password(self, password):
        self.client.call("PUT", "/_plugins/_security/api/internalusers/owner", {"password": password, "backend_roles": ["admin"]})

    def test_first_months(self):
        self.addCleanup(ssh_hosts.down)
        ssh_hosts.up(4, PACKAGES)
        self.client = ssh_hosts.start_cluster(version=FIRST).client
        for number in range(20):
            self.client.call("PUT", f"/books/_doc/{number}?refresh", {})
        self.set_password(PASSWORDS[0])
        install, add, *_ = documented("commands").splitlines()
        self.ended(Terminal(install).answer("[Y/n]", "y\n"))
        self.shown(self.ended(Terminal(add).answer("[y/N]", "y\n").answer("[admin]:", "owner\n")
                              .answer("Password of", f"{PASSWORDS[0]}\n").answer("[none]:", "\n")))
        self.change_password()
        self.upgrade_and_roll_back()
        self.add_and_retire_a_node()
        self.two_nights()
        self.assertEqual(self.client.call("GET", "/books/_count")["count"], 20)
        stored = CONTROL.sh("cd /var/lib/drover/passwords; stat -c '%U %a' . *").splitlines()
        self.assertEqual(stored, ["drover 700"] + ["drover 600"] * 3)
        key = self.script("sed -n 5p admin-key.pem").strip()
        seen = CONTROL.sh("journalctl; drover events; ps -eo args; grep -aoh '[[:print:]]\\{8,\\}' /var/lib/drover/*.db*")
        self.assertEqual([secret for secret in (*PASSWORDS, key) if secret in seen], [])

    def change_password(self):
        self.set_password(PASSWORDS[1])
        command = self.printed(self.status_with("refuses Drover's login"), r"host add \S+ \S+")
        self.shown(self.ended(Terminal(command).answer("[owner]:", "\n").answer("Password of", f"{PASSWORDS[1]}\n")
                              .answer("[none]:", "\n")))
        self.status_with("nothing needs attention")

    def upgrade_and_roll_back(self):
        ending = self.script(f"sudo drover upgrade search --to {OLD} --yes --min-healthy-time 0s")
        self.assertEqual(self.versions(), [OLD] * 3)
        rollback = self.printed(ending, r"rollback \S+")
        self.assertIn("admin certificate", " ".join(ending[ending.index("To go back"):].split()))
        self.assertNotIn("kirk", self.shown(self.script(f"{rollback} --yes", 2)))
        self.script(COPY_CERTIFICATE)
        screen = self.shown(self.ended(
            Terminal(rollback).answer("[none]:", "node.pem\n").answer("[the same]:", "node-key.pem\n")
            .answer("[none]:", "admin.pem\n").answer("[the same]:", "admin-key.pem\n").answer("[y/N]", "y\n")))
        self.assertIn("node.pem is not an admin certificate", screen)
        self.assertEqual(self.versions(), [FIRST] * 3)

    def add_and_retire_a_node(self):
        ssh_hosts.start_node("d", "/srv/search", FIRST)
        wait_until("the fourth node", lambda: self.client.call("GET", "/_cluster/health")["number_of_nodes"] == 4, 600, every=3)
        added = self.shown(self.ended(Terminal(f"{ADD} admin@d").answer("Set up 1 host? [y/N]", "y\n").answer("file? [y/N]", "y\n")))
        self.assertIn("updated, with 4 nodes", added)
        self.client.call("PUT", "/_cluster/settings", {"persistent": {"cluster.routing.allocation.exclude._name": "os-4"}})
        wait_until("its shards", lambda: "os-4" not in str(self.client.call("GET", "/_cat/shards?format=json")), 180, every=2)
        machine("d").sh("cd /srv/search; docker compose down -v")
        self.client.call("PUT", "/_cluster/settings", {"persistent": {"cluster.routing.allocation.exclude._name": None}})
        command = self.printed(self.status_with("gone for good"), r"host add \S+ \S+")
        self.assertEqual(self.printed(self.script("sudo drover host revoke d --yes"), r"host add \S+ \S+"), command)
        self.assertIn("updated, with 3 nodes", self.shown(self.ended(Terminal(command).answer("[y/N]", "y\n"))))
        self.assertIn("client_key", self.script("cat search.yaml"))

    def two_nights(self):
        self.script(documented("timer"))
        CONTROL.sh(SHORTER_WATCH)
        for age, version, status in ((timedelta(days=1), FIRST, 0), (timedelta(days=4), NEW, 0)):
            registry.tag(NEW, secured.REPOSITORY, NEW, source=secured.REPOSITORY, built_at=datetime.now(UTC) - age)
            CONTROL.sh(f"systemctl start --no-block {UNIT}")
            wait_until("the night", lambda: UNIT not in CONTROL.sh("systemctl list-jobs --full"), 1500, every=3)
            self.assertIn("younger than --min-release-age", self.shown(CONTROL.sh(f"journalctl -o cat -u {UNIT}")))
            self.assertEqual((self.versions(), int(CONTROL.sh(f"systemctl show -P ExecMainStatus {UNIT}"))), ([version] * 3, status))


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    unittest.main()
