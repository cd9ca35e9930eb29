"""`drover host add` on Debian machines with OpenSSH and systemd. Usage: host_add_test.py PACKAGE-DIRECTORY [TEST...]"""

import json
import os
import re
import shlex
import sys
import unittest
from pathlib import Path

from drover_lab import check, clusters, load, secured
from drover_lab.machines import owner, ssh_hosts
from drover_lab.machines.owner import Terminal
from drover_lab.machines.ssh_hosts import CLUSTER, CONTROL, NEW, SUDO_PASSWORD, address, documented, machine

ROOT = Path(__file__).resolve().parents[2]
PACKAGES = Path(sys.argv.pop(1)).resolve()
ADD = "sudo drover host add"
POLICY = "/etc/drover/agent.yaml"
A, B, C = map(machine, "abc")
COPY_CERTIFICATE = "for f in admin admin-key node node-key; do ssh root@a cat /srv/search/certs/$f.pem > $f.pem; done"
# The sizes of temporary files that are open and have no name.
COPIES = "{ find /proc/[0-9]*/fd -lname '*.drover-new.*' -exec stat -Lc size=%s {} + 2> /dev/null || true; }"


def state(host):
    """Changes whenever a file is written or the agent restarts."""
    host.wait_for(f"echo copies:$({COPIES}):", "copies::")
    return host.sh("find /etc /usr/local /tmp /var/tmp /home /root /srv ! -type d ! -name .sudo_as_admin_successful "
                   "-printf '%p %C@\\n' | sort; "
                   "ls /var/lib; systemctl show -p MainPID drover-agent")


class HostAddCase(unittest.TestCase):
    def script(self, text, status=0):
        done = owner.script(text)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def ended(self, terminal, status=0):
        actual, screen = terminal.end()
        self.assertEqual(actual, status, screen)
        return screen

    def connected(self):
        hosts = json.loads(CONTROL.sh("drover host ls -o json"))["hosts"]
        return {host["name"]: host for host in hosts if host["connected"]}


