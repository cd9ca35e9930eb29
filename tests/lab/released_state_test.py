#!/usr/bin/env python3
"""What an earlier release left on a host still rolls back or resumes. Usage: released_state_test.py BIN TEST...

`Record` writes the archives of tests/programs/data/1ddda91, and needs that release as BIN.
`RecordPaused` does the same for ccb27b7.
"""

import base64
import random
import socket
import subprocess
import sys
import unittest

from drover_lab import check, hosts, images, registry, settings
from drover_lab.rest import Cluster
from drover_lab.shell import exclusive, run, wait_until
from safeguards_test import HOME, PORT, SafeguardCase, node
from single_host_test import BIN, HOST, NEW, OLD, PAUSED, UPGRADE

DATA = settings.SOURCE.parent / "programs/data/1ddda91"
RECORDED_IN = "/var/lib/drover-lab"
TAG = "released"
FAILS = ["/bin/bash", "-c", f"[ -e /sys/class/net/eth0 ] || exec {HOME}/entry.sh; echo 'java.lang.Error: only with a network'; exit 3"]
NAMES = ("opensearch", "two", "three")


class Record(SafeguardCase):
    def save(self, name, data=DATA):
        self.end_programs()
        self.shell(*self.compose, "stop")
        omitted = [f"--exclude={pattern}" for pattern in ("*.pem", "*.key", "*.crt", "identity.json", "*.pid", "local/*.log")]
        run(["tar", "--format=posix", "--numeric-owner", "--sort=name", "-I", "xz -9e", *omitted, "-cf", data / f"{name}.tar.xz",
             "-C", hosts.folder(HOST), "local", "projects/single-host"])

    def fail_upgrade(self, *options):
        registry.tag(NEW, "opensearch", TAG, entrypoint=FAILS)
        self.expect(self.drover(*UPGRADE, "--image", images.reference(TAG), "--waive", "T1", "--reason", "test", *options), PAUSED)

    def test_one_node(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node"))
        self.seed()
        # Large enough for a hard link. xz finds the repetition, and Lucene does not.
        self.call("PUT", "/large", {"settings": {"number_of_replicas": 0}, "mappings": {"enabled": False}})
        self.call("PUT", "/large/_doc/1?refresh", {"blob": base64.b64encode(random.randbytes(24_000)).decode() * 60})
        self.fail_upgrade()
        self.save("returned")
        self.shell(*self.compose, "start")
        self.assert_cluster(OLD)
        registry.tag(NEW, "opensearch", TAG)
        self.expect(self.drover("--local", "rollout", "resume", self.rollout()["id"], "--watch"), 0)
        self.save("upgraded")

    def test_three_nodes(self):
        cluster = ["node.store.allow_mmap=false",
                   f"discovery.seed_hosts={','.join(NAMES)}", f"cluster.initial_cluster_manager_nodes={','.join(NAMES)}"]
        self.start("".join(node(name, images.reference(OLD), f"node.name={name}", *cluster) for name in NAMES), NAMES)
        self.seed(3)
        self.fail_upgrade("--strategy", "rolling", "--own-backup", "none")
        self.save("rolling")


class RecordPaused(SafeguardCase):
    save, fail_upgrade = Record.save, Record.fail_upgrade

    def test_one_node(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node"))
        self.seed()
        self.fail_upgrade()
        self.save("paused", DATA.with_name("ccb27b7"))


@unittest.skipUnless(str(settings.LAB) == RECORDED_IN, f"the archives name paths in {RECORDED_IN}")
class LongTest(SafeguardCase):
    def unpack(self, name, data=DATA):
        run(["tar", "--numeric-owner", "-xpf", data / f"{name}.tar.xz", "-C", hosts.folder(HOST)])
        self.replace_ca()
        self.client = Cluster([f"http://{settings.host_address(HOST)}:{PORT}"])
        registry.tag(NEW, "opensearch", TAG, entrypoint=FAILS if name == "rolling" else None)
        self.shell(*self.compose, "up", "-d", "--pull", "always")

    def replace_ca(self):
        """The archives have no keys. The agent then enrolls again by itself."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"127.0.0.1:{free.getsockname()[1]}"
        argv = [BIN / "drover-controller", "--config", self.state / "controller.yaml", "--data-folder", self.state / "controller",
                "--socket", self.state / "setup.sock", "--listen", address, "--advertise", address, "--replace-lost-ca"]
        with subprocess.Popen(argv, stderr=subprocess.PIPE, text=True) as controller:
            self.assertTrue(any("serves agents" in line for line in controller.stderr))
            controller.terminate()

    def unpack_rolling(self):
        self.unpack("rolling")
        [failed] = [name for name, found in self.containers().items() if found["Config"]["Image"].endswith(TAG)]
        self.shell(*self.compose, "stop", failed)
        wait_until("the other nodes", lambda: "to [YELLOW]" in self.shell(*self.compose, "logs"), 300, every=2)

    def resume(self):
        registry.tag(NEW, "opensearch", TAG)
        self.expect(self.drover("--local", "rollout", "resume", self.rollout()["id"], "--watch"), 0)

    def test_a_linked_backup_is_restored(self):
        self.unpack("upgraded")
        self.assertTrue(any(file.stat().st_nlink > 1 for file in self.directory.glob("*-data/nodes/**/*.*")))
        self.assert_cluster(NEW)
        self.expect(self.drover("rollback", ".", "--yes"), 0)
        self.assert_cluster(OLD)
        self.assertTrue(self.call("GET", "/large/_doc/1")["found"])

    def test_a_returned_upgrade_resumes(self):
        self.unpack("returned")
        self.assert_cluster(OLD)
        self.resume()
        self.assert_cluster(NEW)

    def test_the_same_command_continues_what_ccb27b7_has_paused(self):
        self.unpack("paused", DATA.with_name("ccb27b7"))
        self.assert_cluster(OLD)
        paused = self.rollout()["id"]
        self.expect(self.drover(*UPGRADE, "--image", images.reference(TAG), "--continue"), 0)
        self.assertEqual(self.rollout()["id"], paused)
        self.assert_cluster(NEW)

    def test_a_rolling_upgrade_resumes(self):
        self.unpack_rolling()
        self.resume()
        self.assert_cluster(NEW, 3)

    def test_a_rolling_upgrade_rolls_back(self):
        self.unpack_rolling()
        self.expect(self.drover("rollback", ".", "--yes"), 0)
        self.assert_cluster(OLD, 3)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main(defaultTest="LongTest")
