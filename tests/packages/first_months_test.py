"""A secured cluster on the SSH hosts, with no file edited by hand. Usage: first_months_test.py PACKAGE-DIRECTORY [TEST...]"""

import re
import sys
import unittest
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from drover_lab import check, clusters, registry, secured, settings, specs
from drover_lab.machines import ssh_hosts
from drover_lab.machines.owner import Terminal
from drover_lab.machines.ssh_hosts import CLUSTER, CONTROL, HOST, NEW, OLD, documented, machine
from drover_lab.shell import wait_until
from host_add_test import ADD, COPY_CERTIFICATE, PACKAGES, HostAddCase

FIRST = "2.19.1"
PASSWORDS = ("lab-Second-41c7e0!", "lab-Third-93ab52!")
UNIT = "drover-patch-cluster@search.service"
# The shipped command, without its ten minutes of watching.
SHORTER_WATCH = f"""mkdir -p /run/systemd/system/{UNIT}.d
(echo '[Service]'; echo ExecStart=; systemctl cat {UNIT} | sed -n 's/^ExecStart=.*/& --min-healthy-time 1s/p') > /run/watch.conf
mv /run/watch.conf /run/systemd/system/{UNIT}.d; systemctl daemon-reload"""


def renew_admin_certificate(seconds):
    """The new one expires after that time."""
    target, now = secured.folder(CLUSTER), datetime.now(UTC)
    ca, old = (x509.load_pem_x509_certificate((target / f"{one}.pem").read_bytes()) for one in ("ca", "admin"))
    builder = x509.CertificateBuilder(ca.subject, old.subject, old.public_key(), x509.random_serial_number(),
                                      now - timedelta(minutes=1), now + timedelta(seconds=seconds))
    key = serialization.load_pem_private_key((target / "ca-key.pem").read_bytes(), None)
    (target / "admin.pem").write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))


class StoryCase(HostAddCase):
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

    def copy_admin_certificate(self):
        for name in ("admin.pem", "admin-key.pem"):
            CONTROL.copy(secured.folder(CLUSTER) / name, "/home/owner")
        CONTROL.sh("chown owner /home/owner/admin*.pem")

    def give_admin_certificate(self):
        self.copy_admin_certificate()
        self.script(f"{ADD} --cluster search --admin-certificate admin.pem --admin-key admin-key.pem --yes")

    def set_up(self, count):
        self.addCleanup(ssh_hosts.down)
        ssh_hosts.up(count, PACKAGES)
        self.client = ssh_hosts.start_cluster(version=FIRST).client
        for number in range(20):
            self.client.call("PUT", f"/books/_doc/{number}?refresh", {})
        self.set_password(PASSWORDS[0])
        install, add, *_ = documented("commands").splitlines()
        self.ended(Terminal(install).answer("[Y/n]", "y\n"))
        self.shown(self.ended(Terminal(add).answer("[y/N]", "y\n").answer("[admin]:", "owner\n")
                              .answer("Password of", f"{PASSWORDS[0]}\n")))