class ClusterTest(HostAddCase):
    def setUp(self):
        self.addCleanup(ssh_hosts.down)
        ssh_hosts.up(3, PACKAGES)

    def assert_documented(self, name, command, screen, path="docs/getting-started/first-cluster.md"):
        """DROVER_UPDATE_GOLDEN=1 rewrites the page."""
        actual = f"$ {command}\n" + re.sub(r"(?m) +$|\.dirty|^ +waits .*\n", "", screen)
        if os.environ.get("DROVER_UPDATE_GOLDEN"):
            page, fence = ROOT / path, f"<!-- host-add: {name} -->\n```\n"
            page.write_text(page.read_text(encoding="utf-8").replace(fence + documented(name), fence + actual), encoding="utf-8")

        def words(text):
            """Times, sizes, IDs, line breaks and the order of the nodes vary."""
            return {word for word in text.split() if not re.search(r"\d|^(min|s|.?B,?)$", word)}

        self.assertEqual(words(documented(name)) - words(actual), set(), actual)

    def test_the_readmes_commands_upgrade_a_cluster_under_load(self):
        ssh_hosts.start_cluster()
        load.start(CLUSTER, 10, None)
        install, add, dry_run, upgrade = documented("commands").splitlines()
        self.ended(Terminal(install).answer("[Y/n]", "y\n"))
        self.assert_documented("add", add, self.ended(
            Terminal(add).answer("[y/N]", "y\n").answer("[admin]:", "\n").answer("Password of", "admin\n")))
        self.assertIn(NEW, self.ended(Terminal(dry_run)))
        screen = self.ended(Terminal(upgrade).answer("[y/N]", "y\n"))
        counts = load.stop(CLUSTER)
        self.assertGreater(counts["acknowledged"], 100)
        self.assertEqual((counts["lost"], counts["failed_after_retries"]), (0, 0), counts)
        self.assertEqual([node["version"] for node in clusters.status(CLUSTER)["nodes"]], [NEW] * 3)
        self.assert_documented("readme", upgrade, screen, "README.md")
        self.assertNotRegex(screen, "Warning|not checked")
        before = [state(host) for host in (CONTROL, A, B, C)]
        self.assertIn("Cluster search is unchanged", self.script(add))
        self.assertEqual([state(host) for host in (CONTROL, A, B, C)], before)

    def test_from_the_archive_in_several_steps(self):
        directory = """/srv/it's a "search" `touch ran`; #1"""
        ssh_hosts.start_cluster({"b": directory})
        self.script(documented("archive"))
        CONTROL.sh("hostname not-in-dns")
        before = [state(host) for host in (CONTROL, A, B)]
        plan = self.script("drover host add --plan admin@a root@b")
        self.assertIn(f"files in {directory}\n", plan)
        self.assertIn("the archive's libraries", plan)
        self.assertIn("with sudo", self.script("drover host add --yes admin@a", 1))
        self.ended(Terminal(f"{ADD} admin@a root@b").answer("[y/N]", "n\n"), 1)
        self.assertEqual([state(host) for host in (CONTROL, A, B)], before)

        self.assertIn("--password-file", self.script(f"{ADD} --yes admin@a", 1))
        self.assertIn(f"{address('control')}:7441", A.sh("drover-agent status"))
        self.assertIn("(401)", self.script(f"echo wrong | {ADD} admin@a --password-file -", 1))
        self.assertEqual(CONTROL.sh("ls /var/lib/drover/passwords"), "")
        self.script("echo 'services: {}' > search.yaml")
        self.assertIn(f"Still missing: os-3 at {address('c')}.", self.add_b_and_look_for_secrets())
        self.assertIn("Cluster search is updated, with 3 nodes", self.script(f"{ADD} --yes admin@c"))
        self.assertEqual(self.script("cat search.yaml; stat -c %U search.drover.yaml"), "services: {}\nowner\n")
        self.assertEqual(B.sh("find / -xdev -name ran"), "")

        CONTROL.sh("rm /var/lib/drover/passwords/*")  # as after a restore
        self.ended(Terminal(f"{ADD} admin@a").answer("[drover]:", "\n").answer("Password of", "wrong\n")
                   .answer("[drover]:", "\n").answer("Password of", f"{secured.PASSWORD}\n"))
        self.assertIn("sudo drover apply", self.script("sudo drover plan search --to 2.19"))
        self.script(f"echo admin | {ADD} admin@a --user admin --password-file -")
        self.assertIn("username: admin", self.script("cat search.drover.yaml"))
        C.sh(f"echo 'verbz: all' >> {POLICY}")
        self.assertIn('unknown key "verbz"', self.script(f"{ADD} --yes admin@c", 1))

    def add_b_and_look_for_secrets(self):
        trace = "strace -f -v -s 9999 -e trace=execve -o /run/trace"
        sshd = B.sh("systemctl show -P MainPID ssh")
        B.sh(f"systemd-run --unit trace {trace} -p {sshd}")
        B.wait_for("journalctl -u trace", "attached")
        self.script(f"echo {shlex.quote(SUDO_PASSWORD)} > sudo.txt; echo {secured.PASSWORD} > search.txt")
        output = self.script(f"sudo {trace} drover host add --yes admin@a ops@b --sudo-password-file sudo.txt "
                             "--user drover --password-file search.txt")
        B.sh("systemctl stop trace")
        seen = output + CONTROL.sh("cat /run/trace; journalctl; drover events") + B.sh("cat /run/trace; journalctl")
        self.assertEqual([text for text in ('"join"', '"/usr/bin/ssh"', "COMMAND=") if text not in seen], [])
        self.assertEqual(re.findall("DROVER-1-|Secret", seen), [])
        return output


