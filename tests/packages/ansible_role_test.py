"""Runs deploy/ansible on a clean Debian 13 with systemd. Argument: a directory with Drover's .deb files."""

import json
import re
import sys
import tempfile
import unittest
from pathlib import Path

import machine
from drover_lab import check, hosts, mirror, settings
from drover_lab.machines import debian
from drover_lab.shell import exclusive, run
from machine import copy, sh, wait_for

POLICY = {"project_roots": ["/srv"], "images": ["docker.io/opensearchproject/opensearch"], "verbs": "all"}
AGENT_STATE = "systemctl show -P MainPID drover-agent; sha256sum /var/lib/drover-agent/identity.json"


def ansible_archive():
    archive = settings.CACHE / "ansible-core.tar"
    if not archive.exists():
        with tempfile.TemporaryDirectory(dir=settings.CACHE) as work:
            mirror.download(debian.SUITES[13], ("ansible-core", "python3-apt", "xz-utils"), Path(work), with_dependencies=True)
            run(["tar", "-cf", "tar", "usr"], cwd=work)
            Path(work, "tar").rename(archive)
    return archive


class AnsibleRoleTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(machine.booted(13, keep=False))
        for package in Path(sys.argv[1]).glob("drover*.deb"):
            copy(package, "/packages")
        copy(ansible_archive(), "/ansible.tar")
        sh("tar -C / --skip-old-files -xf /ansible.tar; apt-get install -y ./drover_*.deb ./drover-controller_*.deb")
        sh("systemctl start drover-controller")
        self.token = json.loads(sh("drover token create --uses 3 -o json"))["token"]

    def play(self, token, *, changed, error="", policy=POLICY, options=""):
        host = {"ansible_connection": "local", "ansible_pipelining": True, "drover_agent_policy": policy,
                "drover_agent_controller": f"{machine.DNS_NAME}:7441", "drover_agent_package": sh("ls /packages/drover-agent_*.deb")}
        sh(f"echo '{json.dumps({'drover_agents': {'hosts': {'search-1': host}}})}' > /hosts.json")
        output = sh(f"LC_ALL=C.UTF-8 DROVER_JOIN_TOKEN={token} ansible-playbook -vvv {options} -i /hosts.json "
                    "/usr/share/drover/ansible/agents.yml 2>&1 || true")
        self.assertEqual(re.findall(r"changed=(\d+) .* failed=(\d+)", output), [(str(changed), "1" if error else "0")], output[-3000:])
        self.assertIn(error, output)
        self.assertNotIn(self.token, output + sh("journalctl"))

    def test_installs_joins_and_then_changes_nothing(self):
        self.play("", changed=0, error="This host is not enrolled")
        self.play(self.token, changed=2, options="--check")
        self.play(self.token, changed=5)
        wait_for("drover host ls | grep -w connected", "search-1")
        self.assertIn(POLICY["images"][0], sh("drover host show search-1"))
        before = sh(AGENT_STATE)

        self.play(self.token, changed=0)
        self.play("", changed=0)
        self.play("", changed=0, policy={"project_root": ["/srv"]}, error="unknown key")
        self.assertEqual(sh(AGENT_STATE), before)
        self.assertIn("1/3", sh("drover token ls"))

        sh("drover host revoke search-1 --yes")
        self.play(self.token, changed=0, error="has revoked")

        # The host is rebuilt while the controller is down.
        sh("systemctl stop drover-agent drover-controller; rm -r /var/lib/drover-agent")
        self.play(self.token, changed=0, error="the token was not used")
        sh("systemctl start drover-controller")
        self.play(self.token, changed=2)
        wait_for("drover host ls | grep -w connected", "search-1")


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    if not any(Path(sys.argv[1]).glob("drover*.deb")):
        sys.exit(f"{sys.argv[1]} has no packages: run scripts/build release package")
    with exclusive():
        hosts.bring_up(2, "h2")
    unittest.main(argv=sys.argv[:1])