class AccessTest(StoryCase):
    """Whatever cuts Drover off, the printed command cures it at the first attempt."""

    def test_lost_access(self):
        self.set_up(3)
        self.give_admin_certificate()
        self.lose_a_host_with_an_outdated_password()
        self.let_the_admin_certificate_expire()
        self.change_the_ca()
        self.assertEqual(self.client.call("GET", "/books/_count")["count"], 20)

    def store_admin_certificate(self, terminal):
        self.copy_admin_certificate()
        self.shown(self.ended(terminal.answer("[none]:", "admin.pem\n").answer("[the same]:", "admin-key.pem\n")))

    def lose_a_host_with_an_outdated_password(self):
        self.set_password(PASSWORDS[1])
        self.printed(self.status_with("refuses the stored password"), r"host add \S+ \S+")
        self.script(f"sudo drover upgrade search --to {NEW} --yes --min-healthy-time 0s --waive T1 --reason test --detach")
        upgraded = []

        def find_upgraded():
            upgraded[:] = [name for name in "abc" if NEW in machine(name).sh("docker ps --format '{{.Image}}'")]
            return upgraded

        wait_until("the first node", find_upgraded, 300, every=1)
        machine(upgraded[0]).remove()
        self.hosts = [name for name in "abc" if name != upgraded[0]]
        revoke = self.printed(self.status_with("gone for good"), r"host revoke \w+")
        command = self.printed(self.script(f"{revoke} --yes"), r"host add \S+ \w+")
        self.status_with("is paused")
        self.assertIn("with 2 nodes", self.shown(self.ended(
            Terminal(command).answer("[owner]:", "\n").answer("Password of", f"{PASSWORDS[1]}\n").answer("[y/N]", "y\n"))))
        upgrade = self.printed(self.status_with("is paused"), r"upgrade search --to \S+( --waive \S+ --reason \S+)?")
        self.shown(self.script(f"{upgrade} --continue --yes --min-healthy-time 0s"))
        self.assertEqual(self.versions(), [NEW] * 2)

    def let_the_admin_certificate_expire(self):
        renew_admin_certificate(30)
        self.give_admin_certificate()
        self.printed(self.status_with("the admin of search expires on"), r"host add \S+ \S+")
        self.status_with("the admin of search expired on")
        # An open connection outlives its certificate.
        CONTROL.sh("systemctl restart drover-controller")
        command = self.printed(self.status_with("refuses Drover's certificate"), r"host add \S+ \w+")
        wait_until("the agents", lambda: len(self.connected()) == 2, 120)
        for other in ("repair search --yes", "restart search --yes", "rollback search --yes"):
            self.assertEqual(self.printed(self.script(f"sudo drover {other}", 2), r"host add \S+ \w+"), command)
        renew_admin_certificate(300 * 86400)
        self.store_admin_certificate(Terminal(command))
        self.status_with("nothing needs attention")

    def change_the_ca(self):
        secured.make_certificates(CLUSTER, [settings.host_address(HOST)])
        for name in self.hosts:
            for file in ("ca.pem", "node.pem", "node-key.pem"):
                machine(name).copy(secured.folder(CLUSTER) / file, "/srv/search/certs")
            machine(name).sh("chown -R 1000 /srv/search/certs")
        refusal = " ".join(self.script("sudo drover restart search --yes", 2).split())
        self.assertIn("do not trust the CA", refusal)
        for name, stop in re.findall(r"on (\w): (docker compose -p \S+ stop \w+)", refusal):
            machine(name).sh(stop)
        repair = Terminal(self.printed(refusal, r"repair \w+")).answer("[y/N]", "y\n")
        command = self.printed(self.status_with("refuses Drover's certificate"), r"host add \S+ \w+")
        self.store_admin_certificate(Terminal(command))
        self.shown(self.ended(repair))
        self.status_with("nothing needs attention")
        self.client = specs.load(CLUSTER).client


class LongTest(StoryCase):
    def test_first_months(self):
        self.set_up(4)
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
        self.shown(self.ended(Terminal(command).answer("[owner]:", "\n").answer("Password of", f"{PASSWORDS[1]}\n")))
        self.status_with("nothing needs attention")

    def upgrade_and_roll_back(self):
        ending = self.script(f"sudo drover upgrade search --to {OLD} --yes --min-healthy-time 0s")
        self.assertEqual(self.versions(), [OLD] * 3)
        rollback = self.printed(ending, r"rollback \S+")
        self.assertNotIn("certificate", self.shown(self.ended(Terminal(rollback).answer("[y/N]", "y\n"))))
        self.assertEqual(self.versions(), [FIRST] * 3)
        self.script(COPY_CERTIFICATE)
        refusal = self.script(f"{ADD} --cluster search --admin-certificate node.pem --admin-key node-key.pem --yes", 1)
        self.assertIn("node.pem is not an admin certificate", refusal)
        self.give_admin_certificate()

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
        self.script(documented("project-timer"))
        self.assertIn("upgrade /srv/search --to patch", CONTROL.sh("systemctl show -P ExecStart drover-patch@srv-search.service"))
        CONTROL.sh("systemctl is-active drover-patch@srv-search.timer && systemctl disable --now drover-patch@srv-search.timer")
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