class HostsTest(HostAddCase):
    """Without a cluster."""

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(ssh_hosts.down)
        ssh_hosts.up(3, PACKAGES)
        CONTROL.sh("apt-get install -y /home/owner/drover*.deb")

    def setUp(self):
        ssh_hosts.each(lambda host: host.sh("set +e\n" + documented("remove")), (A, B, C))
        for host in json.loads(CONTROL.sh("drover host ls -o json"))["hosts"]:
            if not host["revoked"]:
                CONTROL.sh(f"drover host revoke --yes {host['id']}")

    def change(self, host, script, undo):
        self.addCleanup(host.sh, undo)
        host.sh(script)

    def test_each_failure_gets_one_line_and_the_other_host_finishes(self):
        for name in "defg":
            self.addCleanup(machine(name).remove)
        ssh_hosts.each(lambda name: ssh_hosts.add_host(name, systemd=name == "d"), "defg")
        rule = "OUTPUT -p tcp --dport 7441 -j DROP"
        self.change(B, f"iptables -A {rule}", f"iptables -D {rule}")
        self.change(C, "systemctl stop docker.socket docker", "systemctl start docker")
        machine("d").sh("apt-get remove -y docker.io; systemctl stop docker.socket || true; rm -f /run/docker.sock")
        stop_sshd = "pid=$(cat /run/sshd.pid); kill $pid; while ss -Hltn sport 22 | grep -q .; do sleep 0.1; done"
        machine("f").sh(f"{stop_sshd}; setarch linux32 /usr/sbin/sshd")
        machine("g").sh(f"{stop_sshd}; {ssh_hosts.NEW_HOST_KEY}; /usr/sbin/sshd")
        causes = {"admin@b": "cannot reach the controller at control:7441", "admin@c": "Start Docker", "admin@d": "Docker does not run",
                  "admin@e": "systemd does not run", "root@f": "its architecture is", "admin@g": "host key has changed",
                  address("z"): "unreachable by SSH", "nobody@a": "refused the login", "ops@a": "sudo needs a password",
                  "root@a": "same machine as admin@a"}
        before = state(B), state(C), self.script("cat .ssh/known_hosts")
        output = self.script(f"{ADD} --yes admin@a {' '.join(causes)}", 1)
        lines = re.findall(r"✘ (\S+): (.*)", output)
        self.assertEqual([destination for destination, _ in lines], list(causes), output)
        for destination, text in lines:
            self.assertIn(causes[destination], text)
        self.assertEqual(list(self.connected()), ["a"])
        self.assertEqual((state(B), state(C), self.script("cat .ssh/known_hosts")), before)

    def test_ctrl_c_during_the_copy(self):
        before = state(A)
        self.change(CONTROL, "tc qdisc add dev eth0 root tbf rate 2mbit burst 32k latency 100ms", "tc qdisc del dev eth0 root || true")
        terminal = Terminal(f"{ADD} --yes admin@a")
        A.wait_for(f"{COPIES} | grep -v size=0", "size=")
        self.assertIn("Nothing was changed", self.ended(terminal.answer("copying", "\x03"), 7))
        CONTROL.sh("tc qdisc del dev eth0 root; ! pgrep -x ssh")
        self.assertEqual(state(A), before)
        self.script(f"{ADD} --yes admin@a")
        self.assertEqual(list(self.connected()), ["a"])

    def test_failed_steps_are_completed_and_the_manual_removes_everything(self):
        before = state(A)
        A.sh("ln -s /nowhere /var/lib/drover-agent")
        self.change(B, "install -D /dev/stdin /run/systemd/system/drover-agent.service.d/a.conf <<< $'[Unit]\\nAssertPathExists=/run/ok'",
                    "rm -rf /run/systemd/system/drover-agent.service.d /run/ok")
        terminal = Terminal(f"{ADD} admin@a admin@b admin@c").answer("[y/N]", "")
        C.sh(f"mkdir -p /etc/drover; echo 'verbs: []' > {POLICY}")
        self.assertRegex(self.ended(terminal.answer("", "y\n"), 1),
                         "a: joining failed.*\n.*b: starting the agent failed.*\n.*c: .* has changed since the plan")
        self.assertIn("no active join tokens", CONTROL.sh("drover token ls"))
        A.sh("rm /var/lib/drover-agent")
        B.sh("touch /run/ok")
        report = json.loads(self.script(f"{ADD} --yes admin@a admin@b admin@c -o json 2> /dev/null"))
        self.assertEqual([" ".join(host["steps"]) for host in report["hosts"]], ["join enable start", "start", "join enable start"])
        self.assertEqual(C.sh("cat /etc/drover/*; ls -A /etc/drover"), "verbs: []\nagent.yaml")
        CONTROL.sh("drover host revoke --yes a")
        self.assertIn("enrolls again", self.script(f"{ADD} --yes admin@a"))
        self.assertEqual(list(self.connected()), ["a", "b", "c"])
        A.sh(documented("remove"))
        self.assertEqual(state(A), before)

    def test_prompts_of_ssh_and_sudo(self):
        self.script("ssh-keygen -R a")
        self.assertIn("not in known_hosts", self.script(f"{ADD} --plan admin@a", 1))
        self.change(B, "echo ops:another | chpasswd", f"echo ops:{shlex.quote(SUDO_PASSWORD)} | chpasswd")
        screen = self.ended(Terminal(f"{ADD} --yes ops@a ops@b guest@c").answer("(yes/no", "yes\n")
                            .answer("sudo password of", f"{SUDO_PASSWORD}\n").answer("Password of ops@b", "another\n"), 1)
        self.assertRegex(screen, "guest@c: cannot become root.*sudoers")
        self.assertNotIn("Secret", screen)
        self.assertEqual(list(self.connected()), ["a", "b"])

    def test_sudo_keeps_the_users_configuration_jump_host_and_key_agent(self):
        self.change(CONTROL, "cd ~owner/.ssh; mv id_ed25519 hidden; printf '%s\\n' 'Host inner' 'HostName b' 'User admin' "
                    "'ProxyJump guest@a' 'RequestTTY force' 'RemoteCommand top' 'ControlMaster auto' 'ControlPersist 5' "
                    "'ControlPath ~/.ssh/master' > config", "cd ~owner/.ssh; mv hidden id_ed25519; rm config")
        self.change(B, "mount -t tmpfs -o noexec none /var/tmp", "umount -l /var/tmp")
        self.assertIn("refused the login", self.script(f"{ADD} --yes inner", 1))
        self.script(f"ssh-agent sh -c 'ssh-add .ssh/hidden && {ADD} --yes inner'")
        self.assertEqual(list(self.connected()), ["inner"])
        self.assertIn("not in known_hosts", self.script(f"{ADD} --plan --ssh-as-root admin@a", 1))

    def test_a_remote_admin_needs_no_sudo(self):
        CONTROL.sh("cd ~owner; drover operator create alice --role admin; drover operator create bob --role operator; chown owner *.pem")
        self.assertNotIn("Host a", self.script("drover --certificate bob.pem host add --yes admin@a", 1))
        self.script("drover --certificate alice.pem host add --yes admin@a")
        self.assertEqual(list(self.connected()), ["a"])

    def test_an_argument_with_a_dash_is_no_option_of_ssh(self):
        self.assertIn("is not an SSH destination", self.script(f"{ADD} --yes -- '-oProxyCommand=touch ran' admin@a", 1))
        self.script("test ! -e ran")

    def test_a_stopped_controller_is_not_started(self):
        self.change(CONTROL, "systemctl stop drover-controller", "systemctl start drover-controller")
        self.assertIn("systemctl status drover-controller", self.script(f"{ADD} --yes admin@a", 1))

    def test_a_packaged_agent_is_enrolled_and_not_replaced(self):
        A.copy(next(PACKAGES.glob("drover-agent*.deb")), "/packages/agent.deb")
        self.change(A, "dpkg -i /packages/agent.deb; echo >> /usr/bin/drover-agent", "dpkg --purge drover-agent")
        digest = A.sh("sha256sum /usr/bin/drover-agent")
        self.script(f"{ADD} --yes admin@a")
        self.assertEqual(A.sh("sha256sum /usr/bin/drover-agent; find /usr/local -name 'drover*'"), digest)
        self.assertIn("Generated by Drover", A.sh(f"cat {POLICY}"))
        self.assertEqual(list(self.connected()), ["a"])


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    unittest.main(warnings="ignore")  # the load client outlives its Popen object
