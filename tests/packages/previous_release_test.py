"""Drover is updated while an upgrade is paused. Usage: previous_release_test.py PACKAGE-DIRECTORY [TEST...]

$DROVER_OLD_PACKAGES is a directory with the .deb files of a release that has a lower protocol number.
"""

import json
import os
import re
import shlex
import sys
import unittest
from pathlib import Path

from drover_lab import check, clusters, images
from drover_lab.machines import ssh_hosts
from drover_lab.machines.ssh_hosts import CLUSTER, CONTROL, NEW, OLD, address
from drover_lab.shell import exclusive, wait_until
from host_add_test import ADD, COPY_CERTIFICATE, PACKAGES, C, HostAddCase

OLD_PACKAGES = Path(os.environ.get("DROVER_OLD_PACKAGES", ""))
FIRST = "2.19.1"
REFUSED, PAUSED = 2, 5
QUICK = "--yes --min-healthy-time 1s"


class UpdateCase(HostAddCase):
    def drover(self, arguments, status=0):
        output = self.script(f"sudo drover {arguments}", status)
        print(f"$ sudo drover {arguments}\n{output}", file=sys.stderr)
        return output

    def install_previous_release(self, host_count):
        self.addCleanup(ssh_hosts.down)
        ssh_hosts.up(host_count, OLD_PACKAGES)
        CONTROL.sh("mkdir /new")
        for package in PACKAGES.glob("drover*.deb"):
            CONTROL.copy(package, "/new")
        CONTROL.sh("apt-get install -y /home/owner/drover*.deb; cp /usr/bin/drover /usr/local/bin/old-drover")

    def rollout(self, name):
        return json.loads(self.script(f"sudo drover rollout show {name} -o json 2> /dev/null"))


class FleetTest(UpdateCase):
    def versions(self):
        return sorted(node["version"] for node in clusters.status(CLUSTER)["nodes"])

    def outdated(self):
        wait_until("the agents", lambda: len(self.connected()) == 3, 120, every=1)
        return [name for name, host in self.connected().items() if "protocol_mismatch" in host]

    def setUp(self):
        self.install_previous_release(3)
        ssh_hosts.start_cluster(version=FIRST)
        C.copy(next(OLD_PACKAGES.glob("drover-agent*.deb")), "/agent.deb")
        C.sh("dpkg -i /agent.deb")
        self.script(f"{COPY_CERTIFICATE}; echo 'User admin' > .ssh/config")
        self.script(f"echo admin | {ADD} --yes a b c --password-file - --admin-certificate admin.pem --admin-key admin-key.pem")

    def test_the_upgrade_finishes_and_the_next_one_waits_for_the_agents(self):
        self.drover(f"upgrade {CLUSTER} --to {OLD} {QUICK} --detach")
        wait_until("the first stop", lambda: self.rollout(CLUSTER)["state"] == "ROLLOUT_STATE_ROLLING" and
                   any(node["state"] != "MEMBER_STATE_PENDING" for node in self.rollout(CLUSTER)["members"]), 600, every=1)
        self.drover(f"rollout pause {CLUSTER}")
        self.drover(f"rollout watch {CLUSTER}", PAUSED)
        self.assertEqual(set(self.versions()), {FIRST, OLD})
        first = self.rollout(CLUSTER)["id"]

        CONTROL.sh("dpkg -i /new/drover_*.deb")
        self.assertIn("update drover-controller", self.drover("status", 1))
        CONTROL.sh("apt-get install -y /new/drover*.deb")
        self.assertEqual(self.outdated(), ["a", "b", "c"])
        self.assertIn("connected, needs update", self.drover("status"))
        self.assertIn(first, self.script("sudo old-drover status"))
        self.assertIn("drover host add a b c", self.drover(f"rollback {CLUSTER} --yes --continue", REFUSED))
        self.drover("host add --yes a")
        self.assertEqual(self.outdated(), ["b", "c"])
        self.drover(f"rollout resume {CLUSTER} --watch")
        self.assertEqual(self.versions(), [OLD] * 3)

        refusal = self.drover(f"upgrade {CLUSTER} --to {NEW} {QUICK}", REFUSED)
        [command] = re.findall(r"sudo drover (host add b c)$", refusal, re.MULTILINE)
        self.assertIn("update that package", self.drover(f"{command} --yes"))
        self.assertEqual(self.outdated(), ["c"])
        C.copy(next(PACKAGES.glob("drover-agent*.deb")), "/agent.deb")
        C.sh("dpkg --force-confold -i /agent.deb")
        wait_until("the packaged agent", lambda: not self.outdated(), 120, every=1)

        self.drover(f"rollout rollback {first} --yes")
        self.assertEqual(self.versions(), [FIRST] * 3)
        self.drover(f"upgrade {CLUSTER} --to {NEW} {QUICK}")
        self.assertEqual(self.versions(), [NEW] * 3)


class SingleHostTest(UpdateCase):
    def request(self, path, options=""):
        return CONTROL.sh(f"curl -s 'http://{address('control')}:9200{path}' {options} || true")

    def assert_serves(self, version):
        wait_until("the document", lambda: "before" in self.request("/books/_doc/1"), 300, every=1)
        self.assertEqual(self.request("/_cat/nodes?h=version"), version)

    def setUp(self):
        self.install_previous_release(0)
        with exclusive():
            images.ensure([FIRST, NEW])
        project = {"services": {"search": {
            "image": images.reference(FIRST), "ports": ["9200:9200"], "volumes": ["data:/usr/share/opensearch/data"],
            "environment": ["discovery.type=single-node", "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m"]}}, "volumes": {"data": {}}}
        CONTROL.sh("apt-get install -y curl; mkdir -p /srv/shop; cd /srv/shop; "
                   f"echo {shlex.quote(json.dumps(project, indent=2))} > compose.yaml; docker compose up -d")
        wait_until("the node", lambda: "green" in self.request("/_cluster/health"), 300, every=1)
        self.request("/books/_doc/1?refresh", """--json '{"title": "before"}'""")

    def background_versions(self):
        status = json.loads(self.script("sudo drover --local status -o json 2> /dev/null"))
        return {status["controller"]["version"], *(host["agent_version"] for host in status["hosts"]["hosts"] if host["connected"])}

    def test_the_programs_are_replaced_and_the_upgrade_finishes_and_rolls_back(self):
        self.drover(f"upgrade /srv/shop --to {NEW} --yes --accept-downtime --detach")
        self.drover("rollout pause /srv/shop")
        self.drover("rollout watch /srv/shop", PAUSED)
        before = self.background_versions()

        CONTROL.sh("apt-get install -y /new/drover*.deb")
        self.assertIn(next(iter(before)), self.script("sudo old-drover --local host ls"))
        self.assertEqual(self.background_versions(), {self.drover("version").split()[1]})
        self.assertEqual(self.rollout("/srv/shop")["state"], "ROLLOUT_STATE_PAUSED")
        self.drover("rollout resume /srv/shop --watch")
        self.assert_serves(NEW)
        self.drover("rollback /srv/shop --yes")
        self.assert_serves(FIRST)


if __name__ == "__main__":
    if reason := check.why_not() if "DROVER_OLD_PACKAGES" in os.environ else "DROVER_OLD_PACKAGES is not set":
        print(f"skipped: {reason}")
        sys.exit(77)
    unittest.main(warnings="ignore")
